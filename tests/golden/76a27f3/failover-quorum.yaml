config: {}
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 9+49c725bfb78f
      failover-quorum: '{"is_on": true, "number": 1, "since_s": 1799543260}'
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
    redis-k8s/1: {}
    redis-k8s/2: {}
resources: {}
secrets:
  secret:jjhe8bfk4vls8b2jgg42:
    content:
      exporter-password: f12e8e090ad36e0cd51e9966e6d6673b00ed352819beba9d
      next: '{}'
      operator-password: b1ee5bf041ff5c47fbd3346c2ed5ba2ccacfaf803a7b650b
      peers-password: 848d0deae840a8f18d6ac61483a2a800d23a9bca29964c46
      previous: '{}'
      redis-password: 1b810654dfb75b0e0fa2b9206cd72e4064b8205bf11e6c92
      replication-password: 85568e25b8f6f8b231945c03df274915b1da91234d5675ae
      seal: e1e139b0d5536e5453090bd4d10af5a21eea9fccfb12651f
      sentinel-password: cec94cd176cabc497823291528cf1c8d240f98ee63fb2ec1
      serial: '1'
      watcher-password: 7ca69d028d67f633a3f83a2c16f3c00cde5cca6a8797d11d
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
    masterauth 85568e25b8f6f8b231945c03df274915b1da91234d5675ae
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 20
    min-replicas-to-write 1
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
    user default on #358f1e3ef1e0b853f4a6b75e189afe3cd08a20dad02b6799f6a5949596ecebfc ~* &* +@all
    user operator on #f4c8bde2874adbcb8dabeb7ca3cb31c4657141b72bca90f6abc4bd2a216d0777 ~* &* +@all
    user replication on #a961d928a9bdf18def5681bcb40510fd21e5ba9ebf70c8ce76b6d1a798f23bdf resetchannels -@all +psync +replconf +ping
    user sentinel on #db2aa7aad0557f2ef8e83163d5e356e3bfe2ce754658d15a75e1f894d596263a resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #a9daa233f97898668ec1541213f53d13e67fb7a3db16c2fad050009fedf5a5d0 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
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
    quorum.json: '{"Activation":"6911c550","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: fd0d025d9dd8a29c345d92c1bf602d61
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #8e19e2e3663fa2d1f38ab6ba3c39f525170a5ea32455f671fe20c83be18ac649 ~* &* +@all
      user exporter on #a9daa233f97898668ec1541213f53d13e67fb7a3db16c2fad050009fedf5a5d0 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f4c8bde2874adbcb8dabeb7ca3cb31c4657141b72bca90f6abc4bd2a216d0777 ~* &* +@all
      user peers on #73f5741df357fa7deda041fd56eb4aefedbb2b28b6c008000909b3f66e7ea56e resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 848d0deae840a8f18d6ac61483a2a800d23a9bca29964c46
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 7ca69d028d67f633a3f83a2c16f3c00cde5cca6a8797d11d
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 43ad4cf1c606b3a83b89ebb63ccc2e60742e4760
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 0ba82a1616f529114e9988008053a434f34ac4a1
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 bcdd6b4e0b9ddb40b671fc8b2463860c8420214e
  redis-k8s/1:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"6911c550","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 86bd4d608df8106d87f2d1e6e6993c91
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #8e19e2e3663fa2d1f38ab6ba3c39f525170a5ea32455f671fe20c83be18ac649 ~* &* +@all
      user exporter on #a9daa233f97898668ec1541213f53d13e67fb7a3db16c2fad050009fedf5a5d0 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f4c8bde2874adbcb8dabeb7ca3cb31c4657141b72bca90f6abc4bd2a216d0777 ~* &* +@all
      user peers on #73f5741df357fa7deda041fd56eb4aefedbb2b28b6c008000909b3f66e7ea56e resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 848d0deae840a8f18d6ac61483a2a800d23a9bca29964c46
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 7ca69d028d67f633a3f83a2c16f3c00cde5cca6a8797d11d
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 0ba82a1616f529114e9988008053a434f34ac4a1
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 43ad4cf1c606b3a83b89ebb63ccc2e60742e4760
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 bcdd6b4e0b9ddb40b671fc8b2463860c8420214e
  redis-k8s/2:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"6911c550","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 40a1f5ac129b4b822599db54881bb571
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #8e19e2e3663fa2d1f38ab6ba3c39f525170a5ea32455f671fe20c83be18ac649 ~* &* +@all
      user exporter on #a9daa233f97898668ec1541213f53d13e67fb7a3db16c2fad050009fedf5a5d0 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f4c8bde2874adbcb8dabeb7ca3cb31c4657141b72bca90f6abc4bd2a216d0777 ~* &* +@all
      user peers on #73f5741df357fa7deda041fd56eb4aefedbb2b28b6c008000909b3f66e7ea56e resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 848d0deae840a8f18d6ac61483a2a800d23a9bca29964c46
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 7ca69d028d67f633a3f83a2c16f3c00cde5cca6a8797d11d
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid bcdd6b4e0b9ddb40b671fc8b2463860c8420214e
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 43ad4cf1c606b3a83b89ebb63ccc2e60742e4760
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 0ba82a1616f529114e9988008053a434f34ac4a1
