config:
  replicate-from: secret:ior4b3km14n8k2sunnir
databags:
  redis-peers:1:
    redis-k8s:
      charm: ffe680c466c8
      follow: '{"confirmed": "68a059d3550efb25e6f99c90678d299423934c68", "held_s": 0.0, "is_ready": true, "replaces_data": false, "saves": false, "secret": "secret:ior4b3km14n8k2sunnir", "term": 1}'
      initialised: 'true'
      leader-host: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
      one-name: redis-k8s.demo.svc.cluster.local
      options: '{"applications-without-password": "", "backup-retention": "", "backup-schedule": "", "certificate-extra-sans": "", "client-output-buffer-limit-pubsub": "33554432 8388608 60", "databases": "16", "down-after": "2000", "expose-external": "false", "loadbalancer-extra-annotations": "", "maxclients": "10000", "maxmemory": "60%", "maxmemory-policy": "noeviction", "notify-keyspace-events": "", "pause-after-unit-refresh": "none", "persistence": "fast", "primary-name": "", "slowlog-log-slower-than": "10000", "tcp-keepalive": "300", "timeout": "0"}'
      term: '1'
      units: redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local
    redis-k8s/0: {}
resources: {}
secrets:
  secret:ias4cl4r5kbr93t7deio:
    content:
      exporter-password: a512e607d83eb19296be4b21422d82bd54420bacb6a73999
      next: '{}'
      operator-password: 9a4455eb411acd46515c4abc1df2bd002fc68e0449e089d7
      peers-password: 03a9acbc1ad4762e642912b5c6b12883bad9b509c12da437
      previous: '{}'
      redis-password: aefcd858f84dbe882238ce9646ddcd7e7c34adf2be437d3a
      replication-password: 37cbf1c73a5aa1c636facde70b9373f8cf48f47685611738
      seal: 71fbb3a42504fc9b0e738aaade19371faab2f000574598b6
      sentinel-password: a0142804b0d9ed898e57fe6015c285f0fbd88bdeb007ffe3
      serial: '1'
      watcher-password: d4e2080d3fc667aac85a8cf9ec35758a71a6e94bfc6a85bc
    grants: {}
    label: credentials
    owner: redis-k8s
  secret:ior4b3km14n8k2sunnir:
    content:
      address: main.demo.svc.cluster.local:6379
      password: bd65054c0ca4461674af1d0425e6b7e397fc5300a56fb1af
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
    masterauth 37cbf1c73a5aa1c636facde70b9373f8cf48f47685611738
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
    user default on #95b78ed0f9111662ee2b7d710ef15f91ff432fa046e13a1c7058051d58cd54f9 ~* &* +@all
    user operator on #ad65f1a76a41594ffe5265f7f48e3839dc0513f08ba8ad5b9f701645386986bf ~* &* +@all
    user replication on #c5d1547e0c91c08a493481f69525f167fde30bca9b7eebacd1a6ab82bae670ee resetchannels -@all +psync +replconf +ping
    user sentinel on #c08bc2536dc59f5e4dec5e87419d3ebb7aa6dab568283cfcee5536ddade27e9d resetchannels &__sentinel__:hello -@all +multi +exec +slaveof +replicaof +failover +ping +subscribe +config|rewrite +publish +info +client|setname +client|kill +script|kill
    user exporter on #b39523b2e79258dab79a2382d5e42041dc159559897a08c22ccc31ad41d643bd resetchannels -@all +ping +info +client|setname +latency|latest +latency|histogram +slowlog|len +cluster|info +command|count +dbsize
statuses:
  redis-k8s: 'active: follows main.demo.svc.cluster.local:6379, read-only'
  redis-k8s/0: 'active: '
volumes:
  redis-k8s/0:
    appendonlydir/appendonly.aof.N.base.rdb: ''
    appendonlydir/appendonly.aof.N.incr.aof: ''
    appendonlydir/appendonly.aof.manifest: ''
    dump.rdb: ''
    sentinel/owner: 3fb0269407cc577356b236ae0027f08c
    sentinel/sentinel.conf: |-
      port 26379
      protected-mode no
      dir "/var/lib/redis/sentinel"
      daemonize no
      maxclients 11000
      user default on sanitize-payload #256d817a915a7f0e7146ec684d78f1bb0e9d8350ecb1582231f64572955d99fe ~* &* +@all
      user exporter on #b39523b2e79258dab79a2382d5e42041dc159559897a08c22ccc31ad41d643bd resetchannels -@all +client|setname +info +ping +sentinel|ckquorum +sentinel|masters +sentinel|replicas +sentinel|sentinels +sentinel|slaves
      user operator on #ad65f1a76a41594ffe5265f7f48e3839dc0513f08ba8ad5b9f701645386986bf ~* &* +@all
      user peers on #ea2cd29edadd851a8984c0a4e4bb4f45a423f928a8b1b83f141ea7853979a855 resetchannels &__sentinel__:hello -@all +@fast +client|setname +sentinel|is-master-down-by-addr -hello -role
      sentinel sentinel-user peers
      sentinel sentinel-pass 03a9acbc1ad4762e642912b5c6b12883bad9b509c12da437
      sentinel resolve-hostnames yes
      sentinel announce-hostnames yes
      sentinel announce-ip "redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local"
      sentinel announce-port 26379
      sentinel monitor redis-k8s redis-k8s-0.redis-k8s-endpoints.demo.svc.cluster.local 6379 1001
      sentinel down-after-milliseconds redis-k8s 2000
      sentinel failover-timeout redis-k8s 4000
      sentinel parallel-syncs redis-k8s 9
      sentinel auth-user redis-k8s sentinel
      sentinel auth-pass redis-k8s d4e2080d3fc667aac85a8cf9ec35758a71a6e94bfc6a85bc
      sentinel client-reconfig-script redis-k8s /opt/redis-k8s/pod-agent
      sentinel notification-script redis-k8s /opt/redis-k8s/pod-agent
      latency-tracking-info-percentiles 50 99 99.9
      sentinel myid e50ff5d17f044628300d835a33e579ae2664193e
      sentinel config-epoch redis-k8s 0
      sentinel leader-epoch redis-k8s 0
      sentinel current-epoch 0
    source.json: '{"id":"edd1b270567991abdf948f1d278353441bdfb33d65da1f49014ecf803a996dac","term":1,"link":"up","problem":"","mayPass":false,"isEmptied":false,"runId":"68a059d3550efb25e6f99c90678d299423934c68","lagBytes":0,"inSync":1798378879,"known":{"history":"ea96736302c3aa53bd247e226570d79b04bb697c","runId":"68a059d3550efb25e6f99c90678d299423934c68","isEmptied":false}}'
    term: '1'
