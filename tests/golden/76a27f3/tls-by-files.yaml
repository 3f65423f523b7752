config:
  enable-tls: true
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 9+49c725bfb78f
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBijCCAS+gAwIBAgIUOhqRtWw62H/yoe/WGFduRR0V1MgwCgYIKoZIzj0EAwIw\nETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDIxN1oYDzIxMjYxMjE3MDEw\nMjE3WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC\nAAQu2cIGZ2zYI8A219o1Ca4GCQk2C0lnJzPetNuYYimBl0jd0jSTWhSKV9prePZf\n9AsezNBSqZEbhVIWqBGvWqt/o2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW\nBBSNCPGQCRZNKbPn5a0GYsbaop88lzAfBgNVHSMEGDAWgBSNCPGQCRZNKbPn5a0G\nYsbaop88lzAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSQAwRgIhAIoNHcKz\nM9fAYa64K10g/hxe7EX4ieERl1yvlGBd/0BvAiEAv4k2RQwpLr/f5LhgS8ESZUZq\nP4ayHxUfvsoVhoNAVII=\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4953142937.0, "redis": "4213ae1cad5ce05a/382234a5391f1d72", "restart": false, "sentinel": "4213ae1cad5ce05a/382234a5391f1d72", "trusts": ["382234a5391f1d72"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBijCCAS+gAwIBAgIUOhqRtWw62H/yoe/WGFduRR0V1MgwCgYIKoZIzj0EAwIw
    ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDIxN1oYDzIxMjYxMjE3MDEw
    MjE3WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
    AAQu2cIGZ2zYI8A219o1Ca4GCQk2C0lnJzPetNuYYimBl0jd0jSTWhSKV9prePZf
    9AsezNBSqZEbhVIWqBGvWqt/o2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW
    BBSNCPGQCRZNKbPn5a0GYsbaop88lzAfBgNVHSMEGDAWgBSNCPGQCRZNKbPn5a0G
    Ysbaop88lzAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSQAwRgIhAIoNHcKz
    M9fAYa64K10g/hxe7EX4ieERl1yvlGBd/0BvAiEAv4k2RQwpLr/f5LhgS8ESZUZq
    P4ayHxUfvsoVhoNAVII=
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBhjCCAS2gAwIBAgIUSPfBOo08X79uFYg94Bz7ph8rBt0wCgYIKoZIzj0EAwIw
    ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDIxN1oYDzIxMjYxMjE3MDEw
    MjE3WjAQMQ4wDAYDVQQDDAVyZWRpczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BJBbHSOeWGIgEK3mdgGOXxLrD0tJ54+R2eNUGUClhZee4B9i+OBbYeHSbm17nSwz
    J/gTqlV6iY3Hin+HVm5W3ZajYjBgMAwGA1UdEwEB/wQCMAAwHQYDVR0OBBYEFHF3
    w552OAE+eqiqU94oUdw2WuOFMB8GA1UdIwQYMBaAFI0I8ZAJFk0ps+flrQZixtqi
    nzyXMBAGA1UdEQQJMAeCBXJlZGlzMAoGCCqGSM49BAMCA0cAMEQCIC/mmPnEg267
    yV6QtOenvV02ktuvepGqezV9U7To2d1/AiBFAcqa3j48ThK446MJeMZJYbF80MYV
    +pUm7XEx4+2KCg==
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgvl1SZ/dYrKM0LfFe
    xT3HABNKtvXRSXJfjMFhR8hnJfqhRANCAASQWx0jnlhiIBCt5nYBjl8S6w9LSeeP
    kdnjVBlApYWXnuAfYvjgW2Hh0m5te50sMyf4E6pVeomNx4p/h1ZuVt2W
    -----END PRIVATE KEY-----
secrets:
  secret:secret00000000000001:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBijCCAS+gAwIBAgIUOhqRtWw62H/yoe/WGFduRR0V1MgwCgYIKoZIzj0EAwIw
        ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDIxN1oYDzIxMjYxMjE3MDEw
        MjE3WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
        AAQu2cIGZ2zYI8A219o1Ca4GCQk2C0lnJzPetNuYYimBl0jd0jSTWhSKV9prePZf
        9AsezNBSqZEbhVIWqBGvWqt/o2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW
        BBSNCPGQCRZNKbPn5a0GYsbaop88lzAfBgNVHSMEGDAWgBSNCPGQCRZNKbPn5a0G
        Ysbaop88lzAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSQAwRgIhAIoNHcKz
        M9fAYa64K10g/hxe7EX4ieERl1yvlGBd/0BvAiEAv4k2RQwpLr/f5LhgS8ESZUZq
        P4ayHxUfvsoVhoNAVII=
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBhjCCAS2gAwIBAgIUSPfBOo08X79uFYg94Bz7ph8rBt0wCgYIKoZIzj0EAwIw
        ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDIxN1oYDzIxMjYxMjE3MDEw
        MjE3WjAQMQ4wDAYDVQQDDAVyZWRpczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BJBbHSOeWGIgEK3mdgGOXxLrD0tJ54+R2eNUGUClhZee4B9i+OBbYeHSbm17nSwz
        J/gTqlV6iY3Hin+HVm5W3ZajYjBgMAwGA1UdEwEB/wQCMAAwHQYDVR0OBBYEFHF3
        w552OAE+eqiqU94oUdw2WuOFMB8GA1UdIwQYMBaAFI0I8ZAJFk0ps+flrQZixtqi
        nzyXMBAGA1UdEQQJMAeCBXJlZGlzMAoGCCqGSM49BAMCA0cAMEQCIC/mmPnEg267
        yV6QtOenvV02ktuvepGqezV9U7To2d1/AiBFAcqa3j48ThK446MJeMZJYbF80MYV
        +pUm7XEx4+2KCg==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgvl1SZ/dYrKM0LfFe
        xT3HABNKtvXRSXJfjMFhR8hnJfqhRANCAASQWx0jnlhiIBCt5nYBjl8S6w9LSeeP
        kdnjVBlApYWXnuAfYvjgW2Hh0m5te50sMyf4E6pVeomNx4p/h1ZuVt2W
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:secret00000000000002:
    content:
      exporter-password: the-exporter-password
      next: '{}'
      operator-password: the-operator-password
      peers-password: the-peers-password
      previous: '{}'
      redis-password: the-redis-password
      replication-password: the-replication-password
      seal: the-seal
      sentinel-password: the-sentinel-password
      serial: '1'
      watcher-password: the-watcher-password
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/4213ae1cad5ce05a/cert.pem
    tls-key-file /etc/redis-k8s/tls/4213ae1cad5ce05a/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-382234a5391f1d72.pem
    tls-auth-clients no
    tls-replication yes
    port 0
    tls-port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth the-replication-password
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 20
    min-replicas-to-write 0
    min-replicas-max-lag 2
    databases 16
    appendonly yes
    appendfsync no
    aof-use-rdb-preamble yes
    latency-monitor-threshold 500
    crash-memcheck-enabled no
    lazyfree-lazy-eviction yes
    lazyfree-lazy-expire yes
    lazyfree-lazy-server-del yes
    lazyfree-lazy-user-del yes
    lazyfree-lazy-user-flush yes
    save ""
    maxmemory-policy noeviction
    maxclients 11000
    notify-keyspace-events ""
    client-output-buffer-limit pubsub 33554432 8388608 60
    timeout 0
    tcp-keepalive 300
    slowlog-log-slower-than 10000
    appendfsync no
  users.acl: |-
    user default on #c0e0330a023df7f65733b5d85bce0abf1e8c3186331866c02df321c36f7c3cae ~* &* +@all
    user operator on #5235249ace1becafef6b33022a0996321118087d149d04319d001934e3e94139 ~* &* +@all
    user replication on #8189a858262ceb0cf9f5b5803aaecc30518ed3b5290e506bed45ab842e9822b8 resetchannels -@all +psync +replconf +ping
    user sentinel on #c0820b137be5444aec8a7f3f470e15431a58445e2be67cea9aa1e84ba4ef528e resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #a3d4908062cfe81a79d11950464d5df640dbe88e4f88548a02f0063f0c2438c3 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: '00000000000000000000000000000001'
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #cf8ef175882631bbc30d961ffbbdd9c810cc571892e9513a7d696b9553a79bcf ~* &* +@all
      user exporter on #a3d4908062cfe81a79d11950464d5df640dbe88e4f88548a02f0063f0c2438c3 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #5235249ace1becafef6b33022a0996321118087d149d04319d001934e3e94139 ~* &* +@all
      user peers on #bba8a46a3469039ae1b0ddca5d3d7c7088ac3fa387f8ed7e71cd04cb262a5395 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass the-peers-password
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s the-watcher-password
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      tls-replication yes
      tls-cert-file "/etc/redis-k8s/tls/4213ae1cad5ce05a/cert.pem"
      tls-auth-clients no
      tls-port 26379
      latency-tracking-info-percentiles 50 99 99.9
      tls-key-file "/etc/redis-k8s/tls/4213ae1cad5ce05a/key.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-382234a5391f1d72.pem"
      sentinel myid 0000000000000000000000000000000000000001
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
