config:
  system-users: secret:secret00000000000001
databags:
  redis-peers:0:
    redis-k8s:
      credentials-serial: '4'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0:
      credentials-serial: '4'
resources: {}
secrets:
  secret:secret00000000000001:
    content:
      default: chosen-for-default
      operator: chosen-for-operator
      replication: chosen-for-replication
    owner: the user
  secret:secret00000000000002:
    content:
      exporter-password: the-exporter-password
      next: '{}'
      operator-password: chosen-for-operator
      peers-password: the-peers-password
      previous: '{}'
      redis-password: chosen-for-default
      replication-password: chosen-for-replication
      seal: the-seal
      sentinel-password: the-sentinel-password
      serial: '4'
      watcher-password: the-watcher-password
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
    masterauth chosen-for-replication
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    repl-ping-replica-period 1
    repl-timeout 10
    min-replicas-to-write 0
    min-replicas-max-lag 2
    appendonly yes
    appendfsync no
    aof-use-rdb-preamble yes
    latency-monitor-threshold 500
    save ""
  users.acl: |-
    user default on #2974d0765160f629c21591d7e97f3e26984fe6170b4005761ad8882bb2bb0f77 ~* &* +@all
    user operator on #02cefc532a0e0572e43823bf18f408ea6b55f5953821ded63ddddb40f941fdd7 ~* &* +@all
    user replication on #3c97a1d4dbddd6f70c34b18d3405d805c14252cc584bd5924df6480ec3df0ef0 resetchannels -@all +psync +replconf +ping
    user sentinel on #c0820b137be5444aec8a7f3f470e15431a58445e2be67cea9aa1e84ba4ef528e resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #a3d4908062cfe81a79d11950464d5df640dbe88e4f88548a02f0063f0c2438c3 resetchannels -@all +ping +info +client|setname +config|get +latency|latest +latency|histogram +slowlog|get +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: '
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    sentinel/owner: '00000000000000000000000000000001'
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      user default on sanitize-payload #cf8ef175882631bbc30d961ffbbdd9c810cc571892e9513a7d696b9553a79bcf ~* &* +@all
      user operator on #02cefc532a0e0572e43823bf18f408ea6b55f5953821ded63ddddb40f941fdd7 ~* &* +@all
      user peers on #bba8a46a3469039ae1b0ddca5d3d7c7088ac3fa387f8ed7e71cd04cb262a5395 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass the-peers-password
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1
      sentinel down-after-milliseconds redis-k8s 1200
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s the-watcher-password
      sentinel client-reconfig-script redis-k8s /etc/redis-k8s/on-switch
      sentinel notification-script redis-k8s /etc/redis-k8s/on-event
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 0000000000000000000000000000000000000001
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
