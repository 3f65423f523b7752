config:
  failover-quorum: true
databags:
  redis-peers:0:
    redis-k8s:
      charm: 5dc062d9b8b6
      failover-quorum: '{"is_on": true, "number": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
    redis-k8s/1: {}
    redis-k8s/2: {}
resources: {}
secrets:
  secret:gvhse7p6fc45rsmuur9c:
    content:
      exporter-password: be5ced917f863fb1eb76378c9a00d71ee4d73291fb870d46
      next: '{}'
      operator-password: 2c2f9bbf6fc9b47fe8b0ee76e0cf4208bd4bba1c46e2c945
      peers-password: 990c09c8d8b8504c6358a8093aa42331c2cda39bed01cc4a
      previous: '{}'
      redis-password: 3e1983d24d706c627c1252d88b2eb532417dbe843fa3db66
      replication-password: a2088049c68e348f01471405a1e30f274a850cf78455dd57
      seal: ab32134b44845479708e421f62f86c3a1e582610b6c7c527
      sentinel-password: 859fdd9d81e4e233b891215d1216ad285bbc384cf2c1b0c9
      serial: '1'
      watcher-password: bf373ae34a158df1b9c8ccf67899ea95af2bd13b17480a46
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
    masterauth a2088049c68e348f01471405a1e30f274a850cf78455dd57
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
    user default on #6377955bbc80e186086325e1d3eeb2f08683056210ba41f7b9d3a23130d82fcf ~* &* +@all
    user operator on #f1bd4e4190319e771d057ebf99fed8b468b5ec55f4bbaaa1431da2ddd7dd57d5 ~* &* +@all
    user replication on #a24027961f3d8a5af0094f616042590cb8d142881dbf8cb98cdd0c7c84908379 resetchannels -@all +psync +replconf +ping
    user sentinel on #32e94360f74503507db151de20654077263906f2469feea10fee7bd7ad988895 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #7888a25e946e4e8d27d2927e2fe0cd0a5b695e06ed79f665270f1adb1a1cb958 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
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
    quorum.json: '{"Activation":"91b4ddd3","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    sentinel/owner: 8708ebddb1aaf9638726e55c0e2e71ea
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #c40336c0372acb9096491e7683ac41ca35103fcb6745facc192eb2c454add180 ~* &* +@all
      user exporter on #7888a25e946e4e8d27d2927e2fe0cd0a5b695e06ed79f665270f1adb1a1cb958 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f1bd4e4190319e771d057ebf99fed8b468b5ec55f4bbaaa1431da2ddd7dd57d5 ~* &* +@all
      user peers on #2c1fb6fbcb043645f5ef873150dde7b4d85a43844936d564cf26bac28b89dbee resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 990c09c8d8b8504c6358a8093aa42331c2cda39bed01cc4a
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s bf373ae34a158df1b9c8ccf67899ea95af2bd13b17480a46
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 4387dcca06d13415782e45dc9485c37f7630491f
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 059a2f78fba02812dc19b6bfc987c7038d8daa89
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 9b12a29987f015927ce720551a10927b4b5129ac
  redis-k8s/1:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    quorum.json: '{"Activation":"91b4ddd3","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    sentinel/owner: 838d999114807b7cd9999fcb2e497577
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #c40336c0372acb9096491e7683ac41ca35103fcb6745facc192eb2c454add180 ~* &* +@all
      user exporter on #7888a25e946e4e8d27d2927e2fe0cd0a5b695e06ed79f665270f1adb1a1cb958 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f1bd4e4190319e771d057ebf99fed8b468b5ec55f4bbaaa1431da2ddd7dd57d5 ~* &* +@all
      user peers on #2c1fb6fbcb043645f5ef873150dde7b4d85a43844936d564cf26bac28b89dbee resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 990c09c8d8b8504c6358a8093aa42331c2cda39bed01cc4a
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s bf373ae34a158df1b9c8ccf67899ea95af2bd13b17480a46
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 059a2f78fba02812dc19b6bfc987c7038d8daa89
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 4387dcca06d13415782e45dc9485c37f7630491f
      sentinel known-sentinel redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 26379 9b12a29987f015927ce720551a10927b4b5129ac
  redis-k8s/2:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    quorum.json: '{"Activation":"91b4ddd3","Record":{"Joined":{"Number":1,"Primary":"redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","Members":["redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local","redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"]},"Promised":null}}'
    sentinel/owner: 7f26be07e513b564830b7f0b5b69c90a
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #c40336c0372acb9096491e7683ac41ca35103fcb6745facc192eb2c454add180 ~* &* +@all
      user exporter on #7888a25e946e4e8d27d2927e2fe0cd0a5b695e06ed79f665270f1adb1a1cb958 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #f1bd4e4190319e771d057ebf99fed8b468b5ec55f4bbaaa1431da2ddd7dd57d5 ~* &* +@all
      user peers on #2c1fb6fbcb043645f5ef873150dde7b4d85a43844936d564cf26bac28b89dbee resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 990c09c8d8b8504c6358a8093aa42331c2cda39bed01cc4a
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 2
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s bf373ae34a158df1b9c8ccf67899ea95af2bd13b17480a46
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 9b12a29987f015927ce720551a10927b4b5129ac
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
      sentinel known-replica redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-replica redis-k8s redis-k8s-2.redis-k8s-endpoints.demo.svc.cluster.local 6379
      sentinel known-sentinel redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 26379 4387dcca06d13415782e45dc9485c37f7630491f
      sentinel known-sentinel redis-k8s redis-k8s-1.redis-k8s-endpoints.demo.svc.cluster.local 26379 059a2f78fba02812dc19b6bfc987c7038d8daa89
