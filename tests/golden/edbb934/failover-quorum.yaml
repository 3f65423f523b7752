config:
  failover-quorum: true
databags:
  redis-peers:0:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": ""}'
      charm: 5a5a2e35bf3c
      failover-quorum: '{"is_on": true, "number": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
    redis-k8s/1: {}
    redis-k8s/2: {}
resources: {}
secrets:
  secret:psemnni6e1rs4q7c0j3v:
    content:
      exporter-password: 3ec89eeedc2f479492c9fa0ad4f605d05515f4fcbb2ce9bf
      next: '{}'
      operator-password: e5767494fb193a43412bb7659aae32881c735caa18203a19
      peers-password: 31efb68277c3854f512c577f7933eddeb9328252dd7fa4f5
      previous: '{}'
      redis-password: ea2ca62556e36b0bf1779641b551e7aec749f6267ee5a5ed
      replication-password: 2e6d36060ae85833e7b7a878e9e6a2b81b4596ec4ce7563d
      seal: 8a71e7ef8c0e63d0f07105f55f5dad07266bf53aea947f7c
      sentinel-password: f96031a3baa5cfc9b99209610a865319e65aece240931bd3
      serial: '1'
      watcher-password: 8fee7b4697e43e29495fa8138fa23336132ff46e381d7d77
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
    masterauth 2e6d36060ae85833e7b7a878e9e6a2b81b4596ec4ce7563d
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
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
    maxmemory 0
  users.acl: |-
    user default on #2f3a85fe1cb7dba53514c09cffbe12531f3e075aae407f71ee6faebe897757b1 ~* &* +@all
    user operator on #5cc874feb5429b597bfbf0f9b6b51259a70559eeb5bb69d71dcc0fc29894e3c0 ~* &* +@all
    user replication on #6a3d9de83dae43c4604f1e826c852dd1083e715bba9fc23395904637ee5f0c89 resetchannels -@all +psync +replconf +ping
    user sentinel on #7f0d9c424d7b79e6b65500bee95100a4030005867d126dc76b42f34448bb7d4c resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #14a119a6fce17d0f8b18d4de88d97d2798597c5775569d4821e8d3a13150370e resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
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
    quorum.json: '{"Activation":"517d80df","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: 9b8696f69b7de1166880c44f7761c993
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #6af82d76e4279c154b843f873351e1f0812505eefffeb39f057c02dccff15a45 ~* &* +@all
      user exporter on #14a119a6fce17d0f8b18d4de88d97d2798597c5775569d4821e8d3a13150370e resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #5cc874feb5429b597bfbf0f9b6b51259a70559eeb5bb69d71dcc0fc29894e3c0 ~* &* +@all
      user peers on #7b267986f367e2fa1e6b142a252c1ce1897ae6e3d885bf0e1b4269c60729f35c resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 31efb68277c3854f512c577f7933eddeb9328252dd7fa4f5
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 8fee7b4697e43e29495fa8138fa23336132ff46e381d7d77
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 9d06973b31c9cec568641c03eb163554f0de47c9
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 c2d503d3c25852ed455bac44733624487013c5ae
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 a71a2e5e04c43975a5c8a945e5ffe1986ea749b0
  redis-k8s/1:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    quorum.json: '{"Activation":"517d80df","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: e4702ded4d98f2d8f55fc40ed5e89fe7
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #6af82d76e4279c154b843f873351e1f0812505eefffeb39f057c02dccff15a45 ~* &* +@all
      user exporter on #14a119a6fce17d0f8b18d4de88d97d2798597c5775569d4821e8d3a13150370e resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #5cc874feb5429b597bfbf0f9b6b51259a70559eeb5bb69d71dcc0fc29894e3c0 ~* &* +@all
      user peers on #7b267986f367e2fa1e6b142a252c1ce1897ae6e3d885bf0e1b4269c60729f35c resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 31efb68277c3854f512c577f7933eddeb9328252dd7fa4f5
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 8fee7b4697e43e29495fa8138fa23336132ff46e381d7d77
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid c2d503d3c25852ed455bac44733624487013c5ae
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 9d06973b31c9cec568641c03eb163554f0de47c9
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 a71a2e5e04c43975a5c8a945e5ffe1986ea749b0
  redis-k8s/2:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    quorum.json: '{"Activation":"517d80df","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    reserve: ''
    sentinel/owner: c009b3a3a071437d7816ee4d0f4c4d7a
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #6af82d76e4279c154b843f873351e1f0812505eefffeb39f057c02dccff15a45 ~* &* +@all
      user exporter on #14a119a6fce17d0f8b18d4de88d97d2798597c5775569d4821e8d3a13150370e resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #5cc874feb5429b597bfbf0f9b6b51259a70559eeb5bb69d71dcc0fc29894e3c0 ~* &* +@all
      user peers on #7b267986f367e2fa1e6b142a252c1ce1897ae6e3d885bf0e1b4269c60729f35c resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 31efb68277c3854f512c577f7933eddeb9328252dd7fa4f5
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 8fee7b4697e43e29495fa8138fa23336132ff46e381d7d77
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid a71a2e5e04c43975a5c8a945e5ffe1986ea749b0
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 9d06973b31c9cec568641c03eb163554f0de47c9
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 c2d503d3c25852ed455bac44733624487013c5ae
