# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Names, ports, paths and time budgets: each appears here once."""

PEER_RELATION = "redis-peers"

# Keys of the peer relation, in the databag of the application. An absent key is an empty text.
PRIMARY_KEY = "leader-host"
"""The host of the primary."""
PRIMARY_NAME_KEY = "primary-name"
"""By which name Sentinels know the primary; empty: that of the application."""
DATABASES_KEY = "databases"
"""How many databases each Redis has; empty: DATABASES."""
SETUP_KEY = "setup"
"""The modules and further settings of each Redis (``core.server_setup``); empty: none."""
ALL_OPTIONS_KEY = "all-options"
"""The options for a rollback, in which an older leader removes some from OPTIONS_KEY."""
OPTIONS_KEY = "options"
"""The last value of each option that was accepted, in JSON."""
UNITS_KEY = "units"
"""The hosts of the units that are to stay."""
INITIALISED_KEY = "initialised"
"""``true``: the application has had a primary, and so may have data."""
STARTED_EMPTY_KEY = "started-empty"
"""When the action ``start-empty`` last ran, in milliseconds since 1970."""
NAME_KEY = "one-name"
"""The host that leads clients to every primary; empty: there is none."""
EXPOSURE_KEY = "exposure"
"""An ``ExposureRecord``; of a unit: its pod agent may create Services for clients outside."""
TERM_KEY = "term"
"""The latest term (docs/explanation/following.md); empty: 0."""
QUORUM_KEY = "failover-quorum"
"""Whether the option of that name applies (``core.failover_quorum.Activation``)."""
ORDER_KEY = "follow"
"""The latest ``core.following.Order``."""
REDIS_RESTART_KEY = "restart"
"""The host whose Redis is to restart."""
SENTINEL_RESTART_KEY = "tls-turn"
"""The host whose Sentinel may restart."""
CLIENT_AUTH_KEY = "tls-auth-clients"
"""Whether nodes are to require client certificates, and the CAs (``core.access.ClientPolicy``)."""
OPEN_KEY = "open-relations"
"""The relations for which Redis stays open without a password, by their numbers."""
CLOSED_KEY = "enable-password"
"""Of revision 41: ``false`` once any application has been related by ``redis``."""
PLAIN_PASSWORD_KEYS = ("redis-password", "sentinel-password")
"""Of revision 41."""

# In the databags of the application and of each unit.
SERIAL_KEY = "credentials-serial"
"""Of the passwords: the latest; those that the nodes of a unit have."""
FAILOVER_KEY = "last-failover"
"""The latest of all; the last that the Sentinel of a unit has led. FAILOVER has the format."""
RESTORE_TEST_KEY = "last-restore-test"
"""The latest ``RestoreTest`` of the application."""
RESTORE_TESTS_SINCE_KEY = "restore-tests-since"
"""When ``backup-verify-schedule`` was turned on, in seconds since 1970."""
BACKUP_KEY = "last-backup"
"""The last good and the last failed backup (``BackupRecord``): of all; of a unit."""
CHARM_KEY = "charm"
"""The digest of the charm by which all units run that publish no other; that of a unit."""

# In the databag of each unit.
TLS_KEY = "tls"
"""How far it is with TLS (``core.access.TlsRecord``)."""
DATA_TIME_KEY = "data-time"
"""When its data were last written before its Redis started, in seconds since 1970."""
START_FAILURE_KEY = "start-failure"
"""Why its Redis or Sentinel cannot start; empty: they can, or the volume is at fault."""
RESTORING_KEY = "restoring"
"""``true``: Redis checks and loads a backup that this unit has fetched."""
EMPTY_KEY = "empty"
"""``true``: it serves nobody and its volume has no data."""
LEGACY_DATA_KEY = "found"
"""What revision 41 has left on its volume (``core.pod.LegacyData``)."""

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
"""Variable of WAKE_SERVICE: memory limit of the container in bytes; empty: none."""
NAMES_SERVICE = "names"
"""Keeps the addresses of the peers in /etc/hosts."""
SERVICE_KEEPER = "primary-service"
"""Keeps the labels of the pods, by which the primary Service routes."""
DATA_CHECK = "data"
"""Readiness check in the container redis: its Redis has the data."""
WAKE_SERVICE = "wake"
"""Sends the charm notices, as root: some versions of Juju pass on no others."""
LINGER_SERVICE = "linger"
"""Keeps Pebble running until the last hook of a stopping pod has ended."""

REDIS_PORT = 6379
SENTINEL_PORT = 26379
NODE_PORTS = {REDIS: REDIS_PORT, SENTINEL: SENTINEL_PORT}
QUORUM_PORT = 6382
"""Where the pod agents ask each other for votes, with the option ``failover-quorum``."""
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
"""Settings of ``SENTINEL DEBUG``, which a restart resets to 10 s, 1 s, 15 s, 10 s and 30 s. With
these Sentinel sees a change within a second and names the new primary a second earlier.

While the primary is down, Sentinel asks replicas for INFO once a second, whatever ``info-period``
is, and does not promote one whose INFO is older than five times ``ping-period``. The difference is
the delay that a failover tolerates; after an aborted one, the next starts 8 s later."""

START_GUARD = "1000"
"""``min-replicas-to-write`` of a restarted or cut-off primary, until most Sentinels reach it."""
FAILOVER_GUARD = "1001"
"""The same of a primary that is being replaced, in case it only stood still."""

TERM_SETTING = "cluster-link-sendbuf-limit"
"""Has the term in each Redis. It has no effect without Redis Cluster."""
HELD_QUORUM = 1000
"""Added to the quorum in a term that holds writes, so that no Sentinel fails over by itself."""
RELAY_PORT = 6381
"""From this port of its pod agent the primary of a follower replicates."""

START_DOWN_AFTER_MS = 10_000
"""``down-after-milliseconds`` of a Sentinel that has just started. Where all pods start at once, a
failover would find no replica to promote and hold the primary back."""

# Paths in the workload containers.
STORAGE_DIR = "/var/lib/redis"
SENTINEL_DIR = f"{STORAGE_DIR}/sentinel"
SENTINEL_CONF = f"{SENTINEL_DIR}/sentinel.conf"
"""The pod agent makes it from SENTINEL_BASE and what Sentinel wrote before."""
CONFIG_DIR = "/etc/redis-k8s"
LIVE_DIR = f"{CONFIG_DIR}/live"
"""The user who runs Redis may write here, so root neither runs nor trusts anything in it."""
SENTINEL_BASE = f"{CONFIG_DIR}/sentinel.conf"
REDIS_CONF = f"{CONFIG_DIR}/redis.conf"
"""The pod agent copies it to LIVE_DIR, where Redis may rewrite it."""
USERS_ACL = f"{CONFIG_DIR}/users.acl"
CLUSTER_JSON = f"{CONFIG_DIR}/cluster.json"
"""What the pod agent knows of the application."""
ALARM = f"{CONFIG_DIR}/alarm"
"""When WAKE_SERVICE is to wake the charm, in seconds since 1970."""
STOPPING_MARKER = f"{CONFIG_DIR}/stopping"
"""Written by LINGER_SERVICE when Pebble stops it."""
ARCHIVE_PROGRESS = f"{CONFIG_DIR}/archive-progress.json"
"""Until when the store has the writes, and how many gaps there were; only on the leader."""
BACKUP_STATE = f"{STORAGE_DIR}/backup-state"
"""The name of a backup in progress, so that the next pod finds one that was lost."""
RESTORE_STATE = f"{STORAGE_DIR}/restore-state"
"""The ``RestoreStatus`` that the pod agent writes. A hook removes it once the end is logged."""
RESTORE_INCOMING = f"{STORAGE_DIR}/restore-incoming"
"""Exists while the pod agent works on a restore."""
PUBLIC_CAS = "/etc/ssl/certs/redis-k8s-public-cas.pem"
"""Pebble and the pod agent, like all Go programs, trust every file in this directory."""
AGENT = "/opt/redis-k8s/pod-agent"
"""The program of ``agent/``, which does what cannot wait for a hook."""
TLS_DIR = f"{CONFIG_DIR}/tls"
"""Certificates with their keys, and authorities, by digest."""
CLIENT_CERT = f"{TLS_DIR}/client.pem"
"""The application's own client certificate, and its key."""
MAINTENANCE_REPORT = f"{CONFIG_DIR}/maintenance.json"
"""Nodes and the refresh: ``maintenance.Report`` of the pod agent."""
TRUST_SIGNAL = f"{CONFIG_DIR}/trust-signal"
"""Written when trust may have changed; the pod agent then repeats what Kubernetes has denied."""
SERVICE_REPORT = f"{CONFIG_DIR}/service.json"
"""Where the primary Service leads: ``ServiceReport`` of the pod agent."""
REPLICAOF_REPORT = f"{LIVE_DIR}/replicaof.json"
"""The last ``REPLICAOF`` by hand on the primary: ``UndoneReplicaOf`` of the pod agent."""
SENTINEL_SERVES = f"{LIVE_DIR}/sentinel-serves"
"""The certificate that Sentinel was started with."""
EMPTY_PRIMARY_PERMIT = f"{LIVE_DIR}/may-start-empty"
REPAIR_PERMIT = f"{LIVE_DIR}/may-repair"
"""How many bytes to cut off a damaged append-only file."""
DAMAGED = f"{LIVE_DIR}/damaged"
UNREAD = f"{LIVE_DIR}/unread"
"""Why the pod agent waits: damaged data, or data of another version."""
SENTINEL_ENDED = f"{LIVE_DIR}/sentinel-ended"
"""Exit status and last output of a Sentinel that exits on every start."""
ENDED = f"{LIVE_DIR}/ended"
"""The last output of a Redis that ends at each start."""
FAILOVER = f"{LIVE_DIR}/failover"
"""The last failover that this Sentinel led: its end in seconds since 1970, and for how many
milliseconds the primary had been silent."""
SNAPSHOT = "dump.rdb"
DATABASES = 16
"""The default of Redis."""
OUTDATED = f"{STORAGE_DIR}/outdated"
"""While it exists, the files of the volume are older than what Redis has copied."""
SOURCE_REPORT = f"{STORAGE_DIR}/source.json"
"""How the source is: ``follow.Report`` of the pod agent."""
MIN_FREE_BYTES = 1 << 20
"""With less the volume counts as full."""

SECRET_LABEL = "credentials"
OPERATOR_SECRET_KEY = "operator-password"

# Users of Redis and of Sentinel; ``acl`` has their rights.
OPERATOR_USER = "operator"
REPLICATION_USER = "replication"
SENTINEL_USER = "sentinel"
"""Sentinel's login to Redis."""
PEERS_USER = "peers"
"""The login of one Sentinel to another."""
EXPORTER_USER = "exporter"
FOLLOWER_USER = "charmed-follower"
"""The login of other applications that follow this one. By this name they know the charm."""

# Time budgets.
HOOK_BUDGET_S = 5.0
ANSWER_BUDGET_S = 1.0
"""For all hosts together, which are asked at once."""
HANDOVER_LIMIT_S = 25.0
RESTART_LIMIT_S = 40.0
"""For Redis to hand over, stop and start."""
MODULE_OFF_LIMIT_S = 120.0
"""Before a module is turned off: to look at all keys, and again to rewrite an append-only file."""
SOCKET_TIMEOUT_S = 0.8
"""Below ANSWER_BUDGET_S, so that the error of the connection is known."""
PASS_PAUSE_S = 0.1
"""Between two passes of the loop."""
LEAVE_PAUSE_S = 0.5
"""The same for a unit that waits until it may leave."""
RESET_BUDGET_S = 2.5
"""For one Sentinel to find all nodes again after a reset: more than two INFO periods."""
PEBBLE_KILL_DELAY_S = 24
"""For Redis to stop in good order. The grace period of a pod is 30 s."""

NOTICE_PAUSE_S = 2.0

# Versions of the data format. Those between the two are of Redis alone.
COMMON_FORMAT = 11
"""The last one of both Redis and Valkey."""
VALKEY_FORMAT = 80
"""The first one of Valkey alone."""

DEFAULT_MEMORY_PERCENT = 60
"""The default of ``maxmemory``."""

# Sentinel.
ELIGIBLE = 1
NOT_ELIGIBLE = 0
"""``replica-priority`` of a replica that may be promoted, and of one that may not."""
DOWN_AFTER_LIMITS_MS = (1000, 60000)

HEARD_MS = 1000
"""A Sentinel hears a primary whose last answer is younger."""

# Handover.
HANDOVER_CHANNEL = "redis-k8s:handover"
"""The handover lock: its holder subscribes to this channel on the primary."""
STAY_CHANNEL = "redis-k8s:stay"
"""A client of this name that subscribes to it keeps a stopping pod for a while."""
PROBE_KEY = "redis-k8s:probe"
"""It does not exist. The reply to its deletion shows whether a source accepts writes."""
YIELD_CHANNEL = "redis-k8s:yield"
"""A follower that is being promoted subscribes to it, to have its source hold the writes."""
CLAIM_LIMIT_S = 30
"""An older lock is of a pod that died. TCP closes its connection only minutes later."""

CLIENTS_ROOM = 1000
"""Connections above the option ``maxclients``, for replicas, Sentinels, the charm and probes."""
OWN_USERS = (OPERATOR_USER, REPLICATION_USER, SENTINEL_USER, PEERS_USER, EXPORTER_USER)

REPLICAOF_SHOWN_S = 3600
"""How long the status tells of a ``REPLICAOF`` by hand."""
RECENT_S = 400
"""How long a slow write counts: more than the period of update-status."""

QUOTES = "\"'`\u00ab\u00bb\u2018\u2019\u201a\u201b\u201c\u201d\u201e\u201f\u2039\u203a"
"""The quotation marks that editors and chats put around a typed value."""
