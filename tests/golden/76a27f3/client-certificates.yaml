config:
  enable-tls: true
  tls-auth-clients: true
  tls-client-ca: secret:j4i5l091jdm1d6kb9e7v
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "true", "tls-client-ca": "secret:j4i5l091jdm1d6kb9e7v", "users": "", "volume-size": ""}'
      charm: 9+49c725bfb78f
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      tls-auth-clients: '{"authorities": "-----BEGIN CERTIFICATE-----\nMIIBizCCATGgAwIBAgIUI2aSeQBlsgvw0WrOxvUIiTxAwowwCgYIKoZIzj0EAwIw\nEjEQMA4GA1UEAwwHY2xpZW50czAgFw0yNzAxMDkwMTA4MjJaGA8yMTI2MTIxNzAx\nMDgyMlowEjEQMA4GA1UEAwwHY2xpZW50czBZMBMGByqGSM49AgEGCCqGSM49AwEH\nA0IABDrMK2scOb386CSvA9RtJ39d87/plBw7Hau7UoTHEjVAnMmcpGN8wifKIVVi\nOSbPjd/9wfN14NlJ138lS5d/QqujYzBhMA8GA1UdEwEB/wQFMAMBAf8wHQYDVR0O\nBBYEFDjbsIU3mriLaCDHoT9hmUy9LunqMB8GA1UdIwQYMBaAFDjbsIU3mriLaCDH\noT9hmUy9LunqMA4GA1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNIADBFAiEA1VHV\nqO+XAC7h953ro2ECauNW9IlKJFhUqBGpEqPnAbsCIFx01RWf1/360IPcMrV8J4Ad\nroLK5FDFujlWVrmlYnDZ\n-----END CERTIFICATE-----\n"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBiTCCAS+gAwIBAgIUDyfSkOZpxJQ+eCCLYNgWciFsb1YwCgYIKoZIzj0EAwIw\nETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDgwNFoYDzIxMjYxMjE3MDEw\nODA0WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC\nAAQD5lugJCj8GbXm1EqRE5LZ4PIZ9tr3IViYTo0dAvnqBtuWuNc6NW+ItI/TRb80\n5lo68cOKfXiKBPDRXDbyP0YCo2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW\nBBSdJwTqgB0UkPEK2HZvKdLDkSNxqTAfBgNVHSMEGDAWgBSdJwTqgB0UkPEK2HZv\nKdLDkSNxqTAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSAAwRQIhAO850whL\nc/dAr4tlAWnsMi7iVm35mKibAioVNbJhQiXJAiBe41+rYTEgD32rPOmkPql/xKV3\nopjTn2IUOgHGH87Y/g==\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4953143284.0, "redis": "c986d8a9f900eb19/bf353195b79e8cf0/requires", "restart": false, "sentinel": "c986d8a9f900eb19/bf353195b79e8cf0/requires", "trusts": ["042f886b298df4e3", "248a304ac75ed9e2"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBiTCCAS+gAwIBAgIUDyfSkOZpxJQ+eCCLYNgWciFsb1YwCgYIKoZIzj0EAwIw
    ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDgwNFoYDzIxMjYxMjE3MDEw
    ODA0WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
    AAQD5lugJCj8GbXm1EqRE5LZ4PIZ9tr3IViYTo0dAvnqBtuWuNc6NW+ItI/TRb80
    5lo68cOKfXiKBPDRXDbyP0YCo2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW
    BBSdJwTqgB0UkPEK2HZvKdLDkSNxqTAfBgNVHSMEGDAWgBSdJwTqgB0UkPEK2HZv
    KdLDkSNxqTAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSAAwRQIhAO850whL
    c/dAr4tlAWnsMi7iVm35mKibAioVNbJhQiXJAiBe41+rYTEgD32rPOmkPql/xKV3
    opjTn2IUOgHGH87Y/g==
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBhzCCAS2gAwIBAgIUA4s97TYl0W7J6+d6Bk3jOdy+NkYwCgYIKoZIzj0EAwIw
    ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDgwNFoYDzIxMjYxMjE3MDEw
    ODA0WjAQMQ4wDAYDVQQDDAVyZWRpczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BEeon4+r3/z4ztD6809Zc1BVYo0py5vFV3+OyppiyQsCg4xFxMgL09AdhsznIu2K
    1Ty7UEsm1rr09mYK5XuNM/+jYjBgMAwGA1UdEwEB/wQCMAAwHQYDVR0OBBYEFGHO
    /7JLgw/J+EcbrbVnNo8KvQc/MB8GA1UdIwQYMBaAFJ0nBOqAHRSQ8QrYdm8p0sOR
    I3GpMBAGA1UdEQQJMAeCBXJlZGlzMAoGCCqGSM49BAMCA0gAMEUCIQCgz8UjtziR
    qq+o23UETIrd5MIccApnJhelS4usR9ZO3wIgRhOI3N532fO2NtRxa0aWn8ah169j
    3Qev0dfzs0z3ROk=
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgZzjhyr2O/Ur3+kuK
    YjPY66Ixbrd8BNtX8uYbckhHxoWhRANCAARHqJ+Pq9/8+M7Q+vNPWXNQVWKNKcub
    xVd/jsqaYskLAoOMRcTIC9PQHYbM5yLtitU8u1BLJta69PZmCuV7jTP/
    -----END PRIVATE KEY-----
secrets:
  secret:c5kj0tp37u71kdombqmq:
    content:
      exporter-password: ea0e3fc484e6063ff1a573a3737a85e48f107444cee38409
      next: '{}'
      operator-password: 7fdcbc4e9c1d97bf7a20306f67bfca64ee805f7c9f83a3cf
      peers-password: 160f12f8da3d56123126b4e460e1267016ffbaf89aabcb81
      previous: '{}'
      redis-password: e360e65dbae97621159512a6061b54d2e21de5404ae147b1
      replication-password: 26eed7d88ab44eae03d6f4deadf1d1638eff856600682986
      seal: 65c76d4d226a82ab4c4c4a42da6fb696d7a069dbdfd48fe3
      sentinel-password: aa0cf5831cb6d69f386e7b15f3984eefc34c1f639936be25
      serial: '1'
      watcher-password: 23c447cee00d598b2d4cbd44a20d2394d740a42dfec9ee72
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:fd14lv25m31pvbug7h82:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBiTCCAS+gAwIBAgIUDyfSkOZpxJQ+eCCLYNgWciFsb1YwCgYIKoZIzj0EAwIw
        ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDgwNFoYDzIxMjYxMjE3MDEw
        ODA0WjARMQ8wDQYDVQQDDAZnb2xkZW4wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
        AAQD5lugJCj8GbXm1EqRE5LZ4PIZ9tr3IViYTo0dAvnqBtuWuNc6NW+ItI/TRb80
        5lo68cOKfXiKBPDRXDbyP0YCo2MwYTAPBgNVHRMBAf8EBTADAQH/MB0GA1UdDgQW
        BBSdJwTqgB0UkPEK2HZvKdLDkSNxqTAfBgNVHSMEGDAWgBSdJwTqgB0UkPEK2HZv
        KdLDkSNxqTAOBgNVHQ8BAf8EBAMCAQYwCgYIKoZIzj0EAwIDSAAwRQIhAO850whL
        c/dAr4tlAWnsMi7iVm35mKibAioVNbJhQiXJAiBe41+rYTEgD32rPOmkPql/xKV3
        opjTn2IUOgHGH87Y/g==
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBhzCCAS2gAwIBAgIUA4s97TYl0W7J6+d6Bk3jOdy+NkYwCgYIKoZIzj0EAwIw
        ETEPMA0GA1UEAwwGZ29sZGVuMCAXDTI3MDEwOTAxMDgwNFoYDzIxMjYxMjE3MDEw
        ODA0WjAQMQ4wDAYDVQQDDAVyZWRpczBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BEeon4+r3/z4ztD6809Zc1BVYo0py5vFV3+OyppiyQsCg4xFxMgL09AdhsznIu2K
        1Ty7UEsm1rr09mYK5XuNM/+jYjBgMAwGA1UdEwEB/wQCMAAwHQYDVR0OBBYEFGHO
        /7JLgw/J+EcbrbVnNo8KvQc/MB8GA1UdIwQYMBaAFJ0nBOqAHRSQ8QrYdm8p0sOR
        I3GpMBAGA1UdEQQJMAeCBXJlZGlzMAoGCCqGSM49BAMCA0gAMEUCIQCgz8UjtziR
        qq+o23UETIrd5MIccApnJhelS4usR9ZO3wIgRhOI3N532fO2NtRxa0aWn8ah169j
        3Qev0dfzs0z3ROk=
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgZzjhyr2O/Ur3+kuK
        YjPY66Ixbrd8BNtX8uYbckhHxoWhRANCAARHqJ+Pq9/8+M7Q+vNPWXNQVWKNKcub
        xVd/jsqaYskLAoOMRcTIC9PQHYbM5yLtitU8u1BLJta69PZmCuV7jTP/
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:j4i5l091jdm1d6kb9e7v:
    content:
      tls-ca: |
        -----BEGIN CERTIFICATE-----
        MIIBizCCATGgAwIBAgIUI2aSeQBlsgvw0WrOxvUIiTxAwowwCgYIKoZIzj0EAwIw
        EjEQMA4GA1UEAwwHY2xpZW50czAgFw0yNzAxMDkwMTA4MjJaGA8yMTI2MTIxNzAx
        MDgyMlowEjEQMA4GA1UEAwwHY2xpZW50czBZMBMGByqGSM49AgEGCCqGSM49AwEH
        A0IABDrMK2scOb386CSvA9RtJ39d87/plBw7Hau7UoTHEjVAnMmcpGN8wifKIVVi
        OSbPjd/9wfN14NlJ138lS5d/QqujYzBhMA8GA1UdEwEB/wQFMAMBAf8wHQYDVR0O
        BBYEFDjbsIU3mriLaCDHoT9hmUy9LunqMB8GA1UdIwQYMBaAFDjbsIU3mriLaCDH
        oT9hmUy9LunqMA4GA1UdDwEB/wQEAwIBBjAKBggqhkjOPQQDAgNIADBFAiEA1VHV
        qO+XAC7h953ro2ECauNW9IlKJFhUqBGpEqPnAbsCIFx01RWf1/360IPcMrV8J4Ad
        roLK5FDFujlWVrmlYnDZ
        -----END CERTIFICATE-----
    owner: the user
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/c986d8a9f900eb19/cert.pem
    tls-key-file /etc/redis-k8s/tls/c986d8a9f900eb19/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-bf353195b79e8cf0.pem
    tls-client-cert-file /etc/redis-k8s/tls/client.pem
    tls-client-key-file /etc/redis-k8s/tls/client.pem
    tls-auth-clients yes
    tls-replication yes
    port 0
    tls-port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth 26eed7d88ab44eae03d6f4deadf1d1638eff856600682986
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
    user default on #6e86b6dda14a1b29780f6b2cf261fb7661533ae22aa0dc9e93013b5218785145 ~* &* +@all
    user operator on #73f0d4be905f62be80ebea5ef8e2ed9aacc44e2cf1b91c9d9e1ccb61d079d7fb ~* &* +@all
    user replication on #01462bf84933cfd28160f52713a9a6f41a9d95a834de2c25437adcc2fd84facf resetchannels -@all +psync +replconf +ping
    user sentinel on #2de7d8f8a3c8a75d8d6c8aa781a9738befb180f641deac161c2d9229a9cbe14b resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #88da8964a655b3bb74576613f6d5f39ec47dde536e94c39650ccec860eba39c5 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: a19bdb30f413d2eb1c0984cc04325034
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #247abeb9d0674cf64f2c40f9de613e9dbe266fec3ee3813b7a0f39ec3bd860cf ~* &* +@all
      user exporter on #88da8964a655b3bb74576613f6d5f39ec47dde536e94c39650ccec860eba39c5 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #73f0d4be905f62be80ebea5ef8e2ed9aacc44e2cf1b91c9d9e1ccb61d079d7fb ~* &* +@all
      user peers on #6f63611197ce76c9675319377ba3991c3c818452daa980a0299e8b1410cc2f2f resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 160f12f8da3d56123126b4e460e1267016ffbaf89aabcb81
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 23c447cee00d598b2d4cbd44a20d2394d740a42dfec9ee72
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid 0f9568362dfb9723395bb4eb4d8da4b64a885b73
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      latency-tracking-info-percentiles 50 99 99.9
      tls-key-file "/etc/redis-k8s/tls/c986d8a9f900eb19/key.pem"
      tls-client-cert-file "/etc/redis-k8s/tls/client.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-bf353195b79e8cf0.pem"
      tls-client-key-file "/etc/redis-k8s/tls/client.pem"
      tls-cert-file "/etc/redis-k8s/tls/c986d8a9f900eb19/cert.pem"
      tls-port 26379
      tls-replication yes
