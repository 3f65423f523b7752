options:
  down-after:
    type: int
    default: 2000
    description: |
      After how many milliseconds without an answer a Sentinel considers the primary down, from 1000
      to 60000. A failover ends about a second later. Raise it if slow commands or a busy machine
      keep Redis from answering for longer, since that looks like a failure.
  maxmemory:
    type: string
    default: 60%
    description: |
      How much memory the data may use on each unit: a percentage of the memory limit of the
      container, from 1% to 90%; a size such as 512M or 2G; or 0 for no limit. Redis needs the rest
      for replication and for rewriting its append-only file. A percentage has no effect if the
      container has no memory limit.
  maxmemory-policy:
    type: string
    default: noeviction
    description: |
      What Redis does when the data reaches maxmemory. noeviction refuses writes; allkeys-lru,
      allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random and volatile-ttl evict
      keys.
  persistence:
    type: string
    default: fast
    description: |
      When Redis writes data to the volume. fast: before it acknowledges a write, and to the disk
      within a second. durable: to the disk before it acknowledges a write. none, for a cache: never;
      a replica takes over when the primary fails, but all data is lost when all units stop.
  databases:
    type: int
    default: 16
    description: |
      The number of databases for SELECT, from 1 to 10000. It can be raised, which restarts Redis on
      one unit after the other, but not lowered.
  maxclients:
    type: int
    default: 10000
    description: |
      How many client connections each Redis accepts, from 100 to 1000000. It closes new ones above
      that.
  notify-keyspace-events:
    type: string
    default: ""
    description: |
      Which key events Redis publishes: K (by key), E (by event) or both, followed by event classes,
      such as KEA for all events or Ex for expired keys. Empty for none.
  client-output-buffer-limit-pubsub:
    type: string
    default: 32M 8M 60
    description: |
      When Redis disconnects a subscriber that reads too slowly: a hard limit, a soft limit, and for
      how many seconds the soft limit may be exceeded. 0 for no limit.
  timeout:
    type: int
    default: 0
    description: After how many seconds Redis closes an idle client connection. 0 for never.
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
      Which modules of the image Redis loads: all, none, or names separated by commas, such as
      "json, search, timeseries, bloom". Empty: a new deployment loads all, and later nothing changes.
      A change restarts Redis on one unit after the other. A module that has data cannot be turned off.
  redis-conf:
    type: string
    default: ""
    description: |
      Further settings, as lines of redis.conf, such as "io-threads 4"; at most 256 KiB and 300
      settings. The server checks them first. They apply at once where Redis can change them, else it
      restarts on one unit after the other. A removed line returns to the default. Settings that have
      their own option, that the charm manages, or that would lose acknowledged writes, are refused.
  backup-key:
    type: secret
    description: |
      A secret with a key of age-keygen, by which backups are encrypted. With several keys the first one
      encrypts, and each decrypts. Grant the secret to the application. Without the key nobody can
      restore these backups, so keep a copy. Unset, backups are not encrypted.
  backup-retention:
    type: string
    default: ""
    description: |
      Which backups of backup-schedule to keep: how many, such as "7"; for how long, such as "30d" or
      "4 weeks"; or both, such as "7, 30d", which deletes what is beyond either. The newest always
      stays, and so do those that you make yourself. With continuous-backup, an age is also the recovery
      window: the writes and base backups needed to restore that far back are kept. Empty to keep all.
  backup-schedule:
    type: string
    default: ""
    description: |
      When to store a backup, in the five fields of cron and in UTC, such as "0 2 * * *" for each night
      at two; or @hourly, @daily, @weekly, @monthly or @yearly. It begins within a minute; a missed one is
      made up for. Needs a related object store. Empty for no schedule.
  continuous-backup:
    type: boolean
    default: false
    description: |
      Store every write within seconds, so that the action restore can go back to any point in time.
      Needs a related object store. A first full backup starts by itself. Set backup-schedule and
      backup-retention too: a restore plays all writes since the last full backup, and without a
      retention the store keeps them all.
  start-empty:
    type: boolean
    default: false
    description: |
      For a cache: start with an empty database when every unit has lost its volume. Otherwise the
      application is blocked until you run the action start-empty. The charm never does this while a
      unit has data or does not answer.
  pause-after-unit-refresh:
    type: string
    default: none
    description: |
      When a refresh waits for the action resume-refresh. first: after the first unit. all: after
      each unit. none: never. first and all need "juju trust". With trust and any value, the next
      pod is replaced only when the refreshed units have the data.
  system-users:
    type: secret
    description: |
      A secret with passwords that you choose, one for each user: default (the administrator of
      Redis), sentinel-default (that of Sentinel), operator, replication, sentinel, peers or exporter.
      A password has 12 to 512 ASCII characters without spaces, quotes and backslashes. Grant the
      secret to the application. Users that are not in it keep their passwords. The charm combines
      those of operator, replication, sentinel and peers with a key of the application, so that
      applications with the same secret cannot log in to each other.
  users:
    type: secret
    description: |
      A secret with users of your own, one on each line as in an ACL file of Redis, such as
      "user reports on >PASSWORD ~shop:* +@read". Up to 100 users and 64 KiB. Grant the secret to the
      application. No rule reaches the charm's users and settings, or publishes on its channels. While a
      line is wrong, all users stay as they are. Unset, they are removed.
  replicate-from:
    type: secret
    description: |
      A secret that names another Redis, of which this application is to keep a read-only copy: the key
      url, such as rediss://user:password@host:6379, or the keys address or sentinels and primary-name,
      with username, password and tls-ca. Grant the secret to the application. An empty application
      begins by itself; one with data waits for the action follow. Only the action promote-to-primary
      makes it accept writes again.
  primary-name:
    type: string
    default: ""
    description: |
      The name under which Sentinel clients ask for the primary: letters, digits and "_.-". By default
      the name of the application. Clients of charmed Valkey ask for "primary". Set it when you deploy;
      it cannot change later.
  expose-external:
    type: string
    default: "false"
    description: |
      Access from outside the cluster: false, nodeport or loadbalancer. One Kubernetes Service of that
      type leads to port 6379 of the primary, and one to the replicas; the action status shows their
      addresses. Needs juju trust, or Services that you create. Refused while Redis admits clients
      without a password. It waits until all options are valid, and TLS and users are in effect.
  expose-replicas:
    type: boolean
    default: true
    description: |
      Whether expose-external also exposes the replicas. false exposes the primary alone.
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
      Annotations for the load balancer of the primary alone, such as a DNS name or a fixed address.
      They have the format of loadbalancer-extra-annotations, and override those with the same key.
  loadbalancer-replicas-annotations:
    type: string
    default: ""
    description: |
      Annotations for the load balancer of the replicas alone, such as a DNS name or a fixed address.
      They have the format of loadbalancer-extra-annotations, and override those with the same key.
  enable-tls:
    type: boolean
    default: false
    description: |
      Use TLS, and only TLS, for Redis, Sentinel, the exporter and all connections between units. The
      certificates come from the relation certificates or, without it, from the resources cert-file,
      key-file and ca-cert-file. Turning it on or off does not restart Redis.
  # charmlint: ignore[SECURITY-001] Its value is a list of applications, not a password.
  applications-without-password:
    type: string
    default: ""
    description: |
      Applications, separated by commas, that may use Redis by the relation redis without a password,
      because their charms have an old redis library. While one of them is related, everybody who
      reaches port 6379 can read and write all data. Empty: none, except those that were related when
      the previous charm was refreshed. "none": not those either.
  certificate-extra-sans:
    type: string
    default: ""
    description: |
      Additional names and IP addresses, separated by commas, for the certificates from the relation
      certificates, such as those by which clients outside the cluster reach the units.
