config:
  enable-tls: true
  tls-auth-clients: true
  tls-client-ca: secret:cnapf9n8b6ftc7m0g30s
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "true", "tls-client-ca": "secret:cnapf9n8b6ftc7m0g30s", "users": ""}'
      charm: 5a5a2e35bf3c
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      tls-auth-clients: '{"authorities": "-----BEGIN CERTIFICATE-----\nMIIBOjCB4aADAgECAhQtFHXYAtdmKzp48/U+UN+6UiTkxDAKBggqhkjOPQQDAjAS\nMRAwDgYDVQQDDAdjbGllbnRzMCAXDTI2MTIzMTA4MTEwN1oYDzIxMjYxMjA4MDgx\nMTA3WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD\nQgAE1O9NjutZx6proyZYnu25SWWGDEDBO4sSCp1QpoWsW37EfvwMFGovN+9F0fee\ngDtz0qPeFly1iRjx77zcI9QnS6MTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO\nPQQDAgNIADBFAiA+w8qV5RnEg6dk9OxwZI7c7dOLOUoZlCyLRzOMW/KL9QIhALh1\nQoh5NA/VUn9AWPLFe84uLwcHg3eN7Gke+25m2zYY\n-----END CERTIFICATE-----\n"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBOTCB36ADAgECAhQ5jb1W1oqV6wIlD3YAf+9DKqJZiTAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjMxMDgxMDM4WhgPMjEyNjEyMDgwODEw\nMzhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBDztgKu4JNBoNxfPED7qJcGIKcvRA3i9Xd0gx/yjz2X6JsrAsoy3z+x6KTOKWGAX\nuGcd8SwN2V5Bdc9V24gWigSjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E\nAwIDSQAwRgIhAIVxt4rT7iWIzHkMpfjlIJY5g3eEk05jE9XSe6a3jhpIAiEA53mN\nCQiDnwYtRY9mw3Hnft05d/80AslX+5b+PFud8es=\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952391038.0, "redis": "ecc5a3c502e04bdb/812758aa226fbbcb/requires", "restart": false, "sentinel": "ecc5a3c502e04bdb/812758aa226fbbcb/requires", "trusts": ["58e2b5f7d917319c", "5a77359ca5240c82"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBOTCB36ADAgECAhQ5jb1W1oqV6wIlD3YAf+9DKqJZiTAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjMxMDgxMDM4WhgPMjEyNjEyMDgwODEw
    MzhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BDztgKu4JNBoNxfPED7qJcGIKcvRA3i9Xd0gx/yjz2X6JsrAsoy3z+x6KTOKWGAX
    uGcd8SwN2V5Bdc9V24gWigSjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
    AwIDSQAwRgIhAIVxt4rT7iWIzHkMpfjlIJY5g3eEk05jE9XSe6a3jhpIAiEA53mN
    CQiDnwYtRY9mw3Hnft05d/80AslX+5b+PFud8es=
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBRzCB7aADAgECAhRvf587nhYCeI/lCqFnjueINsJC2TAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjMxMDgxMDM4WhgPMjEyNjEyMDgwODEw
    MzhaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
    /Pi3WGbXITXphSoIMHZqDze4agWAM9J9BkMCVlvsSiqfuNIGNwDijJG6FrSX9C1k
    wlsAgMPc5qGwiTUf7Lts+6MiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
    ZWRpczAKBggqhkjOPQQDAgNJADBGAiEAqkoQx0OeDdC4iMeb3HFKd57a7U/osHmJ
    sWQxG1rzYzgCIQD04zYiCZhYgtdlohm7de7GQubXKRUzP0gj4us03czKFA==
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQglEiZJ8zOzZu0dcPi
    gvGw576ftJIitQ+9gbpNpLYkq56hRANCAAT8+LdYZtchNemFKggwdmoPN7hqBYAz
    0n0GQwJWW+xKKp+40gY3AOKMkboWtJf0LWTCWwCAw9zmobCJNR/su2z7
    -----END PRIVATE KEY-----
secrets:
  secret:1t14vprct0m6tpmv1v6r:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBOTCB36ADAgECAhQ5jb1W1oqV6wIlD3YAf+9DKqJZiTAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjMxMDgxMDM4WhgPMjEyNjEyMDgwODEw
        MzhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BDztgKu4JNBoNxfPED7qJcGIKcvRA3i9Xd0gx/yjz2X6JsrAsoy3z+x6KTOKWGAX
        uGcd8SwN2V5Bdc9V24gWigSjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
        AwIDSQAwRgIhAIVxt4rT7iWIzHkMpfjlIJY5g3eEk05jE9XSe6a3jhpIAiEA53mN
        CQiDnwYtRY9mw3Hnft05d/80AslX+5b+PFud8es=
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBRzCB7aADAgECAhRvf587nhYCeI/lCqFnjueINsJC2TAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjYxMjMxMDgxMDM4WhgPMjEyNjEyMDgwODEw
        MzhaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
        /Pi3WGbXITXphSoIMHZqDze4agWAM9J9BkMCVlvsSiqfuNIGNwDijJG6FrSX9C1k
        wlsAgMPc5qGwiTUf7Lts+6MiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
        ZWRpczAKBggqhkjOPQQDAgNJADBGAiEAqkoQx0OeDdC4iMeb3HFKd57a7U/osHmJ
        sWQxG1rzYzgCIQD04zYiCZhYgtdlohm7de7GQubXKRUzP0gj4us03czKFA==
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQglEiZJ8zOzZu0dcPi
        gvGw576ftJIitQ+9gbpNpLYkq56hRANCAAT8+LdYZtchNemFKggwdmoPN7hqBYAz
        0n0GQwJWW+xKKp+40gY3AOKMkboWtJf0LWTCWwCAw9zmobCJNR/su2z7
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:cnapf9n8b6ftc7m0g30s:
    content:
      tls-ca: |
        -----BEGIN CERTIFICATE-----
        MIIBOjCB4aADAgECAhQtFHXYAtdmKzp48/U+UN+6UiTkxDAKBggqhkjOPQQDAjAS
        MRAwDgYDVQQDDAdjbGllbnRzMCAXDTI2MTIzMTA4MTEwN1oYDzIxMjYxMjA4MDgx
        MTA3WjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
        QgAE1O9NjutZx6proyZYnu25SWWGDEDBO4sSCp1QpoWsW37EfvwMFGovN+9F0fee
        gDtz0qPeFly1iRjx77zcI9QnS6MTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO
        PQQDAgNIADBFAiA+w8qV5RnEg6dk9OxwZI7c7dOLOUoZlCyLRzOMW/KL9QIhALh1
        Qoh5NA/VUn9AWPLFe84uLwcHg3eN7Gke+25m2zYY
        -----END CERTIFICATE-----
    owner: the user
  secret:skr4hh2cb47lhn8ctq31:
    content:
      exporter-password: 25d1e030eaf09fcc8f82bc17a03f8684977877f011466870
      next: '{}'
      operator-password: ce3a45e12123938ce194babed5ac2b3cf3e05668e30d2cb9
      peers-password: 05f46f8f86b6914ecb0359b97d7ada8d46b1b9bddb7150ef
      previous: '{}'
      redis-password: efe4e40820653a11434f3515bd22de1c20a3df0b0cb3f888
      replication-password: ae32ca9007ff6d6e4aacc1faf563258a86bda01fd6a61a5b
      seal: 35060bfad1ef73a1455f1a1feacd5f1ee510936e814a5203
      sentinel-password: 586eabb222425ded7db56c3a3ef980b00955508694b9ef90
      serial: '1'
      watcher-password: f45e36c020305e20c7d224da2357db8e07e6dce2817ac471
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/ecc5a3c502e04bdb/cert.pem
    tls-key-file /etc/redis-k8s/tls/ecc5a3c502e04bdb/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-812758aa226fbbcb.pem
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
    masterauth ae32ca9007ff6d6e4aacc1faf563258a86bda01fd6a61a5b
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    repl-ping-replica-period 1
    repl-timeout 10
    min-replicas-to-write 0
    min-replicas-max-lag 2
    databases 16
    appendonly yes
    appendfsync no
    aof-use-rdb-preamble yes
    latency-monitor-threshold 500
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
    maxmemory 0
  users.acl: |-
    user default on #75c7c6c41c7c591ee615a3a8b91e26ad47f0991b6a7e29ca1b8d460680665653 ~* &* +@all
    user operator on #dfaf4f1c8d36988fa4a18092a19ad84bd550985f65ca0734637af9e3e238c67b ~* &* +@all
    user replication on #6df24599f50521c47399737e6fe33919c425fa401d6cf915491309a110747c5c resetchannels -@all +psync +replconf +ping
    user sentinel on #7c6d7d9aed4bb3223d35046f3bf6d68a573e19382db6c632fa1a1a68badc9b13 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #5060b7d41a8f268915f5c01f96dd68f1baa1dc81ab0189d47357b0542453600d resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: f25b2c6ebab9a2b83a63dd77f8929626
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #ce50b1e2256de016198fb14e582dd0b03eba73ca117118a97225a6a8a3d5f8d2 ~* &* +@all
      user exporter on #5060b7d41a8f268915f5c01f96dd68f1baa1dc81ab0189d47357b0542453600d resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #dfaf4f1c8d36988fa4a18092a19ad84bd550985f65ca0734637af9e3e238c67b ~* &* +@all
      user peers on #10b4990acd6c641ddfdb8c50b1eafbb24edbe0309acbbd334618b9d5ef8990c1 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 05f46f8f86b6914ecb0359b97d7ada8d46b1b9bddb7150ef
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s f45e36c020305e20c7d224da2357db8e07e6dce2817ac471
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid e83a449cd919855a73b273aae446f72dfc9c2cf8
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-812758aa226fbbcb.pem"
      tls-port 26379
      tls-key-file "/etc/redis-k8s/tls/ecc5a3c502e04bdb/key.pem"
      tls-client-key-file "/etc/redis-k8s/tls/client.pem"
      tls-cert-file "/etc/redis-k8s/tls/ecc5a3c502e04bdb/cert.pem"
      tls-replication yes
      latency-tracking-info-percentiles 50 99 99.9
      tls-client-cert-file "/etc/redis-k8s/tls/client.pem"
