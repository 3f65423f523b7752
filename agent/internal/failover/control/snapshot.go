package control

import (
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// Snapshot is everything that the agent has observed for one tick.
type Snapshot struct {
	Cluster  *config.Cluster
	Process  Process
	Redis    topology.Redis    // the local Redis
	Sentinel topology.Sentinel // the local Sentinel; zero if it did not reply
	Volume   Volume
	Quorum   Quorum
	Standby  Standby
	Restore  Restore

	// Other pods are queried in the background, and only if a Decision asks for that. So these two are usually nil.
	Peers   *topology.Survey // every Sentinel, and the Redis of every other unit
	Primary *topology.Survey // only the Redis that the local Redis replicates from

	// Upstream is set together with Peers, while the local Redis is not running or has no data in memory.
	Upstream Upstream
}

// Process is the state of the local Redis process.
type Process struct {
	Started           time.Time // zero while Redis is not running
	IsStopping        bool      // the pod is terminating
	HasCrashed        bool      // the previous process exited before it had loaded its data
	IsCompressionSet  bool      // the option redis-conf sets rdbcompression
	IsFailoverRefused bool      // every Sentinel refused the last RequestFailover
}

// Volume is the state of this unit's volume.
type Volume struct {
	Data                 topology.Data // set only while Redis is not running
	AOFBytes             int64         // likewise
	WrittenAt            time.Time     // likewise; the last write to the data files
	IsLarge              bool          // likewise; a failover or a full sync is faster than loading the AOF
	HasEmptyAOF          bool          // likewise
	Comparison           Comparison    // likewise, if this unit is named as the primary, or its file is damaged
	MayStartEmpty        bool          // the charm allows this unit to be the primary without data
	StandbyEpoch         config.StandbyEpoch
	ErrorAt              time.Time // when Redis last logged a failed write
	MeasuredBytes        int64     // the result of MeasureData, in one snapshot
	HasFailedMeasurement bool      // likewise
	Space
}

// Comparison says how the local file compares with the copies of the other units; see package position.
type Comparison struct {
	Ahead        []string // the units that show writes which this file may lack
	IsIncomplete bool     // a pod runs, and its agent has not started or its Redis is stalled
}

// Space is the room on the volume. It is zero while unknown.
type Space struct {
	SizeBytes, FreeBytes      int64
	HasReserve                bool // config.ReserveFile occupies its space
	HasAOF                    bool
	FileBytes                 int64     // the size of the AOF, also while it is turned off
	BaseBytes, RewrittenBytes int64     // of its base file, and of the next one during a rewrite
	SupersededSnapshotAt      time.Time // when dump.rdb was written, if that was before the last rewrite of the AOF
}

// Upstream describes the primary that the local Redis would sync from.
type Upstream struct {
	AcceptsReplicas bool // it answers as a primary, and failover-quorum does not lock replicas out
	IsUnreadable    bool // the local server cannot read its RDB format
}

// Quorum is this unit's state in the protocol of failover-quorum. It is ignored while the option is off.
type Quorum struct {
	IsClosed  bool // the local Redis must win an election before replicas can connect to it
	IsWaiting bool // it is a primary that could not prove that it has every confirmed write

	IsIdle         bool // Redis is ready, no election is running here, and the following fields are current
	IsBlank        bool // the unit is new, or has lost its volume
	IsOpen         bool // Redis is the elected primary
	IsChosen       bool // Redis was just promoted, or started as the primary
	HasCompleteAOF bool
}

// Standby is the result of the latest check of the source that this application replicates from.
type Standby struct {
	IsAdmitted  bool // the local Redis may start to replicate from the source
	HasDiverged bool // the source may lack writes that this application has
}

// Restore is set while the local Redis receives a backup.
type Restore struct {
	HasOldData, HasDroppedOldData bool // both are false if Redis did not tell
	FitsUncompressed              bool // the volume has room for an uncompressed AOF of the backup
}

// Memory is the state that one decision passes to the next. It holds only facts that no server reports, mostly how long
// something has lasted. The zero value is the memory of a new agent.
type Memory struct {
	Reasons      Reasons             // why the local primary refuses writes
	StandbyEpoch config.StandbyEpoch // the latest that this agent has seen anywhere
	HasLoaded    bool                // Redis has loaded its data or is stopped on purpose, so its exit does not indicate damage
	HasServed    bool                // Redis has been ready since it started
	IsEmpty      bool                // Redis started without loading its AOF, and has not synced yet
	ChangedAt    time.Time           // when local last changed; older replies of other pods are ignored

	local          localState
	aof            topology.AOFProgress
	isSlow         bool      // the previous process was replaced because it loaded slowly
	isUncompressed bool      // the agent has turned rdbcompression off
	waitsFor       string    // the last message of tick.wait
	requestedAt    time.Time // of the last RequestFailover or HandOver
	electedAt      time.Time // of the last election task
	reportedDown   stopwatch // Redis is not running, and a Sentinel reports it down as the primary
	alone          stopwatch // Redis is not running, and no other Sentinel answers
	unsure         stopwatch // Redis is not running, and a silent Sentinel may have promoted it
	uncompared     stopwatch // Redis is not running, and waits for a unit that is starting
	primary        primaryMemory
	replica        replicaMemory
	stall          stallMemory
	standby        standbyMemory
	restore        restoreMemory
	volume         volumeMemory
	history        historyMemory
	deletes        deletesMemory
	oom            oomMemory
	yield          yieldMemory
}

// AfterExit returns the memory with which the agent starts Redis again.
func (m Memory) AfterExit(hasFailedToWrite bool) Memory {
	m.volume.hasJustFailed = m.volume.hasJustFailed || hasFailedToWrite
	return Memory{
		StandbyEpoch: m.StandbyEpoch, isSlow: m.isSlow, volume: m.volume, yield: m.yield,
		oom: oomMemory{isReported: m.oom.isReported},
	}
}

// localState is the part of the local Redis that other pods change in a failover or a handover.
type localState struct {
	role            topology.Role
	primaryHost     string
	guard, priority int
	isLocked        bool
}

// stopwatch measures how long a condition has held.
type stopwatch struct{ since time.Time }

// measure returns the time since the first of the consecutive calls in which holds was true.
func (s *stopwatch) measure(holds bool, now time.Time) time.Duration {
	if !holds {
		s.since = time.Time{}
		return 0
	} else if s.since.IsZero() {
		s.since = now
	}
	return now.Sub(s.since)
}
