config:
  enable-tls: true
  tls-auth-clients: true
  tls-client-ca: secret:4kkonnl7seg5b18a89r3
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "true", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "true", "tls-client-ca": "secret:4kkonnl7seg5b18a89r3", "users": "", "volume-size": ""}'
      charm: 8+1d0ec8545ffa
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "applications-without-tls": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "cpu": "", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      tls-auth-clients: '{"authorities": "-----BEGIN CERTIFICATE-----\nMIIBOjCB4aADAgECAhRSc7Xary3mcziQkbYdhrvaDyhJ7zAKBggqhkjOPQQDAjAS\nMRAwDgYDVQQDDAdjbGllbnRzMCAXDTI3MDEwNDE1NDcyMFoYDzIxMjYxMjEyMTU0\nNzIwWjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD\nQgAEoCqDicsuJH6vRfV4rxdoak8D2G+qWpNT62Dsfx+yAVcdVp2AZQdgRYHmTiAa\nehc9k7SxsIwVDmIW3FhAO+aWp6MTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO\nPQQDAgNIADBFAiEA2wtI3JmlUYB+9TpBUpELbMXk5DdVTE+Z6D2MRgZ9GCUCIBJc\n6mLyQn4l9xgiZeAESQQhC/TcQaRlm9I2xfGxRuVb\n-----END CERTIFICATE-----\n"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      tls: '{"authorities": ["-----BEGIN CERTIFICATE-----\nMIIBNzCB36ADAgECAhQXLZr3W1hn3WHjz6KpsURO1RUNFzAKBggqhkjOPQQDAjAR\nMQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTA0MTU0NzA4WhgPMjEyNjEyMTIxNTQ3\nMDhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA\nBL/AsqLvSMVxDf2+8mRTCgjO8rkqBBXxGJKHf5FgLWiJ/dkhXjb76fFYke1PA46V\njmolPfW91ekmIG8fKtfDrNGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E\nAwIDRwAwRAIgE2Jwd/LK8KKM7vrJJXyEMyaEiFJDPVYIgiN4oBqWGBYCIARh+Qx5\n2XP1RtrhCt7U66rpGj3cxqQY/58rx1aP2IJy\n-----END CERTIFICATE-----\n"], "connections": "tls", "expires": 4952764028.0, "redis": "ad716eb5cda6cce6/9dd3f79df85b75e4/requires", "restart": false, "sentinel": "ad716eb5cda6cce6/9dd3f79df85b75e4/requires", "trusts": ["d308bd26eb833f0b", "3eda90316c112129"], "wants": "tls"}'
resources:
  ca-cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBNzCB36ADAgECAhQXLZr3W1hn3WHjz6KpsURO1RUNFzAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTA0MTU0NzA4WhgPMjEyNjEyMTIxNTQ3
    MDhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
    BL/AsqLvSMVxDf2+8mRTCgjO8rkqBBXxGJKHf5FgLWiJ/dkhXjb76fFYke1PA46V
    jmolPfW91ekmIG8fKtfDrNGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
    AwIDRwAwRAIgE2Jwd/LK8KKM7vrJJXyEMyaEiFJDPVYIgiN4oBqWGBYCIARh+Qx5
    2XP1RtrhCt7U66rpGj3cxqQY/58rx1aP2IJy
    -----END CERTIFICATE-----
  cert-file: |
    -----BEGIN CERTIFICATE-----
    MIIBRjCB7aADAgECAhQpHuRyL4KT174W2x6JG0nXQvUSXTAKBggqhkjOPQQDAjAR
    MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTA0MTU0NzA4WhgPMjEyNjEyMTIxNTQ3
    MDhaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
    vG/uZob5R/zC+taP+sp071NuqS67J+aMejJ8eCzkaNhKjGDENBttG7PjzO4C/11A
    JtmMmHhQcwExrjIJ+RFgQ6MiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
    ZWRpczAKBggqhkjOPQQDAgNIADBFAiEAtPnDqOt3l5/Wv1hU0khruDa9PvMSmt/I
    pzq+89NDA/ICIGZbPvho+SoutOcBaPDPS6ldBDSShr4G1SNybyrnGxKD
    -----END CERTIFICATE-----
  key-file: |
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgtQRDhP6twPn2ZbSz
    kN/peYf2RjmzQKnhnQyQUBv5rjehRANCAAS8b+5mhvlH/ML61o/6ynTvU26pLrsn
    5ox6Mnx4LORo2EqMYMQ0G20bs+PM7gL/XUAm2YyYeFBzATGuMgn5EWBD
    -----END PRIVATE KEY-----
secrets:
  secret:4kkonnl7seg5b18a89r3:
    content:
      tls-ca: |
        -----BEGIN CERTIFICATE-----
        MIIBOjCB4aADAgECAhRSc7Xary3mcziQkbYdhrvaDyhJ7zAKBggqhkjOPQQDAjAS
        MRAwDgYDVQQDDAdjbGllbnRzMCAXDTI3MDEwNDE1NDcyMFoYDzIxMjYxMjEyMTU0
        NzIwWjASMRAwDgYDVQQDDAdjbGllbnRzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
        QgAEoCqDicsuJH6vRfV4rxdoak8D2G+qWpNT62Dsfx+yAVcdVp2AZQdgRYHmTiAa
        ehc9k7SxsIwVDmIW3FhAO+aWp6MTMBEwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjO
        PQQDAgNIADBFAiEA2wtI3JmlUYB+9TpBUpELbMXk5DdVTE+Z6D2MRgZ9GCUCIBJc
        6mLyQn4l9xgiZeAESQQhC/TcQaRlm9I2xfGxRuVb
        -----END CERTIFICATE-----
    owner: the user
  secret:angftf130ika5v73frqm:
    content:
      ca-cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBNzCB36ADAgECAhQXLZr3W1hn3WHjz6KpsURO1RUNFzAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTA0MTU0NzA4WhgPMjEyNjEyMTIxNTQ3
        MDhaMBExDzANBgNVBAMMBmdvbGRlbjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
        BL/AsqLvSMVxDf2+8mRTCgjO8rkqBBXxGJKHf5FgLWiJ/dkhXjb76fFYke1PA46V
        jmolPfW91ekmIG8fKtfDrNGjEzARMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0E
        AwIDRwAwRAIgE2Jwd/LK8KKM7vrJJXyEMyaEiFJDPVYIgiN4oBqWGBYCIARh+Qx5
        2XP1RtrhCt7U66rpGj3cxqQY/58rx1aP2IJy
        -----END CERTIFICATE-----
      cert-file: |
        -----BEGIN CERTIFICATE-----
        MIIBRjCB7aADAgECAhQpHuRyL4KT174W2x6JG0nXQvUSXTAKBggqhkjOPQQDAjAR
        MQ8wDQYDVQQDDAZnb2xkZW4wIBcNMjcwMTA0MTU0NzA4WhgPMjEyNjEyMTIxNTQ3
        MDhaMBAxDjAMBgNVBAMMBXJlZGlzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
        vG/uZob5R/zC+taP+sp071NuqS67J+aMejJ8eCzkaNhKjGDENBttG7PjzO4C/11A
        JtmMmHhQcwExrjIJ+RFgQ6MiMCAwDAYDVR0TAQH/BAIwADAQBgNVHREECTAHggVy
        ZWRpczAKBggqhkjOPQQDAgNIADBFAiEAtPnDqOt3l5/Wv1hU0khruDa9PvMSmt/I
        pzq+89NDA/ICIGZbPvho+SoutOcBaPDPS6ldBDSShr4G1SNybyrnGxKD
        -----END CERTIFICATE-----
      key-file: |
        -----BEGIN PRIVATE KEY-----
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgtQRDhP6twPn2ZbSz
        kN/peYf2RjmzQKnhnQyQUBv5rjehRANCAAS8b+5mhvlH/ML61o/6ynTvU26pLrsn
        5ox6Mnx4LORo2EqMYMQ0G20bs+PM7gL/XUAm2YyYeFBzATGuMgn5EWBD
        -----END PRIVATE KEY-----
    grants: {}
    label: certificate-files
    owner: redis-k8s/0
  secret:f64ssrv46bj78ol94l6q:
    content:
      exporter-password: fec7ca89eff056b8cd9a9e5939fe5393aeb3f70ab20a5ee2
      next: '{}'
      operator-password: 8ad9746bc4fa46126e155d35abb06221b4d073947f2521e5
      peers-password: d059db5a2eb815ebf21242aed82afb223f638c7c7a56d1c0
      previous: '{}'
      redis-password: 4eeb0237318c94d774e8ba09be35495b4982ffeaf525c541
      replication-password: 62cc3acf50577221508716476d1d4a608c93cce16d44bdc6
      seal: 13343a71ec7fef518e0d2e12e49a0edf3b83ad5229da7e68
      sentinel-password: 99637e42bd790ad6ad74bc6685acc39d32c16d5523d796b3
      serial: '1'
      watcher-password: 37f273f54af10c7a1001e90c487dbacf2c2c5a7951e7609e
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    tls-cert-file /etc/redis-k8s/tls/ad716eb5cda6cce6/cert.pem
    tls-key-file /etc/redis-k8s/tls/ad716eb5cda6cce6/key.pem
    tls-ca-cert-file /etc/redis-k8s/tls/ca-9dd3f79df85b75e4.pem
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
    masterauth 62cc3acf50577221508716476d1d4a608c93cce16d44bdc6
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 10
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
    user default on #8fde3abb34f38152a98c81dc5216f335b6cf584e951e3956aa1fef1ca62cc7fb ~* &* +@all
    user operator on #8eed24286c8c8864e2884c5c95349e51450096e077c38c85282ed12f5a52e46f ~* &* +@all
    user replication on #315c9650b79dca67d10564dd9fb841794433e6a71999a88a63c92b7c19b8c26d resetchannels -@all +psync +replconf +ping
    user sentinel on #0284bae39edc4d21d7e168ce7a08f4692f4c71fcbfdca5929119e452d634ab4c resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #b228bc034258fa2616de7caf0a2d015e1fec5f762ca52afe64ca7cf99316af0f resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: 3bfc1a4914278bb882ac1579174001d5
    sentinel/sentinel.conf: |-
      port 0
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #0920ee81ba6103d25ffff4d79882b4f5860955f4de3b1068036292be9dc59e65 ~* &* +@all
      user exporter on #b228bc034258fa2616de7caf0a2d015e1fec5f762ca52afe64ca7cf99316af0f resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #8eed24286c8c8864e2884c5c95349e51450096e077c38c85282ed12f5a52e46f ~* &* +@all
      user peers on #a5712820b4b3cc7b54bab040127a619de8c09f4efe5ff21d8a555b3f2f02e85b resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass d059db5a2eb815ebf21242aed82afb223f638c7c7a56d1c0
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 37f273f54af10c7a1001e90c487dbacf2c2c5a7951e7609e
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel myid 576d2163c1b9e1e2d9bd83e4009db781e01980f4
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      tls-replication yes
      latency-tracking-info-percentiles 50 99 99.9
      tls-port 26379
      tls-client-cert-file "/etc/redis-k8s/tls/client.pem"
      tls-ca-cert-file "/etc/redis-k8s/tls/ca-9dd3f79df85b75e4.pem"
      tls-key-file "/etc/redis-k8s/tls/ad716eb5cda6cce6/key.pem"
      tls-cert-file "/etc/redis-k8s/tls/ad716eb5cda6cce6/cert.pem"
      tls-client-key-file "/etc/redis-k8s/tls/client.pem"
