config:
  replicate-from: secret:m06kq9iak0mamij6o9p6
databags:
  redis-peers:1:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "secret:m06kq9iak0mamij6o9p6", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 8+1d0ec8545ffa
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      follow: '{"confirmed": "", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:m06kq9iak0mamij6o9p6", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "applications-without-tls": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "cpu": "", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0", "volume-size": ""}'
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:9sstfg4jqo70c6a3g40k:
    content:
      exporter-password: 28e7a35281bec635547607642685f3528c5d8d82f17f98a2
      next: '{}'
      operator-password: 204ce8a7b29b8a454d008f857c6a52e9837761e334ca556c
      peers-password: 757f60d00033344541090e220002c8fc7e58666026dae898
      previous: '{}'
      redis-password: 6cf28576454655e0011904e48de345b2f29ab2e0a60c2ae9
      replication-password: 4c444c824bcab8fad8fedc6b56620d62d1e2a819489fdc42
      seal: dac3340fc4ae1e49695e75e01eaba00a651f1c55c0861699
      sentinel-password: dfcc033e89f5a93023d242d437525007d77219236e64374d
      serial: '1'
      watcher-password: c2a8dce7ae55956069ac85f2cd6f80b86cf771ea21ba80ab
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:m06kq9iak0mamij6o9p6:
    content:
      address: main.demo.svc.cluster.local:6379
      password: 8f042d2ff21804f8b4e4b2bd4b054c7f8c8505afd642c838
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
    masterauth 4c444c824bcab8fad8fedc6b56620d62d1e2a819489fdc42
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
    user default on #548fbb42f569f2fbc3fb049c803c6a217e2e482fc31b200087c81f99d5d9edcb ~* &* +@all
    user operator on #3582fbea46f6b1faa3208948a1b2d874c6cecd67f557caf8cc3b98e6172a6c66 ~* &* +@all
    user replication on #452085b635d6f5bde205fcbb957e6e113e9786ba303447c6102419b8b19fe3a3 resetchannels -@all +psync +replconf +ping
    user sentinel on #a1b9d87e227be1dd8567ea780d4df57c8b9bb26af265ddc83c990fce8831f39f resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #c65f299b72c5ca1d2d6687f6826794b71d9c6a174c99734a1ff5bf8e7f787dd6 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: follows main.demo.svc.cluster.local:6379 as a read-only standby'
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    full-sync: ''
    reserve: ''
    sentinel/owner: 3ec9d8a5524f63cf2d2d2956f502212b
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #dd6d6f3012709f58e0f3deca2ef1f37c11569ba37a4846de256ac1f735847ad4 ~* &* +@all
      user exporter on #c65f299b72c5ca1d2d6687f6826794b71d9c6a174c99734a1ff5bf8e7f787dd6 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #3582fbea46f6b1faa3208948a1b2d874c6cecd67f557caf8cc3b98e6172a6c66 ~* &* +@all
      user peers on #381ff75fec4511612fe0110749a678412f0b277388ab0e0bb24df3e00f3edd32 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 757f60d00033344541090e220002c8fc7e58666026dae898
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s c2a8dce7ae55956069ac85f2cd6f80b86cf771ea21ba80ab
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 723296ec9f0cc98ce653321a2034c61c464ad3bf
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"bd1a91a0dbb31fd84e62bfd281ccacf938deb027c3b3da21e50bdba7b8278ae3","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"warning":"","runId":"c216a425161f76f554266cbd9a4d913e027ad878","lagBytes":0,"acceptsWrites":false,"isAlone":true,"inSync":1799164423,"failure":"","known":{"history":"5ff4102ff77e1f1d1f0c56f27306740629673c49","offset":0}}'
    term: '1'
