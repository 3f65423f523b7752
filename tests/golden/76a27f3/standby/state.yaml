config:
  replicate-from: secret:j9d469r1jcb3uge3crog
databags:
  redis-peers:1:
    redis-k8s:
      all-options: '{"applications-without-password": "", "applications-without-tls": "", "backup-key": "", "backup-retention": "", "backup-schedule": "", "backup-verify-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "continuous-backup": "false", "cpu": "", "databases": "16", "down-after": "2000", "enable-tls": "false", "expose-external": "false", "expose-replicas": "true", "failover-quorum": "true", "loadbalancer-extra-annotations": "", "loadbalancer-primary-annotations": "", "loadbalancer-replicas-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "memory": "", "metrics-keys": "", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "replicate-from": "secret:j9d469r1jcb3uge3crog", "slowlog-log-slower-than": "10000", "start-empty": "false", "system-users": "", "tcp-keepalive": "300", "timeout": "0", "tls-auth-clients": "false", "tls-client-ca": "", "users": "", "volume-size": ""}'
      charm: 9+49c725bfb78f
      first-units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      follow: '{"confirmed": "", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:j9d469r1jcb3uge3crog", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:9r8qau949e5v1fg706j4:
    content:
      exporter-password: ecc1760c7f1aca1b273cf998a10909f19d8597f5c1e93856
      next: '{}'
      operator-password: ef3c842ee85b142ae592e61ffc48d3dc042c7eaea1776c98
      peers-password: bda5edbe64f691759eba3b60fda7ba6bee3ee91a03f8fd89
      previous: '{}'
      redis-password: 772bc4d8e0e60b4aacf398d63338390d4341b6588100b332
      replication-password: ce0ff8e415cc681770d273d56eb58e45bc25b5af2db4f42b
      seal: 72bed1a2a620e1d951c24acd0e2a002c7b16e1caedbc9405
      sentinel-password: 353725beda43652f1eeab9d2da653b599ad18d4797a0abf0
      serial: '1'
      watcher-password: 04a577df077d1725709c52d758f6dac2cff2de7f8912f82d
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:j9d469r1jcb3uge3crog:
    content:
      address: main.demo.svc.cluster.local:6379
      password: cae347fa271ae27709d44cebc65b908aacf4515aca1f3878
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
    masterauth ce0ff8e415cc681770d273d56eb58e45bc25b5af2db4f42b
    replica-announce-ip redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    replica-announce-port 6379
    replica-serve-stale-data yes
    repl-diskless-sync yes
    repl-diskless-sync-delay 0
    replica-lazy-flush yes
    repl-ping-replica-period 1
    repl-timeout 20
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
    user default on #f82a29b301d33f1fd96044afcb175d253ab706c6cd8541fad1df72cc2b8eaea4 ~* &* +@all
    user operator on #35269461c85bd536e2bc873a0e201062a466b1f983bc20966af472e350768f26 ~* &* +@all
    user replication on #07d23ae535413be05bc4041fa01e68a047cd8fca193e364346f9de18447d6438 resetchannels -@all +psync +replconf +ping
    user sentinel on #211066ae6af82d99852bfe5111b6fc7a8cfc8dd5eb867be6ce3de44fffb75d42 resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #ab435005159c21fc9e3471c42ad6edaee2a3ab9c9d025899a112bca1c1a7c0e7 resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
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
    sentinel/owner: 77761b5bc7533bc05a46fd43534766b0
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #371211524dec6e9fb2b8e354b4c85ffaa0b95f3eae9195f9c3a31507acfefdd3 ~* &* +@all
      user exporter on #ab435005159c21fc9e3471c42ad6edaee2a3ab9c9d025899a112bca1c1a7c0e7 resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #35269461c85bd536e2bc873a0e201062a466b1f983bc20966af472e350768f26 ~* &* +@all
      user peers on #3968f66fa2f298d1a6b152cab89b7531bc145ae7e5b025cebfb28492c62051f9 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass bda5edbe64f691759eba3b60fda7ba6bee3ee91a03f8fd89
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s 04a577df077d1725709c52d758f6dac2cff2de7f8912f82d
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid 24aab10598ee0edb7c313b644aab91ecefbf1746
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"467e32d818ead35006f5acd9ac32f2d729ffe125e3cdbb5ef58e6b65c9e2fc49","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"warning":"","runId":"5706ae0ceea8bb5035f45c27a507c8ccf65db13e","lagBytes":0,"acceptsWrites":false,"isAlone":true,"inSync":1799543696,"failure":"","known":{"history":"3e5076bfd71ed2a64bfb2af52fcbef0176aa62e5","offset":0}}'
    term: '1'
