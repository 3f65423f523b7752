config:
  replicate-from: secret:v91pjjs2johbf5ctt5f4
databags:
  redis-peers:1:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "secret:v91pjjs2johbf5ctt5f4", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 7+f3e1c8de7b76
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      follow: '{"confirmed": "", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:v91pjjs2johbf5ctt5f4", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:oqnfnh7ni5b252ujthgg:
    content:
      exporter-password: 18b27b9123acf8eb5f1a007a37f767a1c88cf4e3595bc370
      next: '{}'
      operator-password: 6e8bd5d0dcfb759179eb5e4a465c2b365d09c8f6b843d8af
      peers-password: 6e24c30deb83c6a5e9185cc4d9863ea9f96f49dedc301974
      previous: '{}'
      redis-password: c25e00365fa4486ac0d74287b1d42b9e9fce34daca5a09d4
      replication-password: 8e21d2ba3557d80ff360114541a061c7c877f93f86259881
      seal: 4ab0f961ac1e072fb07748bb9921128c98495490167e72fb
      sentinel-password: 5e01d43d992eedb7e4f72baa27908ca3686d04fa50d89fa5
      serial: '1'
      watcher-password: 77d5bb5a45155ebe2e24cc55c68eb7c03b8d7fb0c7093cf7
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:v91pjjs2johbf5ctt5f4:
    content:
      address: main.demo.svc.cluster.local:6379
      password: e86c35739d4857337d4ce06030ee71b417b53dc5a7bc56c9
      replicas: main-0.main-endpoints.demo.svc.cluster.local:6379,main-1.main-endpoints.demo.svc.cluster.local:6379,main-2.main-endpoints.demo.svc.cluster.local:6379
      username: charmed-follower
    owner: the user
settings:
  redis.conf: |-
    bind * -::*
    port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth 8e21d2ba3557d80ff360114541a061c7c877f93f86259881
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    loading-process-events-interval-bytes 65536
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
  users.acl: |-
    user default on #757b655e0e9d8af9acaf951bf1a14d19d048a5deee087c134b4cd9be0680dacd ~* &* +@all
    user operator on #aa5020ae7b764dd6bc99255e7e3fb2ade0e1f77f39c57ecdfa86bf87530c0961 ~* &* +@all
    user replication on #8d53fd803e9cf37fa7bd6be3d72aab88b82245d08be6a2eadd572d4c29c4a85d resetchannels -@all +psync +replconf +ping
    user sentinel on #7fb14b559a3764aaf1f7eb005b58cf623b1e0b69dcdb8745f62bf55ded1051ea resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #570a075ca96f218ec95984b30ec06b3af346b2706aec8c44faabe309569e35ea resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: follows main.demo.svc.cluster.local:6379 as a read-only standby'
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    reserve: ''
    sentinel/owner: 601ecfe8a776769fa5c6b90d162458d2
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #49c62869d4470882a081d5bf39ad0154a9271291f3da40c17eb99b92122aa924 ~* &* +@all
      user exporter on #570a075ca96f218ec95984b30ec06b3af346b2706aec8c44faabe309569e35ea resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #aa5020ae7b764dd6bc99255e7e3fb2ade0e1f77f39c57ecdfa86bf87530c0961 ~* &* +@all
      user peers on #ae26bd938ff44512b6dfc8ffa3903462621aab92a611d69c8d17c2228e110fdb resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 6e24c30deb83c6a5e9185cc4d9863ea9f96f49dedc301974
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 77d5bb5a45155ebe2e24cc55c68eb7c03b8d7fb0c7093cf7
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 4fe566f01b568e1cdff41b379a134d420953e312
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"5af9fae6e4dec482c394473b22128e7acd691964282ba80b0b0e1df7c8e49959","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"warning":"","runId":"6b3998d8246b51ed425bb46068cf47252028c2a7","lagBytes":0,"acceptsWrites":false,"isAlone":true,"inSync":1798994564,"failure":"","known":{"history":"bbb8407d78e478a460cccaf424b55871e7c93645","offset":0}}'
    term: '1'
