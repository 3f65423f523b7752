# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""Status and action messages. Some include a cause reported by the pod agent.

Callers fill in the placeholders. docs/reference/statuses.md has further explanations. Messages
that users' scripts match on are marked as stable.

``juju status`` shows only 120 characters. So a status gives the risk, the cause and the remedy in
that order, and text of unknown length comes last. ``core.status_text`` joins several messages, and
``tests/unit/test_status_lengths.py`` checks that they fit.
"""

MORE = " (+{count} more)"
"""Ends a status without room for all its messages. The ``status`` action has them."""

# Blocked statuses: the operator must act.

IMAGE_LACKS = "Attach a different redis-image: the image of container {container} has no {names}"
PORT_TAKEN = (
    "Port {port} is in use by another process in the pod: stop it, or attach a different "
    "redis-image"
)
REFUSES_LOGIN = "Cannot authenticate to {node}: restore the users default and operator ({reply})"
REFUSES_CLIENTS = (
    "Cannot connect to {node}: close unused connections, or raise maxclients ({reply})"
)
REFUSES = "{node} returned an error: {reply}"
VOLUME_FULL = "The volume is full: free up space, or raise the volume-size option"
PRIMARY_VOLUME_FULL = (
    "Primary rejects writes, the volume of {unit} is full: free up space, or raise volume-size"
)
VOLUME_STOPS_GROWTH = (
    "Redis rejects new data, the volume of {unit} is nearly full: delete data, or raise "
    "volume-size"
)
DELETES_NOT_STORED = (
    "The volume of {unit} is full, a restart undoes deletes: delete more, add a unit, or raise "
    "volume-size"
)
HISTORY_FILLS_VOLUME = (
    "Primary rejects writes, old writes fill the volume of {unit}: add a unit, or raise "
    "volume-size"
)
HISTORY_MAY_FILL_VOLUME = (
    "Primary rejects writes, the volume of {unit} is full: free space, add a unit, or raise "
    "volume-size"
)
WRITES_LACK_REPLICAS = (
    "Primary rejects writes, the volume of replica {unit} is full: free up space, or raise "
    "volume-size"
)
REPLICA_VOLUME_FULL = "The volume of {unit} is full: free up space, or raise volume-size"
UNUSABLE = "Redis cannot access {path} and chown failed: change its owner on the storage side"
CANNOT_PERSIST = "Redis cannot write to its volume: see kubectl logs {pod} -c redis"
REDIS_EXITS = 'Redis cannot start, see its log or roll back: "{words}"'
SENTINEL_EXITS = 'Sentinel cannot start, see its log or roll back: "{words}"'
OLD_PEERS = (
    "A charm older than version {number} runs on {units}: refresh to version {number} first"
)
REFRESH_FAILED = "{change} failed, {unit} cannot start"
TO_ROLL_BACK = "To roll back: {command}"
NOT_REFRESHED = "Not refreshed yet. To roll back: {command}"
TO_UNDO = "To roll back, undo the change to the pods"
TO_UNDO_OPTION = "To roll back, set {option} to its former value"
CANNOT_START = "{unit} cannot start; if a refresh caused it, roll back: {reason}"
ALL_LOST = (
    "No unit has any data: attach the old volumes, copy saved files to {primary}, or run "
    "start-empty on the leader"
)
FOREIGN_DATA = (
    "{unit} has data of another deployment: run choose-data there with keep=volume or "
    "keep=application"
)
DAMAGED = "{bytes} of {total} bytes are corrupt: run repair-data on {unit} ({file})"
BETTER_COPY = "Waiting for a full sync: {file} is corrupt, and the data is on {units}"
UNREADABLE = 'Redis cannot load {file}: run repair-data on {unit} ("{why}")'
OTHER_VERSION = (
    "{own} cannot read this volume, written by {theirs}: attach an image with that version or "
    "newer"
)
OTHER_PRIMARY = (
    "{own} cannot read the data of the primary {unit}, {theirs}: attach that version or newer"
)
PASSWORD_BY_HAND = (
    "The password of {users} was changed on this unit only: use the system-users option, or run "
    "rotate-passwords"
)
HANDOVER_FAILED = "Cannot move the primary to another unit: {reason}"

SECRET_NOT_THERE = "{option}: secret not found"
SECRET_NOT_GRANTED = "{option}: the secret is not granted: juju grant-secret NAME {app}"
NO_KEY = "backup-key: the secret contains no age identity: create one with age-keygen"
CHOSEN_NO_USER = "system-users: unknown user {user}; choose from {users}"
CHOSEN_EMPTY = "system-users: the password of {user} is empty"
CHOSEN_SHORT = "system-users: the password of {user} is shorter than {least} characters"
SHORT_PASSWORDS = "Change the passwords that are shorter than {least} characters, of: {users}"
CHOSEN_LONG = "system-users: the password of {user} is longer than {most} characters"
CHOSEN_CHARACTERS = (
    "system-users: the password of {user} must be printable ASCII without spaces, quotes or "
    "backslashes"
)
USERS_FAULTS = "users: {faults}"
USERS_EMPTY = "users: {key} is empty: to remove all users, reset the option"
USERS_NOT_UTF8 = "users: {key} is not valid UTF-8: save the file in that encoding"
USERS_TOO_LARGE = "users: the secret is larger than {most} KiB"
USERS_TOO_MANY = "users: the secret has more than {most} users"
SOURCE_REFUSED = "Cannot replicate from {source}: {reason}"
SOURCE_LOST = "Read-only: replication from {source} is down: {reason}"
SOURCE_AT_RISK = "Read-only: replication from {source} is at risk: {reason}"
SOURCE_DIVERGED = (
    "Read-only, the source may lack writes: run promote-to-primary force=true to keep them, or "
    "follow replace-data=true"
)
SOURCE_COMMAND_FAILED = (
    "Read-only, a replicated command failed: fix it, run follow replace-data=true ({cause})"
)
SPLIT_BRAIN = (
    "Split brain: stop the former source, make it a standby, or reset replicate-from; {source} "
    "accepts writes"
)
HAS_DATA = (
    "Replication replaces this application's data: run follow replace-data=true on the leader, "
    "or reset replicate-from"
)
NOT_SAVED = "Read-only: the data was not backed up; run follow again. {reason}"
CANNOT_SAVE = "Read-only: replication waits for a backup of the data. {reason}"
READ_ONLY = (
    "Writes are held (fenced), as another application may accept them: replicate from it, or "
    "promote-to-primary force=true"
)
ALSO_READ_ONLY = "Writes are held (fenced). {problem}"
READ_ONLY_WITH_DATA = (
    "Writes are held (fenced): run follow replace-data=true on the leader to replace the data, "
    "or reset replicate-from"
)
SOURCE_NO_PLACE = "replicate-from: the secret needs url, address or sentinels"
SOURCE_UNKNOWN_KEY = "replicate-from: unknown key {key}; choose from {keys}"
SOURCE_CONTRADICTS = "replicate-from: {key} conflicts with {other}: remove one"
SOURCE_NEEDS = "replicate-from: {key} needs the key {other}"
SOURCE_BAD_SCHEME = "replicate-from: {key} has an unknown scheme: use redis:// or rediss://"
SOURCE_BAD_ADDRESS = "replicate-from: {key} has no valid host and port, such as db:6379"
SOURCE_NOT_ONE_URL = (
    "replicate-from: {key} has text besides the URL: remove it, or use the password key"
)
SOURCE_NO_URL_HERE = (
    "replicate-from: {key} does not accept a URL or options: use the tls and password keys"
)
SOURCE_URL_PARAMETERS = (
    "replicate-from: {key} has ? or #: remove parameters, and use rediss:// and the password key"
)
SOURCE_BAD_ESCAPE = "replicate-from: {key} has invalid percent-encoding: use the password key"
SOURCE_IS_LOCAL = "replicate-from: {key} points to the pod itself, not the source"
SOURCE_BAD_TLS = "replicate-from: tls must be true or false"
SOURCE_BAD_TEXT = "replicate-from: {key} must be UTF-8 of at most {most} characters"
SOURCE_TOO_MANY = "replicate-from: {key} has more than {most} addresses"
SOURCE_TOO_LARGE = "replicate-from: the secret is larger than {most} KiB"
BAD_SETTING = "{option} cannot be {value}: set it to {valid_values}"
BAD_ENTRY = "{option} cannot have {value}: set it to {valid_values}"
NAME_STAYS = "primary-name cannot change after deployment: set it back to {name}"
RESTART_ALONE = (
    "Add a unit to apply {options}: restarting Redis would lose the only copy of the data"
)
NOT_APPLIED = "{option} is not applied: {reasons}"
TOO_FEW_DATABASES = (
    "{file} was written with more than {databases} databases: raise the databases option to match"
)
MEMORY_FULL = (
    "Redis rejects writes, the data has reached {size} MiB: raise maxmemory or memory, or set an "
    "evicting maxmemory-policy"
)
CONTAINER_FULL = "Redis rejects writes, its container is out of memory: raise the memory limit"
SIZE_NEEDS_TRUST = "{option} needs trust: run juju trust {app} --scope=cluster"
SIZE_REFUSED = "Kubernetes refuses {options}: {reason}"
SIZE_WAITS = "Waiting for {unit} before the pods restart for {options}"
SIZE_HAS_CONSTRAINT = "{options} is not applied: the constraint {constraint} sets the limit"
MEMORY_BELOW_MAXMEMORY = "{options} is not applied: maxmemory needs {size}, or must be lowered"
MEMORY_BELOW_DATA = "{options} is not applied: the data of {unit} needs {size}"
MEMORY_NEEDS_REWRITE = "{options} needs a rewrite of the append-only file, but {reason}"
SIZE_LACKS_ROOM = "{options} is not applied: {size} too much for {reason}"
SIZE_UNSCHEDULABLE = "No node has {options} for {unit}, lower it or add a node: {reason}"
SIZE_REJECTED = "Kubernetes rejects the pod of {unit} with {options}: {reason}"
VOLUME_NOT_EXPANDABLE = "{options} is not applied: the storage class cannot expand"
MEMORY_EVICTS = "Evicting keys before the pods restart for {options}"
VOLUME_IGNORED = "{options} is not applied: no storage driver resizes the volume of {unit}"
VOLUME_GROWS = "Growing the volume of {unit} to {options}"
FULL_VOLUME_GROWS = "Primary rejects writes, its volume is full. {reason}"
VOLUME_AWAITS_RESTART = "Restarting the pods one at a time, which {options} needs"
VOLUME_BELOW_OPTION = "The file system has {size}, less than volume-size={needed}"
MAXMEMORY_LOWERED = "The container is nearly out of memory, so maxmemory is lowered"
FORK_ENDED = "A snapshot or rewrite ran out of memory and was ended: raise memory, or write less"
# The pods do not restart for more memory while a replica syncs, so the writes have to ease first.
SYNC_LACKS_MEMORY = (
    "Full sync starts over, {unit} lacks memory: pause writers until it ends, then raise memory"
)
SYNC_OVERFLOWS = (
    "Full sync starts over, writes overflow the buffer of {unit}: pause writers until it ends"
)
FRAGMENTED = "maxmemory is lowered, since memory is fragmented: delete this pod to restart Redis"
FRAGMENTED_FULL = (
    "Redis rejects writes, its memory is fragmented: restart it by deleting the pod of {unit}"
)
MANY_CLIENTS = (
    "All {most} client connections are in use, and new ones are closed: raise maxclients, or set "
    "timeout for idle ones"
)
REFUSED_SETTING = "Redis rejected an option: {reason}"
TOO_MANY_CLIENTS = (
    "maxclients cannot be {value} with this limit of open files: set it to {most} or less"
)
TOO_FEW_FILES = "Redis may open too few files for any maxclients: raise the limit on its node"
MODULE_STAYS = "Cannot disable a module, so add it to modules again: {reason}"
REFUSED_SECRET = "Juju rejected a secret: {reason}"
NO_FILES = "Not enough certificates found: attach {files} or relate certificates"
"""Do not change the start of this message: users' scripts match on it."""
NOT_PEM = "{name} is not in PEM format: convert it with openssl, or save it as UTF-8"
PEM_LABEL = "{name} has a block labelled {label}: convert it with openssl x509"
PEM_ESCAPES = r"{name} has escapes such as \n: replace them with line breaks"
NOT_A_CERTIFICATE = "{name} is not a certificate in PEM format"
NOT_A_KEY = "{name} is not an unencrypted private key in PEM format"
WEAK_KEY = "{name} is too short: use an RSA key of {bits} bits or more"
NOT_FIRST = "{certificate} must start with the server certificate that matches {key}"
OTHER_KEY = "{key} does not match {certificate}"
NOT_SIGNED = "{certificate} is not signed by {authority}: add the certificate of {missing}"
NO_ROOT = "{authority} does not chain to a root CA: add the certificate of {missing}"
ATTACH_ROOT = "The certificates provider sent no root CA: attach {missing} as ca-cert-file"
REQUEST_REFUSED = "The certificates provider refused the request: {reason}"
DAMAGED_PEM = "{name}: certificate number {number} is damaged"
CLIENT_AUTH_NEEDS_TLS = "tls-auth-clients needs enable-tls: turn both on, or both off"
CLIENT_CA_NO_KEY = "tls-client-ca: the secret needs the key tls-ca"
CLIENT_CA_TOO_LARGE = "tls-client-ca: tls-ca is larger than {most} KiB: keep only your own CAs"
HAS_EXPIRED = "{name} expired on {date}: {subject}"
NOT_VALID_YET = "{name} is not valid before {date}: {subject}"
OLD_LIBRARY = (
    "{apps} uses an old redis library: use valkey-client, or add it to "
    "applications-without-password"
)
OLD_LIBRARY_TLS = (
    "{apps} uses an old redis library without TLS: use valkey-client, or add it to "
    "applications-without-tls"
)
PLAIN_PORT_CONFLICTS = "tls-auth-clients conflicts with applications-without-tls: reset one"
PLAIN_PORT_EXTERNAL = (
    "applications-without-tls needs the Services {app} and *-replicas-plain to be ClusterIP"
)
OLD_LIBRARY_EXPOSED = (
    "{apps} uses an old redis library without passwords: use valkey-client, or set "
    "expose-external to false"
)
EXPOSE_WHILE_OPEN = (
    "expose-external needs passwords: set it to false, or "
    "applications-without-password to none ({apps})"
)
EXPOSE_NEEDS_TRUST = (
    "expose-external needs a Service: run juju trust {app} --scope=cluster, or create one yourself"
)
EXPOSE_REFUSED = "Cannot update the expose-external Services: {reason}"
BAD_REQUEST = "{app} sent an invalid valkey-client request: {why}"
STORE_LACKS = "Missing or invalid backup storage credentials: set {options} on the integrator"
STORE_PROTECTED = (
    "The bucket refuses the overwrites of continuous backup: use versioning instead of a "
    "retention or immutability policy"
)
MANY_STORES = "More than one backup storage integrator related; relate exactly one"
NO_EVIDENCE = (
    "Writes are refused: no unit is known to have every write confirmed by WAIT. Choose one with "
    "the force-failover action"
)

# Notes on settings, shown in an active status.

NO_LIMIT = (
    "maxmemory is a percentage, but the container has no memory limit: set maxmemory to a size "
    "such as 2G, or to 0"
)
BY_HAND = "Changed at runtime, until a restart or a change of the option: {settings}"

# Waiting statuses: these resolve without the operator.

AWAITS_EVIDENCE = (
    "Failover waits for {units}: {primary} may lack writes confirmed by WAIT; see force-failover"
)
FAILING_OVER_TO_SUCCESSOR = "Failing over to {unit}: {primary} may lack writes confirmed by WAIT"
UNADMITTED = (
    "Too few replicas for writes: {new} is empty, and cannot sync without an answer from {units}"
)
SOURCE_NO_LINK = "Read-only: waiting for the replication link to {source}"
NO_UNITS = (
    "No units: add some with juju scale-application, unless the application is being removed"
)
NO_PEERS = "Waiting for Juju to set up the peer relation"
NO_PEBBLE = "Waiting for Kubernetes to start {containers}"
NO_PASSWORDS = "Waiting for Juju to return the secret with the passwords"
FIRST_START = "Waiting for the first primary to start"
NO_PRIMARY = "Waiting for the leader to choose a primary"
ADOPTING = "Adopting the data of another deployment"
ADOPTION_WAITS = "Adopting the data of another deployment: waiting for {units}"
NO_LEGACY_REPORT = "Waiting for {units} to report the data of the previous charm"
NO_CERTIFICATE = "Waiting for the certificate of {unit} from the certificates relation"
OLD_UNITS_SILENT = (
    "Waiting for an old unit to say whether it uses TLS: if it lasts, set enable-tls only after "
    "the refresh"
)
NO_CERTIFICATE_FILES = "Waiting for Juju to return the certificate files"
CLIENT_AWAITED = "Waiting for all units of {apps} to announce their support for passwords"
SERVICE_AWAITED = "No address for {apps} until Kubernetes updates the Service: {reason}"
EXPOSE_PENDING = "Waiting for Kubernetes to assign an external address to the Service {service}"
EXPOSE_FAILED = "Waiting for Kubernetes to update the expose-external Services: {reason}"
NO_SENTINEL = "Waiting for Sentinel to answer on port {port}"
SENTINEL_STOPPED = "Waiting for Sentinel to answer: its service is not running"
NO_REDIS = "Waiting for Redis..."
"""Do not change this message: users' scripts match on it."""
REDIS_HANGS = (
    "Waiting for Redis... It hangs: unless a long command is running, delete the pod {pod}"
)
"""Keep the prefix "Waiting for Redis...": users' scripts match on it."""
FEW_SENTINELS = (
    "Waiting for majority: {answer} of {all} Sentinels answer, {needed} are needed; "
    "no answer from {units}"
)
"""Keep the prefix "Waiting for majority" here and below: users' scripts match on it."""
FEW_DISCOVERED = (
    "Waiting for majority: Sentinel of {unit} has discovered {met} of {all}, {needed} are needed"
)
FEW_REACHABLE = (
    "Waiting for majority: Sentinel of {unit} lists {all} and reaches fewer than {needed}"
)
NO_AGREEMENT = "Waiting for majority: the Sentinels disagree on the primary: {units}"
FAILING_OVER = "Failover in progress: another unit is taking over from {unit}"
NOT_REWRITTEN = (
    "Cannot take over: Redis failed to rewrite its append-only file; see kubectl logs {pod} "
    "-c redis"
)
PRIMARY_DOWN = "The primary {unit} is down: waiting for the failover"
PRIMARY_UNREACHED = "The primary {unit} answers the Sentinels, but not the charm on {own}"
SENTINEL_MISSES_PRIMARY = "The primary {unit} accepts writes, but Sentinel of {own} flags it down"
PRIMARY_ALONE = (
    "The primary {unit} is down, and no replica can take over: waiting for it to come back"
)
OR_FORCE_FAILOVER = "{status}; see force-failover"
PRIMARY_DOWN_NO_ROOM = (
    "Primary {unit} is down, replica volumes are full: bring it back, or make room and lose its "
    "last writes"
)
PRIMARY_CANNOT_PERSIST = (
    "The primary {unit} cannot write to its volume, and no replica can take over: check the free "
    "space on all units"
)
PRIMARY_LOADING = "The primary {unit} is loading its data: waiting for it to answer"
UNITS_REFUSE = (
    "Cannot authenticate to {units}: see the unit status; another application may have the address"
)
PRIMARY_REFUSES = "The primary {unit} returned an error: see its unit status ({reply})"
PRIMARY_IS_REPLICA = "The Sentinels report {unit} as primary, but it is a replica of {other}"
OUTSIDE_PRIMARY = (
    "The Sentinels promoted {host}, which is not a unit: waiting for a unit to take over"
)
NO_LINK = "Waiting for the replica to sync with {unit}"
TOO_FEW_IN_SYNC = "Primary rejects writes: {synced} of {needed} required replicas in sync"
PRIMARY_FENCED = "Primary rejects writes; the status action says why"
PRIMARY_MISMATCH = (
    "Sentinel of {unit} reports {named} as primary, but the leader expects {recorded}"
)
STALE_UNITS = "Sentinel of {unit} has stale entries for {others}"
NOT_DISCOVERED = "Sentinel of {unit} has not discovered {others}"
OTHER_QUORUM = "Sentinel of {unit} has quorum {quorum}, expected {needed}"
LEAVING_WAITS = "Removing unit: {reason}"
DEPARTING_PRIMARY_FAILS = "{cause}: its unit is being removed, and must hand over first"

# Maintenance: an operation is in progress, and none of the above applies.

STARTING, ADDING_UNITS, RESTARTING_UNITS = "Starting", "Adding units", "Restarting units"
UNITS_READY = "{change}: {done} of {all} units are ready"
UNITS_AWAITED = "{change}: waiting for all units to be ready"
SIZE_AWAITED = "Starting: each pod is replaced once, to get its memory and CPU"
REMOVING_UNITS = "Removing {units}"
LEADER_STOPPING = "The pod of the leader {unit} is restarting: see the statuses of the units"
SOURCE_CHECKED = "Checking {source}"
SOURCE_PREPARED = "Read-only: preparing to replicate from {source}"
SOURCE_COPIED = "Read-only: full sync from {source} in progress"
LOADING = "Redis is loading its data"
LEAVING = "Removing unit"
STOPPING = "The pod is stopping"
ROTATING = "Rotating passwords"
REPLACING_CERTIFICATE = "Replacing the units' client certificate"
REPLACING_CERTIFICATE_WAITS = "Replacing the units' client certificate: waiting for {units}"
ROTATING_WAITS = "Rotating passwords: waiting for {units}"
ROTATING_CLIENT = "Rotating passwords: waiting for {apps} to use the new one"
EXPOSE_OPENING = "Enabling external access"
EXPOSE_WAITS = "External access will change once all units have applied {option}"
EXPOSE_KEEPS_TLS = "TLS stays on until the expose-external Services match the options"
EXPOSE_CLOSING = "Disabling external access"
SETUP_WAITS = "Checking modules and redis-conf: waiting for all units to be ready"
RESTARTING = "Restarting Redis to apply {options}: waiting for {units}"
BACKUP_BEGINS = "Creating database backup..."
BACKUP_RUNS = "Creating database backup: {percent}%, {rate} MB/s"
RESTORE_BEGINS = "Restoring data..."
RESTORE_RUNS = "Restoring data: {percent}%, {rate} MB/s"
RESTORE_REPLAYS = "Restoring a point in time: {percent}% of later writes replayed"
DRY_RUN_RUNS = "Dry run, no data changes. {progress}"
RESTORE_LOADS = "Restoring data: Redis is verifying and loading it"
CLIENT_AUTH_CHANGES = "Applying tls-auth-clients and the trusted CAs: waiting for {units}"
PLAIN_PORT_OPENS = "Opening port {port} without TLS: waiting for {units}"
TLS_CHANGES = "Turning TLS {on_or_off}: waiting for {units}"

# Other notes shown in an active status.

QUORUM_NOT_IN_EFFECT = "failover-quorum is not in effect: {reason}"
QUORUM_UNCONFIRMED = "failover-quorum: the primary does not see three units yet"
WRITES_MAY_BE_LOST = "Writes may be lost: a failover was forced at {time} UTC"
QUORUM_IO_THREADS = "With io-threads, a crash of the primary may lose writes confirmed by WAIT"
QUORUM_LACKS_VOTES = "failover-quorum lacks votes: {reason}"
DEGRADED = "Degraded"
NO_REDUNDANCY = "Degraded, cannot survive another failure"
ONLY_COPY = "only {unit} has the data"
ONE_COPY = "One copy left"
"""Replaces ONLY_COPY before a message that needs the room."""
NO_ANSWER_FROM = "no answer from {units}"
REDIS_TO_START = "waiting for Redis to start on {units}"
UNITS_TO_SYNC = "waiting for {units} to sync"
UNITS_INELIGIBLE = "{units} cannot take over yet"
SYNC_WAITS = "waiting for {unit} to send the data"
SYNC_RECEIVES = "receiving the data, {size} MiB so far"
SYNC_LOADS_KEYS = "loading the data, {keys} keys"
SYNC_LOADS_FILE = "loading the data, {percent}%"
SYNC_WRITES_AOF = "in sync, writing its append-only file, {percent}%"
UNITS_STARTING = "Adding units: waiting for {units} to start"
FOLLOWS = "follows {source} as a read-only standby"
SOURCE_WARNING = "source warning: {warning}"
SOURCE_UNWATCHED = "cannot check the former source for writes: {reason}"
OPEN = "Redis is open without a password for {apps}"
OPEN_STILL = (
    "Redis is still open without a password for {apps}: set applications-without-password to "
    "them, or to none"
)
PLAIN_PORT_OPEN = "Port {port} is open without TLS for {apps}"
EXPOSED_PLAIN = "Redis is exposed outside the cluster without TLS: set enable-tls"
EXPIRES_SOON = "The certificate of {unit} expires on {date}"
SERVICE_STALE = "The Service {app} may route to a replica, since its update failed: {reason}"
POD_HOST = (
    "Clients have a pod's address, which a failover changes; the Service cannot be used: {reason}"
)
OUTSIDE_REPLICA = (
    "{hosts} replicates from the primary and is not a unit: stop it, or keep its "
    "replica-priority at 0"
)
REPLICAOF_UNDONE = "REPLICAOF {address} on the primary was reverted at {time} UTC; no data changed"
REPLICAOF_COPIED = (
    "REPLICAOF {address} on the primary replaced all data (reverted at {time} UTC): restore a "
    "backup"
)
ROLLBACK_SAFE = "Refresh to {new}: rollback to {old} is safe while {unit} is the primary"
ROLLBACK_UNSAFE = (
    "Refresh to {new}: the primary {unit} runs it, so rollback to {old} is no longer possible"
)
REFRESHING = "Charm refresh in progress: waiting for {units}"
OPTIONS_AWAIT_REFRESH = "Waiting for the refresh of {units} to apply {names}"
REFRESH = "Refresh"
POD_UPDATE = "Pod update"
OPTION_CHANGE = "Applying {option}"
REFRESH_WAITS = "{change}, {done} of {all} pods: {reason}"
REFRESH_PAUSED = "{change} paused, {done} of {all} pods: juju run {unit} resume-refresh"
REFRESHED_AHEAD = "Refreshed out of order: {units}"
HELD_WITHOUT_HOOKS = "Juju runs no hooks or actions on {units}"
ROLLBACK_IN_ACTION = "Rollback: see juju run {unit} status"
ROLLBACK_IN_YAML = "Rollback: see juju status --format=yaml"
ROLLBACK_NEEDS_BASE = "A rollback needs --base {base} --force-base"
NO_ROLLBACK = "A rollback is no longer possible"
PAUSE_NEEDS_TRUST = (
    "pause-after-unit-refresh needs trust: run juju trust {app} --scope=cluster, or set it to none"
)
SHARED_NODE = "Most units share one node: run the status action to spread them ({node})"
STORE_AWAITED = "Waiting for the backup storage integrator to publish its settings and keys"
LEADER_BLOCKED = "{unit} is blocked: {reason}"
WHY_LEADER_DEPARTS = "the leader is being removed, and has no access to a store"
ARCHIVER_STALLED = "Continuous backup is stalled: {reason}"
BACKUP_GAP = "Continuous backup has a gap before {time}; see list-backups"
STREAM_UNLIMITED = (
    "Continuous backup has stored {days} days of writes, and none expire: set {options}"
)
BACKUP_FAILED = "Backup {name} failed: {reason}"
"""Also used as an action failure."""
RESTORE_FAILED = "{target} was not restored: {reason}"
"""Also used as an action failure."""
RESTORED = "{target} was restored"
DRY_RUN_PASSED = "Dry run of {target} passed: {keys} keys, {size}, in {seconds:.0f} s"
DRY_RUN_FAILED = "Dry run of {target} failed: {reason}"
"""Also used as an action failure."""
RESTORE_TEST = "Restore test {outcome} at {time}: {details}"
RESTORE_TEST_NOTE = "Restore test {outcome}, see the status action: {reason}"
COMMANDS_FAILED = "{count} replayed commands returned an error, the first: {first}"
"""Appended to RESTORED or DRY_RUN_PASSED, and returned by the ``restore`` action."""
FOREIGN_BACKUP = "the backup is from another application: {app} in model {model}"
"""Appended to RESTORED, and returned by the ``restore`` action."""
NOT_DELETED = "Old backups were not deleted: {reason}"
VOLUME_LOW = (
    "Low disk space, raise volume-size: rewriting the append-only file may need {needed} MiB, "
    "and has {room} MiB"
)
SLOW_VOLUME = "The volume is slow: Redis waited {seconds:.1f} s for a write"

# Action failures.

NOT_ON_LEADER = "Run this action on the leader"
NO_SUCH_UNIT = "{unit} is not a unit of this application; choose from {units}"
NOT_SWITCHED = "The primary has not changed: {reason}"
NO_FAILOVER_WAITS = "No failover is waiting: to change the primary, run switchover"
NOT_FORCED = "No unit was promoted: {reason}"
CONFIRM_FAILOVER = "Promoting {unit} may lose {risk}. Run again with confirm=true to accept that"
CHOOSE_UNIT = (
    "Sentinel has chosen {unit}, but promoting it may lose {risk}. See the comparison, and run "
    "again with unit set to your choice"
)
FORCED_NOT_SEEN = (
    "{unit} has not become the primary: {cause}. If it still does, that may lose {risk}"
)
WHY_FORCED_IS_LATE = "the failover has not ended within a minute"
NO_SOURCE = "Set the replicate-from option first"
NOT_CHECKED = "The source is still being checked: run the action again"
NOT_FOLLOWING_NOW = "Cannot start replicating now: {reason}"
NEEDS_CONSENT = "This application has data, which replication would replace: add replace-data=true"
SERVES_ALREADY = "Nothing to promote: this application is neither a standby nor fenced"
NEEDS_FORCE = (
    "This application is fenced and has no source, so another may accept writes: make sure that "
    "none does, then add force=true"
)
STANDBY_NOT_PROMOTED = "Not promoted: {reason}"
OUTCOME_UNKNOWN = "The promotion may have happened: run status. The pod agent crashed: {cause}"
NOT_WHILE_READ_ONLY = "the application is read-only: run promote-to-primary first"
NOT_NOW = "Do not refresh now: {reason}"
NOTHING_HELD = "No refresh is paused"
REFRESH_LOSES_DATA = (
    "A refresh erases the data of a single unit with persistence=none. To keep it, first add a "
    "unit or change persistence"
)
REFRESH_WITHOUT_TRUST = (
    "Without trust, Kubernetes may replace the next pod while the last one still syncs. One unit "
    "may then have the only copy of the data, and if its pod stops too, clients wait until it "
    "has restarted; with persistence=none the data is lost. To refresh one synced pod at a time, "
    "first run: juju trust {app} --scope=cluster"
)
HOLD_NEEDS_TRUST = "Pausing a refresh needs trust: run juju trust {app} --scope=cluster"
REFRESH_STAYS = (
    "The refresh stays paused: {reason}. To continue and risk data loss, add {check}=false"
)
REFRESH_STARTED = "The refresh is past its first unit: use resume-refresh"
NOTHING_FORCED = "Set at least one of {checks} to false"
NO_SUCH_USER = "Unknown user {user}; choose from {users}"
CHOSEN_ELSEWHERE = "The system-users option sets the password of {user}; change it there"
CHOSEN_UNKNOWN = "Correct or unset system-users first, since it may set these passwords: {problem}"
NO_SUCH_RELATION = "No application has the user {user}; existing users: {users}"
REVOKE_NEEDS_RELATION_USER = "revoke needs the user of a related application, such as relation-3"
STILL_ROTATING = "Password rotation is still in progress on {units}; try again in a moment"
CERTIFICATE_OR_USER = "Give either user or client-certificate, not both"
CERTIFICATE_REPLACED = "is being replaced; the application status shows the progress"
NOT_CONFIRMED = "This permanently deletes all data: confirm with application={app}"
NOT_ALL_LOST = "Cannot start empty: {reason}"
NOT_FOREIGN = "Nothing to choose: this unit has found no data of another deployment"
ADOPTION_RUNS = "The data of a volume is being adopted: see juju status"
ADOPTION_NEEDS_UNITS = "An adoption stops all units: first bring back, refresh or remove {units}"
STANDBY_CANNOT_ADOPT = "The source would replace this data: reset replicate-from first"
CONFIRM_ADOPTION = (
    "This permanently replaces all data of {app} with that on {unit}, written by {origin}: "
    "add confirm=true"
)
CONFIRM_DISCARD = (
    "This permanently deletes the data on {unit}, written by {origin}: add confirm=true"
)
NOT_LOADABLE = "No data is replaced, because the data on this volume does not load: {reason}"
UNKNOWN_ORIGIN = "an unknown deployment"
NOT_DAMAGED = "Nothing to repair on this unit"
NOT_REPAIRED = "Nothing is repaired, since a repair would leave less data than there is on {units}"
NOT_CONFIRMED_BYTES = "This truncates {bytes} of {total} bytes: confirm with bytes={bytes}"
NO_STORE = "No backup storage: integrate s3-integrator, azure-storage-integrator or gcs-integrator"
JOB_RUNS = "A backup or restore is already in progress on this unit"
NO_JOB = "No backup is in progress on this unit"
TOO_LATE = "Too late to cancel: the unit status will show the result"
NOT_LISTED = "The backups could not be listed: {reason}"
LIST_CUT = "only the newest {listed} of {all} backups are listed, {detailed} with details"
"""A warning in the results; the action still succeeds."""
HISTORY_CUT = "only {listed} of {all} {what} are listed"
PERIODS_NOT_LISTED = "the recovery windows could not be listed: {reason}"
NOTHING_TO_RESTORE = "Specify what to restore: backup-id or restore-to-time"
BAD_TIME = (
    'restore-to-time is not a valid timestamp: use "2026-07-20 12:30:00" for UTC, add an offset '
    "such as +02:00, or use latest"
)
TIMELINE_ALONE = "timeline needs restore-to-time: a timestamp, or latest"
PASSWORDS_REFUSED = "Juju did not return the passwords; try again in a moment"
PASSWORDS_NOT_MADE = "The leader has not created the passwords yet; try again in a moment"

# Reasons for LEAVING_WAITS, NOT_NOW and NOT_SWITCHED.

WHY_NO_PASSWORDS = "Juju did not return the passwords"
WHY_NO_CERTIFICATE_FILES = "Juju did not return the certificate files"
WHY_UNITS_UNKNOWN = "Juju did not return the list of units"
WHY_OBJECTS = "an object in Kubernetes is not as wanted yet"
WHY_NO_KUBERNETES = "the primary Service does not route to the primary yet"
WHY_VOLUME_UNREAD = "the data on the volume has not been inspected yet"
WHY_CHANGED = "the state of the servers has changed during the hook"
WHY_FIRST_RECORD = "the leader is recording the first primary"
WHY_RESTORING = "a restore is in progress"
WHY_ROTATING = "password rotation is in progress"
WHY_NO_ANSWER = "Redis or Sentinel does not answer"
WHY_NOT_SERVING = "Redis is not ready yet"
WHY_NO_WRITES = "the primary rejects writes"
WHY_NOT_COMPLETE = "Sentinel has not discovered all units yet"
WHY_SILENT_PRIMARY = "the Redis of this unit is the primary and does not answer"
WHY_HANDOVER_FAILS = "the handover fails: {reason}"
WHY_NO_SUCCESSOR = "no remaining unit is the primary yet"
WHY_STILL_FAILS_OVER = "the Sentinel of this unit is still running a failover"
WHY_NO_MAJORITY = "the Sentinels have no majority"
WHY_FAILING_OVER = "a failover is in progress"
WHY_OWN_HANDOVER = "{unit} is being removed and runs its own switchover"
WHY_NOT_READ_ONLY = "the primary is not read-only yet, or Sentinel failover is not suspended yet"
WHY_NOT_NAMED = "the Sentinels do not report the new primary yet"
WHY_NO_OTHER = "waiting for the primary to come back, since no replica is eligible"
WHY_NO_ROOM = "waiting for the primary to come back, since no other unit has room on its volume"
WHY_UNGUARDED = "waiting for the pod of {unit}, since it may still accept writes"
WHY_DATA_UNKNOWN = "waiting for all units to report their data: no report from {units}"
WHY_DATA_EXISTS = "data exists, or is about to be synced, on {units}"
WHY_NEVER_BEGAN = "the first primary has not started yet, and does not need this action"
WHY_NEWEST = "waiting for the unit with the newest data to take over"
WHY_DEPARTING_COPY = "the remaining units are empty, waiting for {unit} to take over"
WHY_NOT_NOTICED = "some Sentinels have not noticed yet that the primary is down: {units}"
WHY_NOBODY_FIT = "no replica can take over: {units}"
WHY_NOT_ALL_FIT = "some replicas could not take over: {units}"
WHY_LEAVES = "units are being removed: {units}"
WHY_REFRESHING = "a refresh is in progress, waiting for {units}"
WHY_PAUSED = "the replacement of the pods is paused: run resume-refresh"
WHY_REPLACED = "Kubernetes is replacing the pod of {unit}"
WHY_NOT_STARTED = "Redis or Sentinel has not started on {unit}"
WHY_IMAGE_LACKS = "the image has no {names}"
WHY_EXITS = '{server} fails with "{words}"'
WHY_NOT_JOINED = "{unit} cannot take over yet"
WHY_MIXED = "a refresh is in progress, units run different versions: {versions}"
WHY_RESTARTS = "Redis is being restarted to apply {options}"
WHY_SETUP = "modules or redis-conf are being applied"
WHY_TLS = "TLS or tls-auth-clients is being turned on or off"
WHY_CERTIFICATE_PENDING = "the certificate of this unit has not been issued yet"
WHY_SENTINEL_RESTARTS = "the Sentinel of this unit is about to restart"
WHY_HANDOVER_RUNNING = "another unit is running a switchover"
WHY_STALE = "Sentinels have stale entries for {units}"
WHY_OUT_OF_TIME = "the hook ran out of time"
WHY_STUCK = "the last change has not taken effect yet"

# Reasons for BACKUP_FAILED, RESTORE_FAILED and NOT_LISTED.

JOB_SLOW = "no answer within {seconds:.0f} s"
JOB_UNFINISHED = "it did not finish"
JOB_DIED = "its process was killed or crashed"
JOB_CRASHED = "unexpected error, see juju debug-log: {error}"
JOB_CANCELLED = "it was cancelled"
NO_SUCH_BACKUP = "the store has no such backup; list-backups shows all"
BACKUP_EXISTS = "another backup started in the same second"
BAD_MANIFEST = "{file} is corrupt; delete it to restore the backup without checksum verification"
NO_PERIOD = "the store has no recovery window from continuous backup"
NO_SUCH_TIMELINE = "no recovery window has that timeline; list-backups shows all"
NOT_A_BASE = "backup {name} is not a base backup"
BASE_TOO_NEW = "backup {name} is newer than that time"
MANY_SOURCES = "the store has recovery windows of several other applications: choose a timeline"
BEFORE_PERIODS = "the earliest restorable time is {first}"
AFTER_PERIODS = "the latest restorable time is {last}"
IN_GAP = "that time is in a gap: the nearest restorable times are {last} and {first}"
SEGMENT_MISSING = "a segment is missing: {name}"
SEGMENT_DAMAGED = "a segment is damaged: {name}"
BACKUP_TRUNCATED = "object {name} is truncated: it has {size} of {expected} bytes"
BACKUP_CORRUPT = "object {name} is corrupt: its SHA-256 does not match the manifest"
STORE_UNREADABLE = "the store cannot be read: {reason}"
NO_BACKUP_TO_TEST = "the store has no backup of this application"
NO_POINT_TO_TEST = "no recovery window of this application reaches the present"
BAD_TIMELINE = "{file} is corrupt, so its timeline is skipped"
NO_BASE = "timeline {name} has no base backup, so it is skipped"

# Reasons for BAD_REQUEST.

WHY_BAD_VERSION = "its version is neither v0 nor v1"
WHY_NOT_A_LIST = "requests is not a JSON list of objects"
WHY_BAD_ID = "a request has no unique request-id of letters and digits"
WHY_TOO_MANY = "there are more than {most} requests"
WHY_BAD_PREFIX = (
    "a resource is not a key prefix of letters, digits and _.:/@- with an optional trailing *"
)
WHY_OWN_NAME = "a request cannot choose the name or password of its user"
WHY_BAD_PERMISSIONS = "entity-permissions is not a list of privileges with the resource_type acl"
WHY_OUTSIDE_PREFIX = "{pattern} is outside the prefix {prefix}"
WHY_NO_RULE = "a token is not an ACL rule such as +get, -@write, ~keys:* or &channels:*"
WHY_BAD_KEYS = "a pattern is empty, or has a quote, comma, parenthesis or unusual character"
WHY_BAD_CHANNELS = "a channel pattern may match the charm's channels: use a different prefix"
WHY_NO_DATABASE_RULES = "the charm does not support rules for databases, such as db=0"
WHY_NO_COMMAND = "the rules allow no command: add one, such as +@read"
WHY_UNKNOWN_COMMAND = "Redis does not know the command or category of {rule}"
WHY_RESERVED = "{rule} is reserved for the charm and the administrator"
WHY_NEEDS_ALL_KEYS = "{rule} ignores key patterns, so it needs access to all keys"
WHY_NOT_REVIEWED = (
    "{rule} of a module may reach keys outside the patterns, so it needs access to all keys"
)
WHY_LONG_RULES = "the rules are longer than {most} characters"
BAD_LINES = "{lines} of {key}: {why}"
BAD_USER = "user {user}: {why}"
WHY_DEFAULT = "remove it, the charm manages default"
WHY_DEFAULT_PASSWORD = "remove it, and set the password of default with system-users"
WHY_ADMIN = "rename {name}, or remove it and use default"
WHY_CHARMS_NAME = "rename {name}, since the charm uses that name"
WHY_ADMIN_COMMAND = "remove {rule}, which only the administrator default may have"
WHY_NO_USER_LINE = "it does not start with user and a name of up to 64 letters, digits and _.@:-"
WHY_NOT_ON = "it has neither on nor off, so Redis would disable the user: add one of them"
WHY_OFF_AND_ON = "it has both off and on: remove one of them"
WHY_BAD_DIGEST = "a token that starts with # or ! is not a SHA-256 hash of 64 hex digits"
WHY_PASSWORD_NOT_ADDED = "it removes a password that it has not added"
WHY_USER_TWICE = "there is another line for {user}"
WHY_NO_PASSWORD = "it has no password: add one after >"
WHY_BAD_PASSWORD = (
    "a password needs {least} to {most} ASCII characters without spaces, quotes or backslashes"
)
WHY_PREFIX_CHANGED = "a request has changed its key prefix (resource); its user keeps {resource}"

# Messages about failover-quorum.

WHY_QUORUM_NEEDS_PERSISTENCE = "it needs persistence"
WHY_QUORUM_NEEDS_UNITS = "it needs three units or more"
WHY_QUORUM_READ_ONLY = "the application is read-only"
WHY_DELETES_NOT_STORED = "the volume is full, and a restart would undo deletes"
WHY_QUORUM_AWAITS_DEPARTURE = "failover-quorum applies until the departing units are gone"
WHY_QUORUM_STARTS = "it starts when all units answer each other on port {port}"
WHY_QUORUM_AWAITS_REFRESH = "it starts after the refresh"
WHY_NO_VOTE = "no answer from {units} on port {port}"
WHY_SILENT = "the Redis of {unit} does not answer"
WHY_EMPTY = "{unit} has no data, and another unit has"
QUORUM_IN_EFFECT = "in effect: WAIT {replicas} confirms a write on a majority of {units} units"
QUORUM_AWAITS_MEMBERS = "{in_effect}; {units} cannot confirm writes yet"
AT_RISK = "writes that it lacks and {units} may have confirmed"
NO_RISK = "only confirmed writes that no unit has any more"

# Results of promote-to-primary. Stable: scripts may compare these values.

SOURCE_NOT_FENCED = "not held: make sure that no client writes to it"
SOURCE_SELF_FENCED = "holds its writes until it follows, or is promoted by force"
SOURCE_GUARDED = (
    "refuses writes until it restarts or fails over, or min-replicas-to-write is set back"
)
SOURCE_PAUSED = "pauses writes for a day, or until it restarts, fails over or gets CLIENT UNPAUSE"
SOURCE_PARTLY_GUARDED = "refuses writes, except those of scripts"
SOURCE_QUIET = "got no writes, but still accepts them"
LOST_UNFENCED = "what the source takes after {time} UTC, if anything: it could not be fenced"
LOST_BY_FAILURE = "not known, since a replicated command failed ({cause}): keys may be wrong"
LOST_SINCE = "what the source took after {time} UTC, if anything: {reason}"
LOST_UNKNOWN = "not known, since this unit has not seen the application in sync: {reason}"
NOT_SERVING_YET = "the primary does not accept writes yet: see the status"

# Advice of the status action. Juju does not apply new constraints until something else changes, so
# the command that spreads the units also makes a dummy change to the model configuration.

_spread = (
    "spread the units, which replaces all pods: juju set-constraints {app} "
    "$(juju constraints {app}) tags=anti-pod.app.kubernetes.io/name={app},"
    "anti-pod.topology-key=kubernetes.io/hostname && "
    "juju model-config extra-info=spread-$(date +%s)"
)
MAJORITY_ON_NODE = "A majority ({units}) shares the node {node}; " + _spread
ONLY_NODE = (
    "All units run on {node}, the only node that the charm can see. If the cluster has more, "
    + _spread
)
VOLUME_BELOW_MAXMEMORY = (
    "The volume has {size} MiB, and data up to maxmemory may need {needed} MiB: raise "
    "volume-size, or lower maxmemory"
)
ADVISE_UNITS = "Fewer than three units cannot fail over: juju scale-application {app} 3"
ADVISE_TRUST = "Drains and refreshes do not wait for a sync: juju trust {app} --scope=cluster"
ADVISE_BUDGET = (
    "Drains may not wait for a sync, because the PodDisruptionBudget {name} replaces the charm's: "
    "delete it, or exclude these pods from its selector"
)
ADVISE_MEMORY = "Redis has no memory limit: juju config {app} memory={size}"
ADVISE_CPU = "A busy node can starve Redis and cause a failover: juju config {app} cpu=1"
ADVISE_VOLUME = "The volume is too small for maxmemory: juju config {app} volume-size={size}"
ADVISE_BUFFER_LIMIT = (
    "redis-conf replaces the bound that fits {whose} buffers to the memory: "
    "remove client-output-buffer-limit {kind} from it"
)
ADVISE_STORE = "Backups have no object store: juju integrate {app} s3-integrator"
ADVISE_BACKUPS = "No backups are scheduled: juju config {app} backup-schedule=daily"
ADVISE_RESTORE_TESTS = "Restores are not tested: juju config {app} backup-verify-schedule=daily"
ADVISE_PLAIN_PORT = (
    "Port {port} is open without TLS for {apps}, and every user can log in there. Once they can "
    "use TLS: juju config {app} applications-without-tls=none"
)
PLAIN_PORT_UNRELATED = "applications-without-tls has no effect for {apps}: not related"
ADVISE_PASSWORD = (
    "Redis is open without a password for {apps}. Once they can log in: juju config {app} "
    "applications-without-password=none"
)

# The status action's writes-refused, if the primary's pod agent gives no reason.
REFUSES_FOR_REPLICAS = "replicas ({synced} in sync, {needed} needed)"
REFUSES_UNEXPLAINED = "unknown (it is fenced; {cause})"
NO_REASON_REPORTED = "its pod agent reports no reason"

# Why a replica cannot take over.

UNFIT_LOADING = "{unit} is loading its data"
UNFIT_SILENT = "{unit} does not answer"
UNFIT_PRIMARY = "{unit} is a primary itself"
UNFIT_FOLLOWS = "{unit} replicates from {other}"
UNFIT_NOT_IN_SYNC = "{unit} is not in sync yet"
UNFIT_AOF_INCOMPLETE = "{unit} has not written all data to its append-only file yet"
UNFIT_NOT_ELIGIBLE = "{unit} has replica-priority 0"
UNFIT_STOPPING = "the pod of {unit} is stopping"
UNFIT_SENTINEL_DISAGREES = "Sentinel of {unit} does not report the primary as up"
UNFIT_NO_SENTINEL = "Sentinel of {unit} does not answer"
UNFIT_SENTINEL = "Sentinel of {unit} has not seen the last failover yet"
UNFIT_NOBODY = "no other unit remains"

# Connection errors and error replies, which are also logged.

NODE_SILENT = "{host}:{port} does not answer: {error}"
NODE_REFUSED = "{host}:{port} refused: {error}"
NODE_LOADS = "{host}:{port} is loading its data"
