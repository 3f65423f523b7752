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
"""The number of databases in each Redis server. Defaults to DATABASES."""
SETUP_KEY = "setup"
"""The modules and extra settings of each Redis server (``Setup``)."""
OPTIONS_KEY = "all-options"
"""The last accepted value of each option, as JSON."""
UNITS_KEY = "units"
"""The hosts of the planned units."""
SCALED_UNITS_KEY = "new-units"
"""The units that were deployed, added or removed, until that has ended (``ChangedUnits``)."""
RESTARTED_UNITS_KEY = "restarted-units"
"""The units that a rollout or a rolling restart has reached, until it has ended."""
INITIALISED_KEY = "initialised"
"""``true`` once the application has had a primary, and so may have data."""
FIRST_UNITS_KEY = "first-units"
"""The hosts with which the application was deployed, without those that were removed since."""
ADOPTION_KEY = "adoption"
"""The latest attempt to adopt the data of another deployment (``Adoption``)."""
STARTED_EMPTY_KEY = "started-empty"
"""The Unix time at which the ``start-empty`` action last ran, in milliseconds."""
SERVICE_HOST_KEY = "one-name"
"""The hostname of the Kubernetes Service that routes to the primary; empty until it does, and
if Kubernetes refuses it."""
REPLICAS_HOST_KEY = "replicas-service"
"""The hostname of the Kubernetes Service that routes to the replicas; empty if there is none."""
EXPOSURE_KEY = "exposure"
"""In the application databag, the state of external access (``ExposureRecord``)."""
OBJECTS_KEY = "kubernetes"
"""What the leader has found in Kubernetes, for statuses and addresses (``ObjectsRecord``)."""
STANDBY_EPOCH_KEY = "term"
"""The standby epoch, which increases each time the application switches between writable and
read-only standby. Defaults to 0. See docs/contribute/design/standby-protocol.md."""
QUORUM_KEY = "failover-quorum"
"""Whether ``failover-quorum`` is in effect (``Activation``)."""
UNSAFE_FAILOVER_KEY = "unsafe-failover"
"""In a unit databag, the last promotion without evidence that it ordered (``UnsafeFailover``)."""
ORDER_KEY = "follow"
"""The leader's latest request that this application replicate from an external Redis, as JSON (see
the ``Order`` class)."""
REDIS_RESTART_KEY = "restart"
"""The host whose turn it is to restart Redis in a rolling restart."""
SENTINEL_RESTART_KEY = "tls-turn"
"""The host whose turn it is to restart Sentinel in a rolling restart. While the next restart is
postponed, the value is ``delayed-until:UNIX_TIME``."""
CLIENT_AUTH_KEY = "tls-auth-clients"
"""Whether client certificates are required, and their CAs (``ClientPolicy``)."""
OPEN_KEY = "open-relations"
"""IDs of the relations for which Redis keeps allowing access without a password."""
CLOSED_KEY = "enable-password"
"""Set to ``false`` by the legacy charm (Charmhub revision 41), which disabled the Redis password
as soon as a client was related."""
PLAIN_PASSWORD_KEYS = ("redis-password", "sentinel-password")
"""The keys under which the legacy charm (Charmhub revision 41) stored plain-text passwords."""

# Keys used in both the application databag and the unit databags.
SERIAL_KEY = "credentials-serial"
"""The version number of the credentials secret. The application databag has the latest version,
and each unit databag has the version that the unit has applied."""
PLAIN_PORT_KEY = "plain-port"
"""``true`` if Redis is to listen on PLAIN_PORT; in a unit databag, if it does."""
FAILOVER_KEY = "last-failover"
"""The end time and downtime of the latest failover. In a unit databag, only failovers led by that
unit's Sentinel count."""
RESTORE_TEST_KEY = "last-restore-test"
"""The latest scheduled restore test (``RestoreTest``). Only in the application databag."""
RESTORE_TESTS_SINCE_KEY = "restore-tests-since"
"""Unix time at which ``backup-verify-schedule`` was set. Only in the application databag."""
BACKUP_KEY = "last-backup"
"""The last successful and the last failed backup (``BackupRecord``). A unit databag covers that
unit's backups, and the application databag covers all units."""
CHARM_KEY = "charm"
"""A hash of the charm's files, used to tell which units have been refreshed. A unit publishes its
hash only if the application databag has a different hash."""

# Keys of the unit databags.
TLS_KEY = "tls"
"""The unit's progress in a TLS rollout (``TlsRecord``)."""
DATA_TIME_KEY = "data-time"
"""Unix time of the last write to the unit's data files, read before Redis started."""
START_FAILURE_KEY = "start-failure"
"""Why Redis or Sentinel cannot start on the unit. Volume problems are not reported here."""
SHORTAGE_KEY = "shortage"
"""What the unit's primary lacks, so that it refuses writes or a full sync starts over."""
REMOVED_SETTINGS_KEY = "removed-settings"
"""The settings that the unit knows to be removed from ``redis-conf``, but still tracked."""
RESTORING_KEY = "restoring"
"""``true`` while Redis verifies and loads a backup that this unit has downloaded."""
EMPTY_KEY = "empty"
"""``true`` if the unit's Redis is not serving and its volume has no data."""
VOLUME_KEY = "volume"
"""Foreign data on the unit's volume, and the unit's part in an adoption (``VolumeReport``)."""
LEGACY_DATA_KEY = "found"
"""Describes the Redis data files found on the unit's volume after an upgrade from the legacy charm
(Charmhub revision 41). See ``LegacyData``."""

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
"""The environment variable that stores the container's memory limit, in bytes. It is set on the
Pebble service HELPERS_SERVICE."""
DATA_CHECK = "data"
"""Pebble readiness check that passes once Redis has its data."""
HELPERS_SERVICE = "helpers"
"""The only Pebble service that runs as root: it sends notices, and keeps Pebble running in a
terminating pod. In ``sentinel`` it also maintains /etc/hosts and the Kubernetes objects."""

REDIS_PORT = 6379
SENTINEL_PORT = 26379
NODE_PORTS = {REDIS: REDIS_PORT, SENTINEL: SENTINEL_PORT}
QUORUM_PORT = 6382
"""The port on which pod agents exchange votes for ``failover-quorum``."""
READINESS_PORT = 6383
PLAIN_PORT = 6384
"""The port for ``applications-without-tls``, while REDIS_PORT has TLS."""
EXPORTER_PORT = 9121
FENCE_PATH = "/fence"
"""The URL path at which the exporter reports why the primary in its pod refuses writes."""

NOTICE_KEY = "charmhub.io/redis-k8s/look-again"
"""The key of all the charm's Pebble notices. With a single key, a burst of notices triggers only
one Juju event."""
WAKE_SOCKET_PREFIX = "redis-k8s/wake/"
"""With a container's name, the abstract Unix socket of its HELPERS_SERVICE."""

REPL_TIMEOUT_S = 20
"""Five seconds more than a busy primary keeps its role, unless ``down-after`` is longer."""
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
"""Sentinel's internal timers, which the charm shortens with ``SENTINEL DEBUG``.

With these values, Sentinel notices a change within a second. It also reports a new primary one
second sooner than by default. A restart restores the defaults (in order: 10, 1, 15, 10 and 30 s).

Do not lower ``ping-period`` further. Sentinel does not promote a replica whose last INFO reply is
older than five ping periods (2 s here). During a failover Sentinel sends INFO once a second, which
leaves a margin of only 1 s. If no replica qualifies, the failover aborts and is retried after 8 s.
"""

START_GUARD = "1000"
"""A ``min-replicas-to-write`` value so high that Redis rejects all writes. After a restart or a
network partition, the primary keeps this value until a majority of the Sentinels can reach it."""
FAILOVER_GUARD = "1001"
"""The ``min-replicas-to-write`` value set on the old primary in a failover. It blocks all writes,
in case the old primary was only stalled and resumes."""

STANDBY_EPOCH_SETTING = "cluster-link-sendbuf-limit"
"""The Redis setting in which the charm stores how often the application has switched between
writable and read-only (see STANDBY_EPOCH_KEY). Redis ignores this setting outside cluster mode."""
LACKS_VOLUME_SETTING = "cluster-replica-no-failover"
"""The Redis setting that the pod agent keeps at ``yes`` while the volume is full or failing."""
ROUTINE_REWRITE_SETTING = "cluster-require-full-coverage"
"""The Redis setting that the pod agent keeps at ``no`` while a replica rewrites a complete AOF."""
READ_ONLY_QUORUM = 1000
"""Added to Sentinel's quorum while the application is read-only. The quorum then cannot be
reached, which disables automatic failover."""
RELAY_PORT = 6381
"""The local port of the pod agent's replication proxy. In a standby application, the primary
replicates from the external Redis through this port."""

START_DOWN_AFTER_MS = 10_000
"""``down-after-milliseconds`` of a freshly started Sentinel. The value is high to give the primary
time to start. When all pods start at once, a failover would find no replica to promote, and would
only prolong the outage."""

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
"""A file with the Unix time at which the pod agent should trigger the next hook."""
STOPPING_MARKER = f"{CONFIG_DIR}/stopping"
"""Marker file that shows that the pod is stopping. HELPERS_SERVICE writes it on termination."""
ARCHIVE_PROGRESS = f"{CONFIG_DIR}/archive-progress.json"
"""A file with the metrics of continuous backup: the time up to which writes are archived, and the
number of gaps in the archive. It exists only on the leader."""
BACKUP_STATE = f"{STORAGE_DIR}/backup-state"
"""A file with the name of the running backup. If the pod is replaced, the file shows that the
backup was interrupted."""
RESTORE_STATE = f"{STORAGE_DIR}/restore-state"
"""The ``RestoreStatus`` written by the pod agent. A hook logs the result and removes the file."""
RESTORE_INCOMING = f"{STORAGE_DIR}/restore-incoming"
"""Exists while the pod agent works on a restore."""
RESTORE_OFFSET_LEAD = 1 << 30
"""How far a restore advances the replication offset, under a new replication ID."""
PUBLIC_CAS = "/etc/ssl/certs/redis-k8s-public-cas.pem"
"""The bundle of public CAs. Pebble and the pod agent trust these CAs, because Go programs load
every file in /etc/ssl/certs."""
AGENT = "/opt/redis-k8s/pod-agent"
"""The binary built from ``agent/``. It handles work that cannot wait for a hook."""
TLS_DIR = f"{CONFIG_DIR}/tls"
"""Certificates, keys and CA bundles, named by digest."""
CLIENT_CERT = f"{TLS_DIR}/client.pem"
"""The application's own client certificate, and its key."""
TRUST_SIGNAL = f"{CONFIG_DIR}/trust-signal"
"""The charm writes this file when ``juju trust`` may have been run. The pod agent then retries the
Kubernetes requests that were forbidden."""
HELPERS_STATUS = f"{CONFIG_DIR}/helpers-status.json"
REDIS_STATUS = f"{LIVE_DIR}/redis-status.json"
SENTINEL_STATUS = f"{LIVE_DIR}/sentinel-status.json"
"""The pod agent's status files: one for each container and user."""
SENTINEL_FALLBACK = f"{LIVE_DIR}/sentinel.conf"
"""Exists, and replaces SENTINEL_CONF, if the volume could not be written when Sentinel started."""
EMPTY_PRIMARY_PERMIT = f"{LIVE_DIR}/may-start-empty"
REPAIR_PERMIT = f"{LIVE_DIR}/may-repair"
"""Contains the number of bytes that the pod agent may truncate from a corrupt AOF."""
SNAPSHOT = "dump.rdb"
POSITION_FILE = f"{STORAGE_DIR}/appendonlydir/temp-position.json"
DATABASES = 16
"""Redis's default number of databases."""
OUTDATED = f"{STORAGE_DIR}/outdated"
"""Marker file: the data files on the volume predate the last full sync."""
STANDBY_EPOCH_FILE = f"{STORAGE_DIR}/term"
"""The pod agent's copy of STANDBY_EPOCH_KEY."""
EMPTY_AOF_BYTES = 96
"""The size up to which an AOF counts as empty. Its base file has 88 to 90 bytes without keys, and
at least 98 bytes with one key."""
SOURCE_REPORT = f"{STORAGE_DIR}/source.json"
"""The pod agent's report on replication from an external Redis (``standby.Report``)."""
FREE_SHARE = 16
"""A volume counts as full when less than one part in this many is free."""
MIN_FREE_BYTES = 1 << 20
MAX_FREE_BYTES = 32 << 20
"""The limits of that part."""

SECRET_LABEL = "credentials"
OPERATOR_SECRET_KEY = "operator-password"

# System users of Redis and Sentinel. ``acl.TABLE`` has their ACL rules.
OPERATOR_USER = "operator"
REPLICATION_USER = "replication"
LOGIN_SETTING = "masteruser"
"""It has another value than REPLICATION_USER once a unit takes part in elections."""
SENTINEL_USER = "sentinel"
"""The user with which Sentinel authenticates to Redis."""
PEERS_USER = "peers"
"""The user with which Sentinels authenticate to each other."""
EXPORTER_USER = "exporter"
STANDBY_USER = "charmed-follower"
"""The Redis user that standby applications log in as to replicate. From this name, a standby can
also tell that its source runs this charm."""

# Kubernetes.
SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
STAGE_LABEL, UNJOINED_STAGES = "redis-k8s/stage", "no-data synced"
"""The pod agent's label, and its values for a pod that could not take over."""
OWN_ANNOTATIONS = "redis-k8s/annotations"
"""This annotation marks an external Service as the charm's, and lists those from the options."""
RESTART_REQUEST = "redis-k8s/restart-pods-before"
"""An annotation of the StatefulSet: the pod agents replace all pods if one predates its time."""
PLAIN_SUFFIX = "-replicas-plain"
"""Follows the application's name in that of the replicas' Service for PLAIN_PORT."""
DETAIL_LENGTH = 400
"""How much of a message of Kubernetes is kept."""

# Time budgets.
KUBERNETES_READ_LIMIT_S = 10.0
"""A list can take 3 s on MicroK8s."""
KUBERNETES_WRITE_LIMIT_S = 12.0
"""Kubernetes may wait 10 s for Juju's admission webhook, and drops an abandoned change."""
KUBERNETES_POLL_S = 0.1
"""How often a hook that waits for Kubernetes checks that no failover needs the charm."""
KUBERNETES_BUDGET_S = 20.0
"""After this time, a hook only finishes its current request and reads the Services."""
KUBERNETES_YIELD_MS = 60_000
"""How long hooks leave Kubernetes alone once the primary is down."""
HOOK_BUDGET_S = 5.0
ANSWER_BUDGET_S = 1.0
"""Total time for querying all hosts, which happens in parallel."""
STATUS_MAX_AGE_S = 3.0
"""Before a status reports a problem, replies older than this are requested again."""
HANDOVER_LIMIT_S = 25.0
RESTART_LIMIT_S = 40.0
"""Timeout for restarting Redis, including the switchover if Redis is the primary."""
MODULE_OFF_LIMIT_S = 120.0
"""Before the charm unloads a module, it scans the keys and rewrites the AOF. This timeout applies
to each of the two steps."""
SOCKET_TIMEOUT_S = 0.8
"""Timeout of Redis and Sentinel connections. It is shorter than the overall deadline
(ANSWER_BUDGET_S), so that a failure is reported with the actual connection error."""
PASS_PAUSE_S = 0.1
"""Pause between two passes of the reconcile loop."""
LEAVE_PAUSE_S = 0.5
"""Pause between two passes while a departing unit waits for a handover."""
RESET_BUDGET_S = 2.5
"""How long to wait for a Sentinel to rediscover all nodes after ``SENTINEL RESET``. This allows
for two of Sentinel's INFO polls."""
PEBBLE_KILL_DELAY_S = 24
"""Time for Redis to shut down cleanly, within the pod's grace period of 30 s."""

NOTICE_PAUSE_S = 2.0

# RDB file format versions. Versions 12 to 79 are used by Redis but not by Valkey.
COMMON_FORMAT = 11
"""The last RDB version that Redis and Valkey share."""
VALKEY_FORMAT = 80
"""The first Valkey-only RDB version."""

DEFAULT_MEMORY_PERCENT = 60
"""The default ``maxmemory``, as a percentage of the container's memory limit."""
CLIENT_BOUND_SETTING = "maxmemory-clients"
REPLY_LIMIT_SETTING = "client-output-buffer-limit normal"
CLIENT_BOUNDS = (CLIENT_BOUND_SETTING, REPLY_LIMIT_SETTING)
"""The pod agent derives these settings from the memory limit, unless ``redis-conf`` has them."""
REPLICA_LIMIT = "client-output-buffer-limit slave"
TENACITY_SETTING = "maxmemory-eviction-tenacity"
MEMORY_SETTINGS = (
    REPLICA_LIMIT,
    TENACITY_SETTING,
    "activedefrag",
    "active-defrag-ignore-bytes",
    "auto-aof-rewrite-min-size",
)
"""The pod agent sets these even without a memory limit, unless ``redis-conf`` has them."""

# Sentinel.
ELIGIBLE = 1
NOT_ELIGIBLE = 0
"""Values of ``replica-priority``. Sentinel never promotes a replica that has NOT_ELIGIBLE."""
DOWN_AFTER_LIMITS_MS = (1000, 60000)

REACHABLE_MS = 1000
"""A primary counts as reachable if it replied to Sentinel within this time."""

# Handover.
HANDOVER_CHANNEL = "redis-k8s:handover"
"""A Pub/Sub channel on the primary, used as a lock against concurrent switchovers. A process holds
the lock for as long as it is subscribed."""
STOPPING_CHANNEL = "redis-k8s:stay"
"""A Pub/Sub channel that shows that a pod is terminating. The pod agent subscribes while it delays
the shutdown of Redis. The pod agent also uses the channel's name as its Redis client name."""
PROBE_KEY = "redis-k8s:probe"
"""A key that never exists. The pod agent sends ``DEL`` for this key to test whether an external
Redis accepts writes, without changing any data."""
FENCE_CHANNEL = "redis-k8s:yield"
"""A Pub/Sub channel used when a standby application is promoted. The standby subscribes to the
channel on its replication source. The subscription asks the source to stop accepting writes."""
CLAIM_LIMIT_S = 30
"""The age at which a switchover lock expires. The lock is a Pub/Sub subscription, so without this
limit a dead pod would keep the lock for minutes, until its TCP connection times out."""

CLIENTS_ROOM = 1000
"""Connections reserved on top of ``maxclients`` for replicas, Sentinels, the charm and probes."""
OWN_USERS = (OPERATOR_USER, REPLICATION_USER, SENTINEL_USER, PEERS_USER, EXPORTER_USER)

REPLICAOF_SHOWN_S = 3600
"""How long the status reports a manual ``REPLICAOF``."""
RECENT_S = 400
"""How long the unit status mentions a slow AOF write. This is longer than the update-status
interval, so that at least one hook sees the slow write."""

QUOTES = "\"'`\u00ab\u00bb\u2018\u2019\u201a\u201b\u201c\u201d\u201e\u201f\u2039\u203a"
"""Quotation marks that editors and chat clients may put around a value."""

STATUS_WIDTH = 120
"""How many characters of a message ``juju status`` shows."""
