package config

import "time"

// Constants shared with the charm are tested against tests/contract/constants.json.

// Files written by root, that is, by the charm or a root service.
const (
	Dir             = "/etc/redis-k8s/"
	ClusterJSON     = Dir + "cluster.json"
	RedisConf       = Dir + "redis.conf"
	SentinelBase    = Dir + "sentinel.conf"
	Alarm           = Dir + "alarm"
	ArchiveProgress = Dir + "archive-progress.json" // progress of continuous backup
	StoppingMarker  = Dir + "stopping"              // exists while Pebble is stopping its services
	RequestPipe     = Dir + "requests"
	HelpersStatus   = Dir + "helpers-status.json"
	// The charm writes TrustSignal when "juju trust" may have been run. The pod agent then retries forbidden Kubernetes requests.
	TrustSignal = Dir + "trust-signal"
)

// PublicCAs is where the charm copies the charm container's CA bundle, so that the workload container trusts the same CAs.
const PublicCAs = "/etc/ssl/certs/redis-k8s-public-cas.pem"

// Files that the Redis user can write. Processes that run as root must not trust them.
const (
	LiveDir = Dir + "live/"
	// LiveRedisConf is the file that Redis starts with: RedisConf plus the settings for the primary or replica role.
	LiveRedisConf = LiveDir + "redis.conf"
	// SentinelFallback exists, and replaces SentinelConf, if the volume could not be written when Sentinel last started.
	SentinelFallback = LiveDir + "sentinel.conf"

	// Marker files with which the charm authorises an operation.
	EmptyPrimaryPermit = LiveDir + "may-start-empty"
	RepairPermit       = LiveDir + "may-repair"

	RedisStatus    = LiveDir + "redis-status.json"
	SentinelStatus = LiveDir + "sentinel-status.json"
)

// ReadinessPort is the local port on which the supervisor of Redis answers Pebble's readiness check.
const ReadinessPort = 6383

// FencePath is the URL path at which the exporter tells the charm of any unit why the local primary refuses writes.
const FencePath = "/fence"

// Paths on the persistent volume.
const (
	DataDir      = "/var/lib/redis/"
	SentinelConf = DataDir + "sentinel/sentinel.conf"
	Snapshot     = DataDir + "dump.rdb"
	// While OutdatedMarker exists, the files on the volume are older than the data in Redis.
	OutdatedMarker = DataDir + "outdated"
	// SyncMarker dates from the start of a full sync, and exists until the replica hears from its primary after that.
	SyncMarker = DataDir + "full-sync"
	// RestoreIncoming is the file in which a restore stores the backup that it receives.
	RestoreIncoming = DataDir + "restore-incoming"
	// RestoreState holds the status of the latest restore until the charm has logged the outcome.
	RestoreState = DataDir + "restore-state"
	// StandbyEpochFile stores the latest StandbyEpoch known to this unit.
	StandbyEpochFile = DataDir + "term"
	// QuorumRecord stores this unit's election state for the failover-quorum option; see quorum.Record.
	QuorumRecord = DataDir + "quorum.json"
	// PositionFile says how far the AOF goes; see position.Position. It is moved and deleted with the AOF. An agent that does not
	// keep it current deletes it, as it does every temp-* file.
	PositionFile = DataDir + "appendonlydir/temp-position.json"
	// SourceReport holds the status of replication from the source, for the charm and the exporter.
	SourceReport = DataDir + "source.json"
	// ReserveFile holds no data. It occupies space that the agent frees when the volume has run out.
	ReserveFile = DataDir + "reserve"
)

// The free space that a volume needs is a share of its size, within two limits.
const MinFreeBytes, MaxFreeBytes, FreeShare = 1 << 20, 32 << 20, 16

// FullBelow returns the free space below which a volume counts as full.
func FullBelow(sizeBytes int64) int64 {
	return min(max(sizeBytes/FreeShare, MinFreeBytes), MaxFreeBytes)
}

// Values of replica-priority. Sentinel promotes the replica with the lowest non-zero value, so it prefers units to external
// replicas, which default to 100.
const (
	Eligible    = 1
	NotEligible = 0
)

const (
	PrioritySetting = "replica-priority"
	// GuardSetting is what the agent calls the "write guard". A primary refuses writes if fewer replicas than this are in sync.
	GuardSetting  = "min-replicas-to-write"
	MaxLagSetting = "min-replicas-max-lag"
	// ClientBoundSetting bounds the buffers of all clients together, and ReplyLimitSetting the replies of one client.
	ClientBoundSetting = "maxmemory-clients"
	ReplyLimitSetting  = "client-output-buffer-limit normal"
	// ReplicaLimitSetting bounds the writes that a replica has yet to receive.
	ReplicaLimitSetting = "client-output-buffer-limit slave"
	// TenacitySetting determines how long a command may wait for the eviction of keys.
	TenacitySetting = "maxmemory-eviction-tenacity"
	// StartGuard is a min-replicas-to-write value that can never be met, so the primary refuses all writes. It is set after a
	// restart, in a network partition and during a handover.
	StartGuard = 1000
	// FailoverGuard is the min-replicas-to-write value that blocks writes on the old primary during a failover. It differs from
	// StartGuard so that an agent can tell why writes are blocked.
	FailoverGuard = 1001

	StaleDataSetting   = "replica-serve-stale-data"
	CompressionSetting = "rdbcompression"
	SocketLoadSetting  = "repl-diskless-load"

	PingSetting = "repl-ping-replica-period"
	// PingSeconds is the normal value of repl-ping-replica-period. A handover raises the setting temporarily.
	PingSeconds = 1
)

// Redis Cluster settings that have no effect here. They are repurposed to tell other pods about the volume.
const (
	// WrittenAtSetting is the last write to the volume of a replica without a link, in Unix milliseconds.
	WrittenAtSetting = "cluster-node-timeout"
	// NotWritten is its value otherwise. It is the default of Redis.
	NotWritten = 15000
	// LacksVolumeSetting is "yes" while the volume is full or failing.
	LacksVolumeSetting = "cluster-replica-no-failover"
	// ShortOfRoomSetting is "yes" while the volume is so full that growth has stopped, or soon would.
	ShortOfRoomSetting = "cluster-allow-reads-when-down"
	// RoutineRewriteSetting is "no" while a replica rewrites an AOF that is complete. INFO shows the first rewrite the same way.
	RoutineRewriteSetting = "cluster-require-full-coverage"
)

// Constants for replication between a source and a standby application.
const (
	// StandbyEpochSetting is a Redis Cluster setting that has no effect here. It is repurposed to store the StandbyEpoch in
	// Redis.
	StandbyEpochSetting = "cluster-link-sendbuf-limit"
	// ReadOnlyQuorum is added to the Sentinel quorum of a read-only application, to disable automatic failover.
	ReadOnlyQuorum = 1000
	// RelayPort is a local port of the pod agent. In a standby application, the primary replicates from this port, and the agent
	// relays the connection to the source deployment.
	RelayPort = 6381
	// StandbyPort is the listening port that a standby announces to its source. It is deliberately out of range, so that the
	// source's Sentinels do not monitor the standby as a replica.
	StandbyPort = 70044
	// StandbyUser is the ACL user that this charm issues to standbys. A standby that is being promoted subscribes to FenceChannel
	// on its source, to ask the source to become read-only.
	StandbyUser  = "charmed-follower"
	FenceChannel = "redis-k8s:yield"
	// ProbeKey is a key that never exists. Deleting it tests whether a source accepts writes.
	ProbeKey = "redis-k8s:probe"
)

// Constants for the failover-quorum option.
const (
	// QuorumPort is the port on which agents exchange votes and positions.
	QuorumPort = 6382
	// ReplicationUser is the masteruser of replicas while failover-quorum is off.
	ReplicationUser = "replication"
	// GenerationUserPrefix is the name prefix of the ACL users for replication. The primary creates a new such user after each
	// election. The names cannot clash with other users, whose names never contain a slash.
	GenerationUserPrefix = ReplicationUser + "/"
	// FencedUser is a nonexistent user. Setting it as masteruser stops a replica from replicating.
	FencedUser = GenerationUserPrefix + "fenced"
	// BlankUser is another, with which a unit without a record starts. It shows that also where the agents cannot reach each other.
	BlankUser = GenerationUserPrefix + "new"
)

const (
	// HandoverChannel is a Pub/Sub channel on the primary that serves as the handover lock. Subscribing takes the lock.
	HandoverChannel = "redis-k8s:handover"
	// StoppingChannel is a Pub/Sub channel that shows other units that a pod is stopping. The pod's agent subscribes to the
	// channel on the local Redis for as long as it delays the shutdown.
	StoppingChannel = "redis-k8s:stay"
	// WithdrawalName is the Redis client name that a stopping replica's agent uses when it takes the handover lock. A stopping
	// primary ignores lock holders with this name, so that they cannot block its handover.
	WithdrawalName = "redis-k8s:withdrawal"

	// HelloChannel is the channel that Sentinels use to discover each other.
	HelloChannel = "__sentinel__:hello"

	// NoticeKey is the key of every Pebble notice.
	NoticeKey = "charmhub.io/redis-k8s/look-again"
	// WakeSocketPrefix and a container's name form the abstract socket on which the charm reaches that container's wake-charm.
	WakeSocketPrefix = "redis-k8s/wake/"
)

const (
	// BackupPort is the port on which a restore serves the backup to the primary.
	BackupPort = 6380
	// DumpPort is the listening port that the agent announces when it connects as a replica to take a backup. It is out of range,
	// so that Sentinel does not monitor the agent as a replica.
	DumpPort = 1 << 16
	// ArchiverPort is the out-of-range port that the agent announces when it connects as a replica for continuous backup.
	ArchiverPort = DumpPort + 1
	// MeasurePort is that of a dump that is only measured.
	MeasurePort = DumpPort + 2
	// FirstValkeyFormat is the first RDB version that exists only in Valkey.
	FirstValkeyFormat = 80

	// TransferTimeout limits how long the agent waits for Redis to connect as a replica, and how long the RDB transfer of a
	// restore may stall. After a timeout, the restore is abandoned and Redis keeps its old data.
	TransferTimeout = 5 * time.Second
	// SentinelWait is how long to wait for a Sentinel to report a change.
	SentinelWait = 3 * time.Second
)

// The executable of the agent, and the copy that the charm offers to both containers.
const Agent, SharedAgent = "/opt/redis-k8s/pod-agent", "/charm/container/pod-agent"

// CharmUID is the user that Juju gives a charm with "charm-user: non-root".
const CharmUID = 170

// RestoreOffsetLead is how far a restore advances the primary's replication offset. The jump ensures that servers with the restored
// data have higher offsets than servers with the old data, and so count as more up to date.
const RestoreOffsetLead = 1 << 30

// Names in Kubernetes that hooks use too.
const (
	StageLabel, UnjoinedStages = "redis-k8s/stage", "no-data synced"
	OwnAnnotations             = "redis-k8s/annotations"         // marks an external Service as the charm's
	RestartRequest             = "redis-k8s/restart-pods-before" // on the StatefulSet: pods up to this time need a restart
	PlainSuffix                = "-replicas-plain"               // of the replicas' Service for the plain port
)
