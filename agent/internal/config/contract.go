package config

import "time"

// Constants shared with the charm are tested against tests/contract/constants.json.

// Files written by root, that is, by the charm or a root service.
const (
	Dir             = "/etc/redis-k8s/"
	ClusterJSON     = Dir + "cluster.json"
	RedisBase       = Dir + "redis.conf"
	SentinelBase    = Dir + "sentinel.conf"
	Alarm           = Dir + "alarm"
	ArchiveProgress = Dir + "archive-progress.json" // progress of continuous backup
	StoppingMarker  = Dir + "stopping"              // exists while Pebble is stopping its services
	RequestPipe     = Dir + "requests"
	ServiceReport   = Dir + "service.json"
)

// PublicCAs is the CA bundle of the charm container, which the charm adds to the trust store of this one.
const PublicCAs = "/etc/ssl/certs/redis-k8s-public-cas.pem"

// Files used by package maintenance.
const (
	MaintenanceReport = Dir + "maintenance.json"
	TrustSignal       = Dir + "trust-signal" // written by the charm when trust may have changed
)

// The Redis user can write here, so root trusts nothing in this directory.
const (
	LiveDir = Dir + "live/"
	// RedisConf is Redis's own copy of RedisBase.
	RedisConf = LiveDir + "redis.conf"

	// Marker files with which the charm authorises an operation.
	EmptyPrimaryPermit = LiveDir + "may-start-empty"
	RepairPermit       = LiveDir + "may-repair"

	// Reports to the charm.
	DamageReport       = LiveDir + "damaged"
	UnreadableReport   = LiveDir + "unread"
	RedisExitReport    = LiveDir + "ended"
	SentinelExitReport = LiveDir + "sentinel-ended"
	FailoverReport     = LiveDir + "failover"
	ReplicaOfReport    = LiveDir + "replicaof.json"
	SentinelCertReport = LiveDir + "sentinel-serves"

	// QuorumWaiting exists while the local primary is waiting for the failover quorum. The exporter reads it.
	QuorumWaiting = LiveDir + "quorum-waiting.json"
)

// Paths on the persistent volume.
const (
	DataDir      = "/var/lib/redis/"
	SentinelConf = DataDir + "sentinel/sentinel.conf"
	Snapshot     = DataDir + "dump.rdb"
	// While OutdatedMarker exists, the files on the volume are older than the data in Redis.
	OutdatedMarker = DataDir + "outdated"
	// RestoreIncoming is the backup that a restore has received.
	RestoreIncoming = DataDir + "restore-incoming"
	// RestoreState holds the status of the latest restore until the charm has logged the outcome.
	RestoreState = DataDir + "restore-state"
	// StandbyEpochFile stores the latest StandbyEpoch known to this unit.
	StandbyEpochFile = DataDir + "term"
	// QuorumRecord stores the failover-quorum generations that this unit has joined and promised.
	QuorumRecord = DataDir + "quorum.json"
	// SourceReport holds the status of replication from the source, for the charm and the exporter.
	SourceReport = DataDir + "source.json"
)

// Values of replica-priority. Sentinel prefers the lowest non-zero value, so units rank before external replicas (100).
const (
	Eligible    = 1
	NotEligible = 0
)

const (
	PrioritySetting = "replica-priority"
	// GuardSetting implements the write guard: a primary with fewer replicas in sync refuses writes.
	GuardSetting  = "min-replicas-to-write"
	MaxLagSetting = "min-replicas-max-lag"
	// StartGuard is the min-replicas-to-write that fences a primary after a restart, in a network partition or during a handover.
	StartGuard = 1000
	// FailoverGuard is the min-replicas-to-write that fences the old primary during a failover.
	FailoverGuard = 1001

	PingSetting = "repl-ping-replica-period"
	// PingSeconds is the value of PingSetting outside a handover.
	PingSeconds = 1
)

// Constants for replication between a source and a standby application.
const (
	// StandbyEpochSetting is the Redis setting that carries the StandbyEpoch. It has no effect without Redis Cluster.
	StandbyEpochSetting = "cluster-link-sendbuf-limit"
	// ReadOnlyQuorum is added to the Sentinel quorum of a read-only application, to disable automatic failover.
	ReadOnlyQuorum = 1000
	// RelayPort is the local port on which the agent relays the source's stream to the standby's primary.
	RelayPort = 6381
	// StandbyPort is the port that the relay announces. It is invalid, so no Sentinel of the source monitors it.
	StandbyPort = 70044
	// StandbyUser is the ACL user that this charm issues to standbys. It subscribes to FenceChannel to fence the source.
	StandbyUser  = "charmed-follower"
	FenceChannel = "redis-k8s:yield"
	// ProbeKey is a key that never exists. Deleting it tests whether a source accepts writes.
	ProbeKey = "redis-k8s:probe"
)

// Constants for the failover-quorum option.
const (
	// QuorumPort is the port on which agents exchange votes.
	QuorumPort = 6382
	// ReplicationUser is the masteruser of replicas while failover-quorum is off.
	ReplicationUser = "replication"
	// GenerationUserPrefix is the prefix of the per-generation replication users. No other user name contains a slash.
	GenerationUserPrefix = ReplicationUser + "/"
	// FencedUser is a nonexistent user. Setting it as masteruser stops a replica from replicating.
	FencedUser = GenerationUserPrefix + "fenced"
)

const (
	// HandoverChannel implements the handover lock: the holder subscribes to it on the primary.
	HandoverChannel = "redis-k8s:handover"
	// StoppingChannel marks a stopping pod: its agent subscribes to it on the local Redis while delaying shutdown.
	StoppingChannel = "redis-k8s:stay"
	// WithdrawalName is the client name under which a stopping replica holds the handover lock. A stopping primary ignores it.
	WithdrawalName = "redis-k8s:withdrawal"

	// HelloChannel is the channel that Sentinels use to discover each other.
	HelloChannel = "__sentinel__:hello"

	// NoticeKey is the key of every Pebble notice.
	NoticeKey = "charmhub.io/redis-k8s/look-again"
)

const (
	// BackupPort is the port on which a restore serves the backup to the primary.
	BackupPort = 6380
	// DumpPort is the port that a dump announces. It is invalid, so Sentinel does not monitor the dump as a replica.
	DumpPort = 1 << 16
	// ArchiverPort is the invalid port that the archiver announces, so that Sentinel does not monitor it.
	ArchiverPort = DumpPort + 1
	// FirstValkeyFormat is the first RDB version that exists only in Valkey.
	FirstValkeyFormat = 80

	// SentinelWait is how long to wait for a Sentinel to report a change.
	SentinelWait = 3 * time.Second
)
