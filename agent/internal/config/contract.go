package config

import "time"

// Names, numbers and paths. Tests compare those that the charm knows too with tests/contract/constants.json.

// Written by root: the charm, or a service that runs as root.
const (
	Dir             = "/etc/redis-k8s/"
	ClusterJSON     = Dir + "cluster.json"
	RedisBase       = Dir + "redis.conf"
	SentinelBase    = Dir + "sentinel.conf"
	Alarm           = Dir + "alarm"
	ArchiveProgress = Dir + "archive-progress.json" // of continuous backup
	StoppingMarker  = Dir + "stopping"              // Pebble is stopping its services
	RequestPipe     = Dir + "requests"
	ServiceReport   = Dir + "service.json"
)

// PublicCAs is the CA bundle of the charm container, which the charm adds to the trust store of this one.
const PublicCAs = "/etc/ssl/certs/redis-k8s-public-cas.pem"

// Of the package maintenance.
const (
	MaintenanceReport = Dir + "maintenance.json"
	TrustSignal       = Dir + "trust-signal" // written by the charm when trust may have changed
)

// The Redis user can write here, so root trusts nothing in this directory.
const (
	LiveDir = Dir + "live/"
	// RedisConf is Redis' own copy of RedisBase.
	RedisConf = LiveDir + "redis.conf"

	// Permits of the charm.
	EmptyPrimaryPermit = LiveDir + "may-start-empty"
	RepairPermit       = LiveDir + "may-repair"

	// Reports to the charm.
	DamageReport     = LiveDir + "damaged"
	UnreadableReport = LiveDir + "unread"
	EndedReport      = LiveDir + "ended"
	SentinelEnded    = LiveDir + "sentinel-ended"
	FailoverReport   = LiveDir + "failover"
	ReplicaOfReport  = LiveDir + "replicaof.json"
	SentinelServes   = LiveDir + "sentinel-serves"

	// QuorumWaiting exists while the local primary waits for evidence. The exporter reads it.
	QuorumWaiting = LiveDir + "quorum-waiting.json"
)

// On the volume.
const (
	DataDir      = "/var/lib/redis/"
	SentinelConf = DataDir + "sentinel/sentinel.conf"
	Snapshot     = DataDir + "dump.rdb"
	// While OutdatedMarker exists, the files on the volume are older than the data in Redis.
	OutdatedMarker = DataDir + "outdated"
	// RestoreIncoming is the backup that a restore has received.
	RestoreIncoming = DataDir + "restore-incoming"
	// RestoreState has the status of the latest restore, until the charm has logged its end.
	RestoreState = DataDir + "restore-state"
	// TermFile has the latest Term that this unit has learnt.
	TermFile = DataDir + "term"
	// QuorumRecord has the generations that this unit has joined and promised.
	QuorumRecord = DataDir + "quorum.json"
	// SourceReport is read by the charm and the exporter.
	SourceReport = DataDir + "source.json"
)

// Values of replica-priority. Sentinel prefers the lowest number but 0, so it prefers a unit to an external replica (100).
const (
	Eligible    = 1
	NotEligible = 0
)

const (
	PrioritySetting = "replica-priority"
	// GuardSetting is the write guard.
	GuardSetting  = "min-replicas-to-write"
	MaxLagSetting = "min-replicas-max-lag"
	// StartGuard is the guard of a primary that restarted, was cut off or hands over.
	StartGuard = 1000
	// FailoverGuard is the guard of a primary that Sentinel is replacing.
	FailoverGuard = 1001

	PingSetting = "repl-ping-replica-period"
	// PingSeconds is the value of PingSetting outside a handover.
	PingSeconds = 1
)

// Of an application that is a standby or a source.
const (
	// TermSetting has the Term in each Redis. It has no effect without Redis Cluster.
	TermSetting = "cluster-link-sendbuf-limit"
	// HeldQuorum is added to the quorum of the Sentinels in a read-only term, so that they do not fail over by themselves.
	HeldQuorum = 1000
	// RelayPort is where the primary replicates from its own agent.
	RelayPort = 6381
	// FollowerPort is the port that the relay announces. It is invalid, so no Sentinel of the source monitors it.
	FollowerPort = 70044
	// FollowerUser is the user that this charm hands out to standbys. It subscribes to YieldChannel to fence the source.
	FollowerUser = "charmed-follower"
	YieldChannel = "redis-k8s:yield"
	// ProbeKey does not exist. The reply to its deletion shows whether a source accepts writes.
	ProbeKey = "redis-k8s:probe"
)

// Of the option failover-quorum.
const (
	// QuorumPort is where the agents ask each other for votes.
	QuorumPort = 6382
	// ReplicationUser is the user with which replicas log in without the option.
	ReplicationUser = "replication"
	// GenerationUserPrefix begins the name of the user of a generation. No other user has a slash in its name.
	GenerationUserPrefix = ReplicationUser + "/"
	// FencedUser exists on no Redis. A replica logs in with it while it must not replicate.
	FencedUser = GenerationUserPrefix + "fenced"
)

const (
	// HandoverChannel is where the holder of the handover lock subscribes, on the primary.
	HandoverChannel = "redis-k8s:handover"
	// StoppingChannel is where the agent of a stopping pod subscribes while it delays its exit, on the local Redis.
	StoppingChannel = "redis-k8s:stay"
	// WithdrawalName is the client name under which a stopping replica holds the handover lock. A stopping primary ignores it.
	WithdrawalName = "redis-k8s:withdrawal"

	// HelloChannel is where Sentinels find each other.
	HelloChannel = "__sentinel__:hello"

	// NoticeKey is the key of every Pebble notice.
	NoticeKey = "charmhub.io/redis-k8s/look-again"
)

const (
	// BackupPort is where a restore offers the backup to the primary.
	BackupPort = 6380
	// DumpPort is the port that a dump announces. It is invalid, so Sentinel does not monitor the dump as a replica.
	DumpPort = 1 << 16
	// RecorderPort is the same for continuous backup.
	RecorderPort = DumpPort + 1
	// FirstValkeyFormat is the first RDB version that exists only in Valkey.
	FirstValkeyFormat = 80

	// SentinelWait is how long to wait for a Sentinel to report a change.
	SentinelWait = 3 * time.Second
)
