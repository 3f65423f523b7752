options:
  down-after:
    type: int
    default: 2000
    description: |
      Milliseconds without a reply after which a Sentinel considers a dead or unreachable primary
      down (down-after-milliseconds), from 1000 to 60000. A failover completes about a second later.
      Raise it on an unreliable network. A primary that is only busy, as with a slow command, keeps
      its role for 15 s, or for this time if that is longer.
  failover-quorum:
    type: boolean
    default: true
    description: |
      Wait rather than lose writes in a failover. With three units or more, a new primary accepts
      writes only once a majority shows that it has every write that a majority had (WAIT 1 with
      three units, WAIT 2 with five). With any number, a replica that was not in sync is not promoted
      while the primary's volume may return. The status names the unit that it waits for, and the
      force-failover action proceeds without it. With false, Sentinel promotes the best replica that
      it reaches, and after a minute the charm promotes any. No effect with persistence=none.
  memory:
    type: string
    default: ""
    description: |
      The memory that Kubernetes reserves for each unit's Redis, and its limit, such as 8G. A change
      replaces the pods one at a time. A maxmemory in percent follows the limit. A cache first evicts
      keys to fit a lower size. A size that other data does not fit, or that no node has free, is
      refused. Needs juju trust, and cannot be combined with the mem constraint. If empty, the charm
      sets no limit.
  cpu:
    type: string
    default: ""
    description: |
      The CPU that Kubernetes reserves for each unit's Redis, from 10m to 256, such as 1, 0.5 or
      500m. Without it, a busy neighbour on the node can delay every client. It is a request, not a
      limit, so Redis may use more. Sentinel gets up to 100m besides. A change replaces the pods one
      at a time, together with a change of memory. A request that no node has free is refused. Needs
      juju trust, and cannot be combined with the cpu-power constraint. If empty, the charm requests
      no CPU.
  volume-size:
    type: string
    default: ""
    description: |
      The size to which the charm grows each unit's volume, such as 20G, even if it is full. The status
      says if it is too small for maxmemory. A volume never shrinks. Needs juju trust, and a storage
      class that allows expansion. If empty, the volumes keep their size.
  maxmemory:
    type: string
    default: 60%
    description: |
      How much memory the data may use on each unit: a percentage of the memory limit of the
      container, from 1% to 90%; a size from 4M, such as 2G; or 0 for no limit. Redis needs the rest
      for replication and for rewriting its append-only file, and gets a lower maxmemory while the
      container is nearly full. A percentage has no effect if the container has no memory limit.
  maxmemory-policy:
    type: string
    default: noeviction
    description: |
      The eviction policy, applied when the data reaches maxmemory. noeviction rejects writes;
      allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random and
      volatile-ttl evict keys.
  persistence:
    type: string
    default: fast
    description: |
      How Redis persists data. fast: append-only file, written before a write is acknowledged and
      fsynced every second. durable: append-only file, fsynced before a write is acknowledged. none,
      for a cache: no persistence; a replica takes over when the primary fails, but all data is lost
      when all units stop. With fast, WAITAOF takes up to two seconds: give it a timeout of 3000 ms.
  databases:
    type: int
    default: 16
    description: |
      The number of databases for SELECT, from 1 to 10000. Raising it causes a rolling restart of
      Redis. It cannot be lowered.
  maxclients:
    type: int
    default: 10000
    description: |
      The maximum number of client connections to each Redis, from 100 to 1000000. Beyond it, the
      newest connections are closed or rejected.
  notify-keyspace-events:
    type: string
    default: ""
    description: |
      Which keyspace notifications Redis publishes: K (keyspace), E (keyevent) or both, followed by
      event classes, such as KEA for all events or Ex for expired keys. Empty disables them.
  client-output-buffer-limit-pubsub:
    type: string
    default: 32M 8M 60
    description: |
      When Redis disconnects a subscriber that reads too slowly: a hard limit, a soft limit, and for
      how many seconds the soft limit may be exceeded. 0 for no limit.
  timeout:
    type: int
    default: 0
    description: |
      Seconds after which Redis closes an idle client connection. 0 disables the timeout.
  tcp-keepalive:
    type: int
    default: 300
    description: |
      The interval, in seconds, of TCP keepalive probes on client connections. 0 turns them off.
  slowlog-log-slower-than:
    type: int
    default: 10000
    description: |
      SLOWLOG records commands that take longer than this number of microseconds. 0 records all
      commands, -1 none.
  modules:
    type: string
    default: ""
    description: |
      Which of the image's modules Redis loads: all, none, or a comma-separated list such as "json,
      search, timeseries, bloom". If empty, a new deployment loads all, and an existing one keeps its
      modules. A change causes a rolling restart of Redis. A module that has data cannot be unloaded.
  redis-conf:
    type: string
    default: ""
    description: |
      Additional settings in redis.conf format, such as "slowlog-max-len 1000"; at most 256 KiB and 300
      settings. The server validates them first. They apply at runtime where Redis allows it, and
      otherwise with a rolling restart. Removing a line restores the default. Settings that have their
      own option, that the charm manages, or that would lose acknowledged writes are rejected,
      unless the line repeats the value in use.
      From version 8 of Redis and Valkey on, io-threads can let a crash lose the last acknowledged
      writes. It is rejected where that would defeat persistence=durable; otherwise the status warns.
  metrics-keys:
    type: string
    default: ""
    description: |
      Keys whose sizes the exporter reports as redis_key_size, such as job queues: up to 100 exact
      names, separated by commas or spaces. Put dbN= before a key that is not in database 0, as in
      "celery, db1=queue:default". Patterns are rejected, and no value is exported. Write a space,
      a control character or one of ,;*?[]% in a name as in a URL, such as %20.
  backup-key:
    type: secret
    description: |
      A secret with an age identity (from age-keygen) that encrypts backups. With several identities,
      the first encrypts and any of them can decrypt. Grant the secret to the application. Encrypted
      backups cannot be restored without the key, so keep a copy. If unset, backups are not encrypted.
  backup-retention:
    type: string
    default: ""
    description: |
      Retention policy for scheduled backups and automatic base backups: a count, such as "7"; an age,
      such as "30d" or "4 weeks"; or both, such as "7, 30d", which deletes backups that exceed either.
      The newest backup and manual backups are always kept. With continuous-backup, an age is also the
      recovery window: the writes and base backups needed to restore that far back are kept. Empty
      keeps everything.
  backup-schedule:
    type: string
    default: ""
    description: |
      The backup schedule: a five-field cron expression in UTC, such as "0 2 * * *" for 02:00 every
      day; or hourly, daily, weekly, monthly or yearly. A backup starts within a minute of its
      time, and a missed one runs late. Needs a related object store. Empty disables scheduled
      backups.
  backup-verify-schedule:
    type: string
    default: ""
    description: |
      The schedule of restore tests, in the syntax of backup-schedule. A test is a dry run of a restore:
      of the latest point in time with continuous-backup, otherwise of the newest backup. It changes no
      data. The actions status and list-backups show the result. Empty disables the tests.
  continuous-backup:
    type: boolean
    default: false
    description: |
      Archive every write within seconds, for point-in-time recovery with the restore action. Needs a
      related object store. The first base backup starts automatically. Also set backup-schedule and
      backup-retention: a restore replays all writes since the last base backup, and without a
      retention policy they never expire.
  start-empty:
    type: boolean
    default: false
    description: |
      Start empty when every unit has lost its volume, as persistence=none always does. Otherwise the
      application waits for the start-empty action. It never starts empty while a unit has data or is
      unreachable.
  pause-after-unit-refresh:
    type: string
    default: none
    description: |
      When a refresh pauses until you run the resume-refresh action. first: after the first unit. all:
      after each unit. none: never. first and all need "juju trust". With trust and any value, the
      next pod is replaced only once the refreshed units can take over.
  system-users:
    type: secret
    description: |
      A secret with your own passwords for the system users, one key per user: default (the Redis
      administrator), sentinel-default (the Sentinel administrator), operator, replication, sentinel,
      peers or exporter. A password has 12 to 512 ASCII characters without spaces, quotes or
      backslashes; for the two administrators 8 are enough, but the status action then warns. Grant
      the secret to the application. Users that are not in it keep their passwords.
      The charm combines the passwords of operator, replication, sentinel and peers with a
      per-application key, so that applications that share the secret cannot authenticate to each
      other.
  users:
    type: secret
    description: |
      A secret with custom ACL users, one per line as in a Redis ACL file, such as "user reports on
      >PASSWORD ~shop:* +@read". Up to 100 users and 64 KiB. Grant the secret to the application. No
      rule can grant access to the charm's users and settings, or allow publishing on its channels.
      A password has at least 8 characters, and the status action warns below 12.
      While any line is invalid, all users stay unchanged. Unsetting the option removes them.
  replicate-from:
    type: secret
    description: |
      Make this application a read-only standby of another Redis, for migration or disaster recovery.
      A secret that describes the source: the key url, such as rediss://user:password@host:6379, or
      the keys address or sentinels and primary-name, with username, password and tls-ca. Grant the
      secret to the application. An empty application starts replicating automatically; one with data
      waits for the follow action. Only the promote-to-primary action makes it writable again.
  primary-name:
    type: string
    default: ""
    description: |
      The Sentinel master name, which clients use to discover the primary: letters, digits and "_.-".
      Defaults to the application name. Clients of charmed Valkey use "primary". Set it when you
      deploy; it cannot change later.
  expose-external:
    type: string
    default: "false"
    description: |
      Access from outside the Kubernetes cluster: false, nodeport or loadbalancer. One Service of that
      type routes to port 6379 of the primary, and another to the replicas; the status action shows
      their addresses. Needs juju trust, or Services that you create. Rejected while Redis accepts
      clients without a password. The Services are created only when all options are valid, and after
      TLS and users are applied.
  expose-replicas:
    type: boolean
    default: true
    description: |
      Whether expose-external also exposes the replicas. false exposes only the primary.
  loadbalancer-extra-annotations:
    type: string
    default: ""
    description: |
      Annotations for both Services of expose-external=loadbalancer, up to 8000 characters: a list such
      as networking.gke.io/load-balancer-type=Internal,example.com/team=shop or, for values with commas
      or spaces, a JSON object. While the value is invalid, no Service is created or changed.
  loadbalancer-primary-annotations:
    type: string
    default: ""
    description: |
      Annotations for the primary's load balancer only, such as a DNS name or a static address. They
      have the format of loadbalancer-extra-annotations, and override those with the same key.
  loadbalancer-replicas-annotations:
    type: string
    default: ""
    description: |
      Annotations for the replicas' load balancer only, such as a DNS name or a static address. They
      have the format of loadbalancer-extra-annotations, and override those with the same key.
  enable-tls:
    type: boolean
    default: false
    description: |
      Require TLS for Redis, Sentinel, the exporter and all connections between units. The
      certificates come from the certificates relation or, without it, from the resources cert-file,
      key-file and ca-cert-file. Turning it on or off does not restart Redis.
  tls-auth-clients:
    type: boolean
    default: false
    description: |
      Require a client certificate (mutual TLS) for Redis and Sentinel, in addition to the password.
      It must be signed by the CA of the units' certificates, or by one in tls-client-ca. Needs
      enable-tls. Turning it on closes existing client connections; Redis does not restart. The
      metrics port needs no client certificate.
  tls-client-ca:
    type: secret
    description: |
      Additional CAs that tls-auth-clients accepts: a secret whose key tls-ca has their certificates
      in PEM format, each up to its root. Grant the secret to the application.
  # charmlint: ignore[SECURITY-001] Its value is a list of applications, not a password.
  applications-without-password:
    type: string
    default: ""
    description: |
      Comma-separated applications that may connect through the redis relation without a password,
      because their charms use an old redis library. While one of them is related, anyone who can
      reach port 6379 can read and write all data. Empty allows only those that were related during
      the refresh from the previous charm; "none" allows none.
  applications-without-tls:
    type: string
    default: ""
    description: |
      Comma-separated applications whose charms cannot use TLS. While enable-tls is on and one of them
      is related, Redis also listens without TLS on port 6384, and they get that port. Every user that
      can log in can use it. Cannot be combined with tls-auth-clients.
  certificate-extra-sans:
    type: string
    default: ""
    description: |
      Additional subject alternative names (DNS names and IP addresses, comma-separated) for the
      certificates from the certificates relation, such as those that external clients connect to.
