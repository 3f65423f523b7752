config:
  replicate-from: secret:h535a4u9hstaljmirudq
databags:
  redis-peers:1:
    redis-k8s:
      charm: 5dc062d9b8b6
      follow: '{"confirmed": "", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:h535a4u9hstaljmirudq", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:ab14v2s7olp29oj8oeae:
    content:
      exporter-password: 6a239fe123be8d49045c7f6c24c620c2d89a1342109f182b
      next: '{}'
      operator-password: 9ad179dcc660bd6daa8a64f31c5e2658286f71ee98fcc23e
      peers-password: dc46b45a0aa5419fd2b8f2b14e1dd21d3348d7151856c01e
      previous: '{}'
      redis-password: e4cdd079f21d915a6a1f59dcaaae19ab6f72abe28c9dd451
      replication-password: 1ab1093b342bfc95dd6365f684a41f4f0ff30cb2eaca7f2f
      seal: ef29cf3d32f5b645de9086662d485af028109114e82ffe17
      sentinel-password: 79b90eb951c6e24c42642c59e7b2e4e7eb414abbc37aaf00
      serial: '1'
      watcher-password: 8773be2954611f6c0307eef62bfc4173b3f46a14dbb787a2
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:h535a4u9hstaljmirudq:
    content:
      address: main.demo.svc.cluster.local:6379
      password: a8785b4b8503ab19f22f737990085efe29b589e22aa6f4fc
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
    masterauth 1ab1093b342bfc95dd6365f684a41f4f0ff30cb2eaca7f2f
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
    user default on #cd6eaab81bf28ee02ddfdd69e7d2b74520b1e1d0305bec6a8f83aa4357680fcb ~* &* +@all
    user operator on #aa0826fcacae733eaabb875ead2a0b89a8e655d342cc3aae232ed8462ae18829 ~* &* +@all
    user replication on #562e5e6920720cb7cf3cdc4542a14f51ce8abbbc80ab682cba48f53020201f06 resetchannels -@all +psync +replconf +ping
    user sentinel on #1936ab44ff3cb22972229bf26559f3fb00a6d103a107fa731c41540a23f32a4d resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #fe9f2e257560db6af45c6a28b20299630ec67e5cf87cf85dd23bf25a8e0f2b09 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: follows main.demo.svc.cluster.local:6379 as a read-only standby'
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    sentinel/owner: 2a9ac17d2f9dbeb4c6fb0352ee4f94f0
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #31d095670f82330e3784f68c3e25f85356bd2e75bcd72f19a6c13f97deb6c193 ~* &* +@all
      user exporter on #fe9f2e257560db6af45c6a28b20299630ec67e5cf87cf85dd23bf25a8e0f2b09 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #aa0826fcacae733eaabb875ead2a0b89a8e655d342cc3aae232ed8462ae18829 ~* &* +@all
      user peers on #a9e267571ca233c24b5b86bc192f192f2361e1ed22b4f69ed0a6d8dae3e2a382 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass dc46b45a0aa5419fd2b8f2b14e1dd21d3348d7151856c01e
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 8773be2954611f6c0307eef62bfc4173b3f46a14dbb787a2
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 05322607440d819b796067e23c1b544d23cf3218
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"295ae0891482344128fa27a2f1759c5f3f0c85a1add02180fcf42308323e564d","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"warning":"","runId":"51e23ff822f2faabc6869f2f970261ee1cc6236f","lagBytes":0,"acceptsWrites":false,"isAlone":true,"inSync":1798597985,"failure":"","known":{"history":"e2f2ad3b52057d8a45c74fa6bc3dd0458415ec02","offset":0}}'
    term: '1'
