config:
  failover-quorum: true
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 8+1d0ec8545ffa
      failover-quorum: '{"is_on": true, "number": 1}'
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "applications-without-tls": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "cpu": "", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
    redis-k8s/1: {}
    redis-k8s/2: {}
resources: {}
secrets:
  secret:58ao49kt1bdbpc9ua9hn:
    content:
      exporter-password: 2fd313958b6ef56ec28ce68406f909359ceb36f87fff9134
      next: '{}'
      operator-password: 9ded951c0a8abcdf27c5761946ba6e684b52380d25262087
      peers-password: 85fb398d9d06eb9e54892deb474f3e103a88f9ab9bb382e6
      previous: '{}'
      redis-password: 345fa63dbc36ca884090249ebdc0ad07d17c50e26b122316
      replication-password: ec8245da6713af17111dbd22ee2f6d5d6dd6ac7ffb76d923
      seal: 0bf2019602458d0a2bf3c1193345333f833334c2cae6c74f
      sentinel-password: 8fb4cb67ac78123be5d5cc3596a099e609ddab232e7f6527
      serial: '1'
      watcher-password: 4495e062162bc82ff28314d99bce46a6de2ed312f4cae8f7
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
    masterauth ec8245da6713af17111dbd22ee2f6d5d6dd6ac7ffb76d923
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 10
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
    user default on #2a1a9d1d6449147d8f79bbd5a1a3374085f3cc795e225287dae211bbf45b7d3f ~* &* +@all
    user operator on #507bd8e1568d7a030e6999839c33a98aed8e537a21198e737eb883d4b14a720e ~* &* +@all
    user replication on #d401d51c4b769c9300242a75fd29f4fd1b39b331a6f62c1892760b8214e19111 resetchannels -@all +psync +replconf +ping
    user sentinel on #883ed1bc1a0dd73af872be3207a574ba05a02783c2af66cc249656e70432f140 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #c9109f8dd9daedb1e32575a3baf7e21f85dab5f7d5d2f032e9f5c224b673f0ef resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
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
    quorum.json: '{"Activation":"1f08ee0f","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 7bd6d0019f6f16bd5e26a4c5a624eb5d
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #e8b2c8dc08b6e829e12b4cd670a680f54a415338dbd4e590f0fa4d92c05381cb ~* &* +@all
      user exporter on #c9109f8dd9daedb1e32575a3baf7e21f85dab5f7d5d2f032e9f5c224b673f0ef resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #507bd8e1568d7a030e6999839c33a98aed8e537a21198e737eb883d4b14a720e ~* &* +@all
      user peers on #e5c06045abfb094425361252c91258683f4ebb6c5cfe2f2f5c1fdbf096f05a2f resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 85fb398d9d06eb9e54892deb474f3e103a88f9ab9bb382e6
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 4495e062162bc82ff28314d99bce46a6de2ed312f4cae8f7
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid f48f05e1ecebaa1e3b5c08b9a563d6fe3d7bac64
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 610ad54b318ee53d1011137771c2b19657bfdcc3
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 c50610363dcd1b224d8c113bafed9923ce634bdf
  redis-k8s/1:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"1f08ee0f","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 387cb470619a1c87237f961e2357e01f
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #e8b2c8dc08b6e829e12b4cd670a680f54a415338dbd4e590f0fa4d92c05381cb ~* &* +@all
      user exporter on #c9109f8dd9daedb1e32575a3baf7e21f85dab5f7d5d2f032e9f5c224b673f0ef resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #507bd8e1568d7a030e6999839c33a98aed8e537a21198e737eb883d4b14a720e ~* &* +@all
      user peers on #e5c06045abfb094425361252c91258683f4ebb6c5cfe2f2f5c1fdbf096f05a2f resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 85fb398d9d06eb9e54892deb474f3e103a88f9ab9bb382e6
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 4495e062162bc82ff28314d99bce46a6de2ed312f4cae8f7
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 610ad54b318ee53d1011137771c2b19657bfdcc3
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 f48f05e1ecebaa1e3b5c08b9a563d6fe3d7bac64
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 c50610363dcd1b224d8c113bafed9923ce634bdf
  redis-k8s/2:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    quorum.json: '{"Activation":"1f08ee0f","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: b53810d333e3bd8e9f293c263c3906de
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #e8b2c8dc08b6e829e12b4cd670a680f54a415338dbd4e590f0fa4d92c05381cb ~* &* +@all
      user exporter on #c9109f8dd9daedb1e32575a3baf7e21f85dab5f7d5d2f032e9f5c224b673f0ef resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #507bd8e1568d7a030e6999839c33a98aed8e537a21198e737eb883d4b14a720e ~* &* +@all
      user peers on #e5c06045abfb094425361252c91258683f4ebb6c5cfe2f2f5c1fdbf096f05a2f resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 85fb398d9d06eb9e54892deb474f3e103a88f9ab9bb382e6
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 4495e062162bc82ff28314d99bce46a6de2ed312f4cae8f7
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid c50610363dcd1b224d8c113bafed9923ce634bdf
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 f48f05e1ecebaa1e3b5c08b9a563d6fe3d7bac64
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 610ad54b318ee53d1011137771c2b19657bfdcc3
