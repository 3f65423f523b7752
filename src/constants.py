# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Shared names, ports, paths and time budgets."""

PEER_RELATION = "redis-peers"

# Keys of the peer application databag. A missing key reads as an empty string.
PRIMARY_KEY = "leader-host"
"""The host of the primary."""
PRIMARY_NAME_KEY = "primary-name"
"""The master name in Sentinel. Defaults to the application name."""
DATABASES_KEY = "databases"
"""The number of databases of each Redis. Defaults to DATABASES."""
SETUP_KEY = "setup"
"""The modules and extra settings of each Redis (``Setup``)."""
ALL_OPTIONS_KEY = "all-options"
"""A copy of OPTIONS_KEY that survives a rollback. The leader of an older charm revision removes
the options that it does not know from OPTIONS_KEY."""
OPTIONS_KEY = "options"
"""The last accepted value of each option, as JSON."""
UNITS_KEY = "units"
"""The hosts of the planned units."""
INITIALISED_KEY = "initialised"
"""``true`` once the application has had a primary, and so may have data."""
STARTED_EMPTY_KEY = "started-empty"
"""When the action ``start-empty`` last ran, in milliseconds since 1970."""
SERVICE_HOST_KEY = "one-name"
"""The hostname of the primary Service; empty if the Service is unusable."""
EXPOSURE_KEY = "exposure"
"""The state of external access (``ExposureRecord``). In a unit databag, the key means that the
unit may create external Services."""
TERM_KEY = "term"
"""The standby term: a counter of the application's switches between writable and read-only
(docs/contribute/design/standby-protocol.md). Defaults to 0."""
QUORUM_KEY = "failover-quorum"
"""Whether ``failover-quorum`` is in effect (``Activation``)."""
ORDER_KEY = "follow"
"""The leader's latest order to replicate from a source (``Order``)."""
REDIS_RESTART_KEY = "restart"
"""The host that holds the restart lock to restart Redis."""
SENTINEL_RESTART_KEY = "tls-turn"
"""The host that holds the restart lock to restart Sentinel, or ``delayed-until:UNIX_TIME`` while
the next Sentinel waits for it."""
CLIENT_AUTH_KEY = "tls-auth-clients"
"""Whether client certificates are required, and their CAs (``ClientPolicy``)."""
OPEN_KEY = "open-relations"
"""IDs of the relations for which Redis keeps allowing access without a password."""
CLOSED_KEY = "enable-password"
"""Legacy key: revision 41 sets it to ``false`` on its first ``redis`` relation."""
PLAIN_PASSWORD_KEYS = ("redis-password", "sentinel-password")
"""Legacy keys under which revision 41 stored its passwords in plain text."""

# Keys used in both the application databag and the unit databags.
SERIAL_KEY = "credentials-serial"
"""The version number of the credentials secret. The application databag has the latest one, and a
unit databag has the one that the unit has applied."""
FAILOVER_KEY = "last-failover"
"""The latest failover, in the format of the FAILOVER file. A unit databag has the latest one led
by that unit's Sentinel."""
RESTORE_TEST_KEY = "last-restore-test"
"""The latest ``RestoreTest`` of the application."""
RESTORE_TESTS_SINCE_KEY = "restore-tests-since"
"""When ``backup-verify-schedule`` was turned on, in seconds since 1970."""
BACKUP_KEY = "last-backup"
"""The last successful and last failed backup (``BackupRecord``), overall or per unit."""
CHARM_KEY = "charm"
"""The digest of the charm's code. A unit publishes its own digest only if it differs from the one
in the application databag."""

# Keys of the unit databags.
TLS_KEY = "tls"
"""The unit's progress in a TLS rollout (``TlsRecord``)."""
DATA_TIME_KEY = "data-time"
"""Unix time of the last write to the unit's data files, read before Redis started."""
START_FAILURE_KEY = "start-failure"
"""Why Redis or Sentinel cannot start on the unit. Volume problems are not reported here."""
RESTORING_KEY = "restoring"
"""``true`` while Redis verifies and loads a backup that this unit has downloaded."""
EMPTY_KEY = "empty"
"""``true`` if the unit's Redis is not serving and its volume has no data."""
LEGACY_DATA_KEY = "found"
"""The data that revision 41 left on the unit's volume (``LegacyData``)."""

CERTIFICATES_RELATION = "certificates"
CLIENT_RELATION = "redis"
VALKEY_RELATION = "valkey-client"
METRICS_RELATION = "metrics-endpoint"
LOGS_RELATION = "logging"
DASHBOARDS_RELATION = "grafana-dashboard"
TRACES_RELATION = "charm-tracing"
TRACES_TRUST_RELATION = "receive-ca-cert"
CHARM = "redis-k8s"
STORAGE = "database"
REDIS = "redis"
SENTINEL = "sentinel"
"""Names of the containers and of the main service in each."""
EXPORTER_SERVICE = "redis_exporter"
MEMORY_MARK = "MEMORY_LIMIT"
"""Environment variable of WAKE_SERVICE with the container's memory limit in bytes, if any."""
NAMES_SERVICE = "names"
"""Pebble service that syncs the peers' addresses into /etc/hosts."""
SERVICE_KEEPER = "primary-service"
"""Pebble service that maintains the pod labels that the primary Service selects."""
DATA_CHECK = "data"
"""Pebble readiness check that passes once Redis has its data."""
WAKE_SERVICE = "wake"
"""Pebble service that triggers hooks by sending notices. It runs as root, because some Juju
versions ignore the notices of other users."""
LINGER_SERVICE = "linger"
"""Keeps Pebble running until the last hook of a stopping pod has ended."""

REDIS_PORT = 6379
SENTINEL_PORT = 26379
NODE_PORTS = {REDIS: REDIS_PORT, SENTINEL: SENTINEL_PORT}
QUORUM_PORT = 6382
"""The port on which pod agents exchange votes for ``failover-quorum``."""
EXPORTER_PORT = 9121

NOTICE_KEY = "charmhub.io/redis-k8s/look-again"
"""One key for all notices, so that a burst becomes one event."""

REPL_TIMEOUT_S = 10
MAX_LAG_SETTING = "min-replicas-max-lag"
PING_SETTING = "repl-ping-replica-period"
PING_S = "1"

SENTINEL_PERIODS_MS = {
    "info-period": "1000",
    "ping-period": "400",
    "min-link-reconnect-period": "1000",
    "slave-reconf-timeout": "100",
    "tilt-period": "5000",
}
"""Sentinel's internal timers, set with ``SENTINEL DEBUG``. A restart resets them to 10 s, 1 s, 15
s, 10 s and 30 s. With the shorter values, Sentinel sees a change within a second and reports the
new primary a second earlier.

While the primary is down, Sentinel asks replicas for INFO once a second, whatever ``info-period``
is. It does not promote a replica whose INFO is older than five times ``ping-period``, here 2 s. So
a failover tolerates a reply that is 1 s late. If it is aborted, the next one starts 8 s later.
"""

START_GUARD = "1000"
"""A ``min-replicas-to-write`` value that blocks all writes. A restarted or partitioned primary
keeps it until a majority of the Sentinels can reach it."""
FAILOVER_GUARD = "1001"
"""``min-replicas-to-write`` that fences the old primary, in case it was only stalled."""

TERM_SETTING = "cluster-link-sendbuf-limit"
"""An otherwise unused Redis Cluster setting, repurposed to store the standby term (the counter of
switches between writable and read-only; see TERM_KEY)."""
HELD_QUORUM = 1000
"""Added to Sentinel's quorum to suspend automatic failover while the application is read-only."""
RELAY_PORT = 6381
"""The pod agent's local relay port, from which a standby's primary replicates."""

START_DOWN_AFTER_MS = 10_000
"""``down-after-milliseconds`` of a freshly started Sentinel. When all pods start at once, an early
failover would find no replica to promote and only delay the primary."""

# Paths in the workload containers.
STORAGE_DIR = "/var/lib/redis"
SENTINEL_DIR = f"{STORAGE_DIR}/sentinel"
SENTINEL_CONF = f"{SENTINEL_DIR}/sentinel.conf"
"""Generated by the pod agent from SENTINEL_BASE and Sentinel's saved state."""
CONFIG_DIR = "/etc/redis-k8s"
LIVE_DIR = f"{CONFIG_DIR}/live"
"""The directory for files written at run time. The Redis user can write to it, so root must not
execute or trust anything in it."""
SENTINEL_BASE = f"{CONFIG_DIR}/sentinel.conf"
REDIS_CONF = f"{CONFIG_DIR}/redis.conf"
"""The Redis configuration. The pod agent copies it to LIVE_DIR, where Redis may rewrite it."""
USERS_ACL = f"{CONFIG_DIR}/users.acl"
CLUSTER_JSON = f"{CONFIG_DIR}/cluster.json"
"""The pod agent's configuration."""
ALARM = f"{CONFIG_DIR}/alarm"
"""Contains the Unix time at which WAKE_SERVICE triggers the next hook."""
STOPPING_MARKER = f"{CONFIG_DIR}/stopping"
"""Marker file that shows that the pod is stopping. LINGER_SERVICE writes it on termination."""
ARCHIVE_PROGRESS = f"{CONFIG_DIR}/archive-progress.json"
"""The last archived time and the gap count of continuous backup. Leader only."""
BACKUP_STATE = f"{STORAGE_DIR}/backup-state"
"""Names the backup in progress, so that a replacement pod can detect an interrupted one."""
RESTORE_STATE = f"{STORAGE_DIR}/restore-state"
"""The ``RestoreStatus`` written by the pod agent. A hook logs the result and removes the file."""
RESTORE_INCOMING = f"{STORAGE_DIR}/restore-incoming"
"""Exists while the pod agent works on a restore."""
PUBLIC_CAS = "/etc/ssl/certs/redis-k8s-public-cas.pem"
"""The bundle of public CAs. Pebble and the pod agent, like all Go programs, trust every file in
its directory."""
AGENT = "/opt/redis-k8s/pod-agent"
"""The binary built from ``agent/``. It handles work that cannot wait for a hook."""
TLS_DIR = f"{CONFIG_DIR}/tls"
"""Certificates, keys and CA bundles, named by digest."""
CLIENT_CERT = f"{TLS_DIR}/client.pem"
"""The application's own client certificate, and its key."""
MAINTENANCE_REPORT = f"{CONFIG_DIR}/maintenance.json"
"""The pod agent's report on pod placement and refresh progress (``maintenance.Report``)."""
TRUST_SIGNAL = f"{CONFIG_DIR}/trust-signal"
"""The charm writes this file when ``juju trust`` may have been run. The pod agent then retries the
Kubernetes requests that were forbidden."""
SERVICE_REPORT = f"{CONFIG_DIR}/service.json"
"""The pod agent's report on the primary Service (``ServiceReport``)."""
REPLICAOF_REPORT = f"{LIVE_DIR}/replicaof.json"
"""The pod agent's report of the last manual ``REPLICAOF`` on the primary."""
SENTINEL_SERVES = f"{LIVE_DIR}/sentinel-serves"
"""The certificate that Sentinel was started with."""
EMPTY_PRIMARY_PERMIT = f"{LIVE_DIR}/may-start-empty"
REPAIR_PERMIT = f"{LIVE_DIR}/may-repair"
"""Contains the number of bytes that the pod agent may truncate from a corrupt AOF."""
DAMAGED = f"{LIVE_DIR}/damaged"
UNREAD = f"{LIVE_DIR}/unread"
"""Reports of why Redis cannot start: corrupt data (DAMAGED) or an unsupported format."""
SENTINEL_ENDED = f"{LIVE_DIR}/sentinel-ended"
"""Exit status and last output of a Sentinel that exits on every start."""
ENDED = f"{LIVE_DIR}/ended"
"""The last output of a Redis that exits on every start."""
FAILOVER = f"{LIVE_DIR}/failover"
"""The last failover that this Sentinel led: the Unix time of its end, and the primary's downtime
in milliseconds."""
SNAPSHOT = "dump.rdb"
DATABASES = 16
"""Redis's default number of databases."""
OUTDATED = f"{STORAGE_DIR}/outdated"
"""Marker file: the data files on the volume predate the last full sync."""
SOURCE_REPORT = f"{STORAGE_DIR}/source.json"
"""The pod agent's report on a standby's source (``standby.Report``)."""
MIN_FREE_BYTES = 1 << 20
"""A volume with less free space counts as full."""

SECRET_LABEL = "credentials"
OPERATOR_SECRET_KEY = "operator-password"

# System users of Redis and Sentinel. ``acl.TABLE`` has their ACL rules.
OPERATOR_USER = "operator"
REPLICATION_USER = "replication"
SENTINEL_USER = "sentinel"
"""The user with which Sentinel authenticates to Redis."""
PEERS_USER = "peers"
"""The user with which Sentinels authenticate to each other."""
EXPORTER_USER = "exporter"
FOLLOWER_USER = "charmed-follower"
"""The user for standby applications. The name also identifies the source as this charm."""

# Time budgets.
HOOK_BUDGET_S = 5.0
ANSWER_BUDGET_S = 1.0
"""Total time for querying all hosts, which happens in parallel."""
HANDOVER_LIMIT_S = 25.0
RESTART_LIMIT_S = 40.0
"""Timeout for Redis to hand over, stop and start."""
MODULE_OFF_LIMIT_S = 120.0
"""Timeout for each step before a module is unloaded: the key scan and the AOF rewrite."""
SOCKET_TIMEOUT_S = 0.8
"""Timeout of Redis and Sentinel connections. It is shorter than ANSWER_BUDGET_S, so that the
actual connection error is reported."""
PASS_PAUSE_S = 0.1
"""Pause between two passes of the reconcile loop."""
LEAVE_PAUSE_S = 0.5
"""Pause between two passes while a departing unit waits for a handover."""
RESET_BUDGET_S = 2.5
"""Time for a Sentinel to rediscover all nodes after a reset: over two INFO periods."""
PEBBLE_KILL_DELAY_S = 24
"""Time for Redis to shut down cleanly, within the pod's grace period of 30 s."""

NOTICE_PAUSE_S = 2.0

# RDB versions. Only Redis uses the versions between these two.
COMMON_FORMAT = 11
"""The last RDB version that Redis and Valkey share."""
VALKEY_FORMAT = 80
"""The first Valkey-only RDB version."""

DEFAULT_MEMORY_PERCENT = 60
"""The default of ``maxmemory``."""

# Sentinel.
ELIGIBLE = 1
NOT_ELIGIBLE = 0
"""``replica-priority`` of a replica that may be promoted, and of one that may not."""
DOWN_AFTER_LIMITS_MS = (1000, 60000)

REACHABLE_MS = 1000
"""A primary counts as reachable if it replied to Sentinel within this time."""

# Handover.
HANDOVER_CHANNEL = "redis-k8s:handover"
"""A Pub/Sub channel on the primary that serves as the handover lock. A process holds the lock by
subscribing."""
STAY_CHANNEL = "redis-k8s:stay"
"""The agent of a stopping pod subscribes to this channel while it delays the shutdown of Redis. It
also uses this string as its client name."""
PROBE_KEY = "redis-k8s:probe"
"""A nonexistent key. Deleting it probes whether a source accepts writes."""
YIELD_CHANNEL = "redis-k8s:yield"
"""A standby subscribes to this channel during its promotion, to make the source fence itself."""
CLAIM_LIMIT_S = 30
"""The age after which a handover lock is ignored. The lock is a subscription, and TCP takes
minutes to close the connection of a dead pod."""

CLIENTS_ROOM = 1000
"""Connections reserved on top of ``maxclients`` for replicas, Sentinels, the charm and probes."""
OWN_USERS = (OPERATOR_USER, REPLICATION_USER, SENTINEL_USER, PEERS_USER, EXPORTER_USER)

REPLICAOF_SHOWN_S = 3600
"""How long the status reports a manual ``REPLICAOF``."""
RECENT_S = 400
"""How long a slow AOF write is reported. Longer than the update-status interval."""

QUOTES = "\"'`\u00ab\u00bb\u2018\u2019\u201a\u201b\u201c\u201d\u201e\u201f\u2039\u203a"
"""Quotation marks that editors and chat clients may put around a value."""
