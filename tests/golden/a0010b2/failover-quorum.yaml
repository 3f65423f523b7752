config:
  failover-quorum: true
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 7+f3e1c8de7b76
      failover-quorum: '{"is_on": true, "number": 1}'
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
    redis-k8s/1: {}
    redis-k8s/2: {}
resources: {}
secrets:
  secret:e6ntq6pd9ldtv0dbii5v:
    content:
      exporter-password: ec64790147987b1ce8d018e934171f6887511449c02d3b16
      next: '{}'
      operator-password: 7554bf866834e5be00279476bb5a1799a536e2977a29cca4
      peers-password: bb55d24f2d2230c6dead4114be9eccab305e40f970420908
      previous: '{}'
      redis-password: 8708b19200586c957bc1fc23972496fe9d8bfd85fbc4c623
      replication-password: c0fd2497fe54082afd00782fc8a95ac89d256b5eb8c7c383
      seal: c85ab4c13c11ab986f063791224aff320a2672497b6a51ff
      sentinel-password: cdaa5b9f3499f8dbc8b9e45d4d2cb5302939eea8eb3d431c
      serial: '1'
      watcher-password: 9ac33c3bcc0821275758d7b5c58dca12ef57d187dac7afa8
    grants: {}
    label: credentials
    owner: redis-k8s
settings:
  redis.conf: |-
    bind * -::*
    port 6379
    protected-mode no
    dir /var/lib/redis
    daemonize no
    aclfile /etc/redis-k8s/users.acl
    masteruser replication
    masterauth c0fd2497fe54082afd00782fc8a95ac89d256b5eb8c7c383
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    loading-process-events-interval-bytes 65536
    repl-ping-replica-period 1
    repl-timeout 10
    min-replicas-to-write 1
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
    user default on #a2bc2e5b155617402c61d6eb5ddb72f486c1a437e7890a350d3b3a2232e3859d ~* &* +@all
    user operator on #d365fbb42c04e09491a7964abf9193b499a2038ca1d1e7d7b254eb47005e629d ~* &* +@all
    user replication on #d81f288ac96607bd86db1f7594199aa8d2f25cbf163fadddebaa0ad7748c518f resetchannels -@all +psync +replconf +ping
    user sentinel on #c6d6e9597ec678ae278ce9ef2be8f6b5caf7e8aa7c40b05980238f24b9c0fabb resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #e64b0662d03385be5a7768283cd02244d54efd48710316fbb00d52a263a56f58 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
  redis-k8s/1: 'active: '
  redis-k8s/2: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"074c718c","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: afab922dffbd17cb8c47689460236a9e
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #3ba7b9ab4a8de7cf5690733070ead156f80d0afbdf37d8fc31569052b809e466 ~* &* +@all
      user exporter on #e64b0662d03385be5a7768283cd02244d54efd48710316fbb00d52a263a56f58 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #d365fbb42c04e09491a7964abf9193b499a2038ca1d1e7d7b254eb47005e629d ~* &* +@all
      user peers on #64857423c70cae50f26cd1abbe250dd57cb89fb00eebdf972dbe2c12e95828b2 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass bb55d24f2d2230c6dead4114be9eccab305e40f970420908
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 9ac33c3bcc0821275758d7b5c58dca12ef57d187dac7afa8
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid b6659fbbf3b39ddca3ea03db0dbc7402536c8e65
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 5777733e5b0a14717a62b535f9db7250428038d8
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 c9962ebe2edcf50df61e271a1553a737123f11f7
  redis-k8s/1:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"074c718c","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 28ebc4bb29298d4cd55c29f8a31a1bd2
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #3ba7b9ab4a8de7cf5690733070ead156f80d0afbdf37d8fc31569052b809e466 ~* &* +@all
      user exporter on #e64b0662d03385be5a7768283cd02244d54efd48710316fbb00d52a263a56f58 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #d365fbb42c04e09491a7964abf9193b499a2038ca1d1e7d7b254eb47005e629d ~* &* +@all
      user peers on #64857423c70cae50f26cd1abbe250dd57cb89fb00eebdf972dbe2c12e95828b2 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass bb55d24f2d2230c6dead4114be9eccab305e40f970420908
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 9ac33c3bcc0821275758d7b5c58dca12ef57d187dac7afa8
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 5777733e5b0a14717a62b535f9db7250428038d8
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 b6659fbbf3b39ddca3ea03db0dbc7402536c8e65
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 c9962ebe2edcf50df61e271a1553a737123f11f7
  redis-k8s/2:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"074c718c","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 58249124fb614cb91ea04f98afd6aacd
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #3ba7b9ab4a8de7cf5690733070ead156f80d0afbdf37d8fc31569052b809e466 ~* &* +@all
      user exporter on #e64b0662d03385be5a7768283cd02244d54efd48710316fbb00d52a263a56f58 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #d365fbb42c04e09491a7964abf9193b499a2038ca1d1e7d7b254eb47005e629d ~* &* +@all
      user peers on #64857423c70cae50f26cd1abbe250dd57cb89fb00eebdf972dbe2c12e95828b2 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass bb55d24f2d2230c6dead4114be9eccab305e40f970420908
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 9ac33c3bcc0821275758d7b5c58dca12ef57d187dac7afa8
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid c9962ebe2edcf50df61e271a1553a737123f11f7
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 b6659fbbf3b39ddca3ea03db0dbc7402536c8e65
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 5777733e5b0a14717a62b535f9db7250428038d8
