config:
  replicate-from: secret:m89phmn27mp5e2b04r2b
databags:
  redis-peers:1:
    redis-k8s:
      all-options: '{"applications-without-password": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "secret:m89phmn27mp5e2b04r2b", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": ""}'
      charm: 5a5a2e35bf3c
      follow: '{"confirmed": "", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:m89phmn27mp5e2b04r2b", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:4iufkvuv2s4apvjjjbt4:
    content:
      exporter-password: 2ef394efc0e8a69e120d1b638760b3a4d7fa8526ba508c02
      next: '{}'
      operator-password: 84b2abcc13bb723c44ab09da6db18dd964a99c60d7465724
      peers-password: 77d521d5ba43f088aa0a8f814eac211e1082a75da5cb390b
      previous: '{}'
      redis-password: 6759dafc359692bbbc463691045049d93cc29c677328a7ed
      replication-password: 2eb386a492800e37ab8fc7ad1eb3a67a8967f30a21d41d9f
      seal: 6490a165be41f8735358b01628ef21a5968ea4837322bf31
      sentinel-password: 4ec5696173240b99210c9739cc3936d3865d0e31e8e8a602
      serial: '1'
      watcher-password: 45bd40396da84d6d5d3843a71d5351b0ca595829a7a68f86
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:m89phmn27mp5e2b04r2b:
    content:
      address: main.demo.svc.cluster.local:6379
      password: 3bf2813491105f875917dd1b507ac2d705df87e2a476c741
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
    masterauth 2eb386a492800e37ab8fc7ad1eb3a67a8967f30a21d41d9f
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
    user default on #d31755003692bf570ab1e30bd1c09908d64845caafa5e5aad2687f42c2c7dc7f ~* &* +@all
    user operator on #564d27bbfdc75c026f7b14bbf326cfa8a6a361904968a3514408f68293ce1f33 ~* &* +@all
    user replication on #a68239e4af84f0baa9f6b7f00a39f642b46bdf54170742ff1d69b4dac2c89cce resetchannels -@all +psync +replconf +ping
    user sentinel on #c3638204aa9638a80b40020f29963268ab6ee765ee8925c45777d2df63a99db8 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #cc60664ac571c897f770b065b38047fcce6d007c01e38a103027dad3ba306920 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: follows main.demo.svc.cluster.local:6379 as a read-only standby'
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    reserve: ''
    sentinel/owner: e370b4cd5bcf9ae4bf12c075a16dd856
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #e67489f5603eef8d30b7c15297482e6f7953d7c98c00f32bf1d94c61d034b04a ~* &* +@all
      user exporter on #cc60664ac571c897f770b065b38047fcce6d007c01e38a103027dad3ba306920 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #564d27bbfdc75c026f7b14bbf326cfa8a6a361904968a3514408f68293ce1f33 ~* &* +@all
      user peers on #33ebf6ea4d5fe4bfe4cda515e8b2c7a35fbcba0b75220fab75cb7b08f16aaa8f resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 77d521d5ba43f088aa0a8f814eac211e1082a75da5cb390b
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 45bd40396da84d6d5d3843a71d5351b0ca595829a7a68f86
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 9599705de917a550c1506a672733b7b30449b14f
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"0927f27f73fb25a85d38709b36037b926cc94586001d55ec2a0eb45da917300e","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"warning":"","runId":"f7170f3bf23acd8ff9cafd15e95dc94dff46cf49","lagBytes":0,"acceptsWrites":false,"isAlone":true,"inSync":1798790015,"failure":"","known":{"history":"80f78eafcf50babca5f768a8ec88abce30b4f56f","offset":0}}'
    term: '1'
