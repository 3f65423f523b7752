// Package topology parses and interprets the replies of Redis and Sentinel, without any I/O. An unreachable server is
// represented by a zero value, which never counts as a primary, a replica or a vote.
package topology

import (
	"net"
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/config"
)

// Role is the role of a Redis server within its application. It normally matches the role in INFO. The exception is the primary
// of a standby, which replicates from another deployment: INFO calls it a replica, but its Role is RolePrimary.
type Role string

const (
	RolePrimary Role = "master"
	RoleReplica Role = "slave"
)

// Link is the value of master_link_status in INFO.
type Link string

const (
	LinkUp   Link = "up"
	LinkDown Link = "down"
)

// WriteStatus is the result of the last attempt to write a file.
type WriteStatus string

const (
	WriteOK     WriteStatus = "ok"
	WriteFailed WriteStatus = "err"
)

// Info is an INFO reply. The fields of a section that was not requested are zero.
type Info struct {
	// INFO server
	RunID  string
	Server string // such as "Redis 7.0.15"
	Uptime time.Duration
	// RunsThisCharm is true if the server's config_file is the one this charm uses.
	RunsThisCharm bool
	// IsShuttingDown is true while Redis waits for its replicas before exiting.
	IsShuttingDown bool

	IsCluster bool

	// INFO clients
	Clients, MaxClients int

	// INFO memory; sizes are in bytes
	UsedMemory, DatasetMemory, MaxMemory int
	PeakMemory                           int    // includes the load of the AOF
	Policy                               string // maxmemory-policy
	ClientMemory                         int    // buffers of all clients but replicas
	ReplicationMemory                    int    // the backlog and the buffer that all replicas share
	UncountedMemory                      int    // buffers of replicas and of the AOF that do not count against maxmemory
	ReusableMemory                       int    // resident pages that the allocator holds no data in
	FragmentedMemory                     int    // gaps in the pages that hold data
	MayEvict                             bool   // maxmemory-policy is not noeviction
	IsFreeing                            bool   // deleted or flushed data is being freed in the background
	Libraries                            int    // number of function libraries

	// INFO persistence
	Loading          bool
	LoadedPercent    int
	HasLoadedPercent bool
	LoadingMemory    int  // used_memory of the server that wrote the file being loaded
	Saving           bool // a background save is in progress
	HasModuleFork    bool
	ForkPercent      int // progress of the current child process
	Changes          int // key changes since LastSave
	LastSave         int
	LastSaveStatus   WriteStatus
	AOFEnabled       bool
	AOFRewriting     bool
	AOFRewriteDue    bool
	LastAOFRewrite   WriteStatus
	LastAOFWrite     WriteStatus
	AOFBytes         int
	AOFBaseBytes     int // size after the last rewrite, or of the base file after a start
	AOFBufferBytes   int
	PendingFsyncs    int

	// INFO stats
	FailedCommands int // replicated or AOF commands that failed; Redis logs them and continues
	ErrorReplies   int
	ExpiredFields  int // expired hash fields
	Channels       int // Pub/Sub channels with a subscriber

	// INFO replication
	Role             Role
	ReplicatesSource bool // this server is the primary of a standby, and is replicating from another deployment
	Offset           int
	Stream           Stream
	Replicas         []Replica // connected replicas; excludes the pod agent, which connects as a replica for continuous backup
	HasGuard         bool
	GoodReplicas     int // only reported while min-replicas-to-write is set

	// INFO replication, on replicas only
	PrimaryHost   string
	PrimaryPort   int
	Link          Link
	LinkNeverUp   bool
	SilentSeconds int  // time since the last byte from the primary, or since the link broke
	Syncing       bool // a full sync is in progress
	SyncedBytes   int
	ReplicaOffset int
	Priority      int

	// INFO errorstats
	ReadOnlyErrors, OOMErrors int
	RefusedSubscribes         int // from the section commandstats

	// INFO modules
	Modules []string

	// INFO keyspace
	HasKeys        bool
	HasLastingKeys bool // some key has no expiry
	Keys           int
	LastDatabase   int // highest non-empty database
}

// Replica is a connected replica, as listed in INFO replication.
type Replica struct {
	Host       string
	Port       int
	Online     bool // the full sync has finished
	LagSeconds int
}

// HasValidPort reports whether the replica is a real Redis server. Pod agents also connect as replicas, to take backups or to
// feed a standby, but they announce an out-of-range port.
func (r Replica) HasValidPort() bool { return r.Port < 1<<16 }

func (i Info) IsPrimary() bool { return i.Role == RolePrimary }
func (i Info) IsReplica() bool { return i.Role == RoleReplica }

// IsMaster reports whether Redis itself has the master role, which it needs to accept writes.
func (i Info) IsMaster() bool { return i.IsPrimary() && !i.ReplicatesSource }

// MayBePrimaryOf reports whether the server may have been a primary when it answered PSYNC. replID comes from the PSYNC reply,
// and i was read earlier. If their replication IDs differ, the server may have been promoted in between.
func (i Info) MayBePrimaryOf(replID string) bool {
	return i.IsPrimary() || replID != i.Stream.ReplID
}

// IsEligible reports whether the priority of this replica lets Sentinel promote it.
func (i Info) IsEligible() bool { return i.Priority != config.NotEligible }

// IsInSyncWith reports whether this Redis is a replica in sync with a host.
func (i Info) IsInSyncWith(primary string) bool {
	return i.IsReplica() && i.PrimaryHost == primary && i.Link == LinkUp
}

// AwaitsStream reports whether this replica has received nothing since its full sync. The primary then lists it as online and
// accepts writes, but may hold them back until the replica's next REPLCONF ACK. A standby is exempt: it acknowledges no writes,
// and its source may send nothing for long.
func (i Info) AwaitsStream(epoch config.StandbyEpoch) bool {
	return i.Stream.HasBacklog && i.Stream.BacklogFrom == i.Stream.Offset && !epoch.IsReadOnly()
}

// IsStale reports whether this replica has missed several PINGs of its primary.
func (i Info) IsStale() bool { return i.SilentSeconds >= 3*config.PingSeconds }

// IsRestoring reports whether this server is restoring a backup. During a restore, Redis replicates from a pod agent on
// config.BackupPort. The master's host must be a unit, because an external Redis server could use the same port.
func (i Info) IsRestoring(c *config.Cluster) bool {
	return i.PrimaryPort == config.BackupPort && c.IsUnit(i.PrimaryHost)
}

// IsBeingDumped reports whether a backup is being taken from this Redis.
func (i Info) IsBeingDumped() bool {
	return slices.ContainsFunc(i.Replicas, func(r Replica) bool { return r.Port == config.DumpPort })
}

// HasFailedFsync reports whether Redis's last background fsync failed. aof_last_write_status is "err" after either a failed fsync
// or a failed write. A failed write leaves data in the AOF buffer, so an empty buffer means that the fsync failed.
func (i Info) HasFailedFsync() bool {
	return i.AOFEnabled && i.LastAOFWrite == WriteFailed && i.AOFBufferBytes == 0
}

// WouldEvictForOldData reports whether a promotion would evict current keys, because the data from before a full sync still counts
// against maxmemory.
func (i Info) WouldEvictForOldData() bool {
	return i.IsFreeing && i.MayEvict && i.MaxMemory > 0 && i.UsedMemory-i.UncountedMemory > i.MaxMemory
}

// HasFork reports whether Redis has a child process.
func (i Info) HasFork() bool { return i.Saving || i.AOFRewriting || i.HasModuleFork }

// ForksForUnit reports whether the child process keeps or regains a unit's copy of the data, unlike that of a backup or a standby.
func (i Info) ForksForUnit(c *config.Cluster) bool {
	return i.AOFRewriting || i.Saving && slices.ContainsFunc(i.Replicas, func(r Replica) bool {
		return !r.Online && r.HasValidPort() && c.IsUnit(r.Host)
	})
}

// HasCompleteAOF reports whether the AOF is enabled and no rewrite is running or scheduled.
func (i Info) HasCompleteAOF() bool { return i.AOFEnabled && !i.AOFRewriting && !i.AOFRewriteDue }

// IsPersisted reports whether the AOF is complete or persistence is off.
func (i Info) IsPersisted(c *config.Cluster) bool { return !c.Persists() || i.HasCompleteAOF() }

// AcceptsWrites reports whether this Redis is a master with enough replicas in sync. guard is its min-replicas-to-write.
func (i Info) AcceptsWrites(guard int) bool { return i.IsMaster() && i.GoodReplicas >= guard }

// HasReplicas reports whether another Redis server is connected as a replica, even if its sync has not finished.
func (i Info) HasReplicas() bool { return slices.ContainsFunc(i.Replicas, Replica.HasValidPort) }

// OnlineReplicas returns the hosts of all online replicas, including external ones.
func (i Info) OnlineReplicas() (hosts []string) {
	for _, replica := range i.Replicas {
		if replica.Online {
			hosts = append(hosts, replica.Host)
		}
	}
	return hosts
}

// OnlineUnits returns the hosts of the online replicas that are units.
func (i Info) OnlineUnits(c *config.Cluster) []string {
	return slices.DeleteFunc(i.OnlineReplicas(), func(host string) bool { return !c.IsUnit(host) })
}

// ExternalReplicas returns the sorted addresses of the online replicas that are not units.
func (i Info) ExternalReplicas(c *config.Cluster) (addresses []string) {
	for _, replica := range i.Replicas {
		if replica.Online && replica.HasValidPort() && !c.IsUnit(replica.Host) {
			addresses = append(addresses, net.JoinHostPort(replica.Host, strconv.Itoa(replica.Port)))
		}
	}
	slices.Sort(addresses)
	return addresses
}

// SyncState is the loading or sync state of a Redis server.
type SyncState int

const (
	SyncUnknown  SyncState = iota
	Loading                // loading data from disk
	Disconnected           // a replica without a link to its primary
	Syncing                // a replica during a full sync
	HasData                // a primary, or a replica in sync
)

// SyncState returns the loading or sync state. It requires the persistence and replication sections.
func (i Info) SyncState() SyncState {
	switch {
	case i.Role == "":
		return SyncUnknown
	case i.Loading:
		return Loading
	case i.IsMaster() || i.Link == LinkUp:
		return HasData
	case i.Syncing:
		return Syncing
	}
	return Disconnected
}
