package control

import (
	"log/slog"
	"time"
)

// Decision is the result of one tick.
type Decision struct {
	Actions []Action
	Memory  Memory
	Pause   time.Duration // the longest time until the next tick

	// A rule could not be evaluated without Snapshot.Peers or Snapshot.Primary.
	NeedsPeers, NeedsPrimary bool
}

// Action is one change. Any action may fail, and the agent may die between two. So a step that depends on another is decided in
// a later tick, once a snapshot shows the effect of the first.
type Action struct {
	Kind  Kind
	Host  string
	Hosts []string
	Value int

	// The log line for a successful action. An empty message is not logged.
	Level   slog.Level
	Message string
	Fields  []any
}

// Kind is the type of an Action. The text completes "cannot …" in the log line for a failure.
type Kind string

// Actions on the Redis process. The Value of a start is the standby epoch.
const (
	StartPrimary       Kind = "start Redis as the primary"
	StartFencedPrimary Kind = "start Redis as a fenced primary"
	StartReplica       Kind = "start Redis as a replica"        // of Host
	StartEmptyReplica  Kind = "start Redis as an empty replica" // of Host; it loads from the socket instead of the AOF
	Stop               Kind = "stop Redis"                      // it is started again
	Kill               Kind = "kill Redis"                      // likewise
	KillStalled        Kind = "kill the stalled Redis"          // likewise; logs the cause of the stall
)

// Requests to the local Redis.
const (
	SetGuard           Kind = "set min-replicas-to-write" // to Value; a fence that was raised since the snapshot stays
	SetPriority        Kind = "set replica-priority"      // to Value
	SetEpoch           Kind = "set the term in Redis"     // to Value
	ResumePings        Kind = "reset repl-ping-replica-period"
	ServeStaleData     Kind = "turn on replica-serve-stale-data"
	EnableAOF          Kind = "turn on the append-only file"
	RewriteAOF         Kind = "rewrite the append-only file"
	MeasureData        Kind = "measure the data"             // by a dump that is not stored; the result is Volume.MeasuredBytes
	SuspendAOF         Kind = "suspend the append-only file" // turns it off, and keeps the files
	ReplaceAOF         Kind = "replace the append-only file" // turns it off, and deletes the files, if it is this unit's turn
	DisableSocketLoad  Kind = "turn off repl-diskless-load"
	EnableCompression  Kind = "turn on rdbcompression"
	DisableCompression Kind = "turn off rdbcompression"
	ResetStats         Kind = "reset the count of failed commands"
	Resume             Kind = "unpause writes"
	CloseReplicaLinks  Kind = "close the replication links"
	CloseClient        Kind = "close a connection"           // with the ID Value
	Follow             Kind = "replicate from the primary"   // Host
	StepDown           Kind = "step down"                    // like Follow, and sets replica-priority 0
	Promote            Kind = "become the primary again"     // REPLICAOF NO ONE
	UndoReplicaOf      Kind = "undo REPLICAOF"               // and tells the charm; Host is the address that was given
	JoinSource         Kind = "replicate from the source"    // through the relay
	LeaveSource        Kind = "disconnect from the source"   // REPLICAOF NO ONE
	EndTransfer        Kind = "end the transfer of a backup" // REPLICAOF NO ONE
	ConfirmFence       Kind = "confirm the fence to a standby"
)

// Requests to other pods. They run in the background, and none of them lowers a fence.
const (
	RequestFailover Kind = "request a failover"     // from the Sentinels of Hosts, until one accepts
	HandOver        Kind = "hand over to a replica" // one of Hosts, if any; it puts the fence back as it was
	SlowWrites      Kind = "slow the writes of the primary"
	WithdrawReplica Kind = "make a replica ineligible"      // Host
	OfferReplica    Kind = "make a replica eligible"        // Host
	ForgetLink      Kind = "reset the age of a broken link" // of Host, which Sentinel would refuse for it
	SendEpoch       Kind = "send the term to a replica"     // Value to Host
	Bootstrap       Kind = "start the first generation"     // these four are tasks of package quorum
	Campaign        Kind = "win the election"
	Maintain        Kind = "admit units to the generation"
	JoinUnchecked   Kind = "replicate without a generation" // from Host
)

// Files, and reports to the charm.
const (
	StoreEpoch       Kind = "store the term"                        // Value
	Quarantine       Kind = "set aside data that Redis cannot load" // before a full sync from Host
	ReportUnreadable Kind = "report data of an unsupported format"  // on Host or, if that is empty, on the volume
	CreateReserve    Kind = "reserve space on the volume"           // Value bytes
	ReleaseReserve   Kind = "release the reserve"
	RemoveSnapshot   Kind = "remove the superseded dump.rdb"
	DiscardPermit    Kind = "remove the permission to start as empty"
	ReportMemoryFull Kind = "report refused writes at maxmemory"
	ReportMemoryFree Kind = "withdraw the report on maxmemory"
	ReportReady      Kind = "report that Redis is ready"
	NotifyCharm      Kind = "notify the charm"
	Log              Kind = "log"
)

func (a Action) info(message string, fields ...any) Action {
	a.Level, a.Message, a.Fields = slog.LevelInfo, message, fields
	return a
}

func (a Action) warn(message string, fields ...any) Action {
	a.Level, a.Message, a.Fields = slog.LevelWarn, message, fields
	return a
}
