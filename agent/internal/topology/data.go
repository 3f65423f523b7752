package topology

import "time"

// Data is the kind of data that Redis would load from the volume.
type Data string

const (
	NoData       Data = "none"
	Snapshot     Data = "snapshot" // only dump.rdb, put there by an operator to restore it
	AOF          Data = "log"      // a loadable AOF
	Damaged      Data = "damaged"  // an AOF that Redis cannot load
	Incompatible Data = "foreign"  // data written by another Redis version, in a format that this version cannot read
)

// AOFProgress tracks whether the AOF has the whole dataset. A single INFO reply cannot tell: the rewrite after a full sync looks
// like a routine rewrite, during which the AOF is complete.
type AOFProgress struct {
	IsComplete bool
	ReplID     string // at the last observation
}

// Observe updates the progress from INFO persistence and replication.
func (p *AOFProgress) Observe(info *Info) {
	hasSameData := info.IsMaster() || info.Stream.ReplID == p.ReplID
	p.IsComplete = info.AOFEnabled && !info.Loading && !info.Syncing && (p.IsComplete && hasSameData || info.HasCompleteAOF())
	p.ReplID = info.Stream.ReplID
}

// SyncProgress tracks whether a replica has heard from its primary since a full sync. Until then, its data is as old as the start
// of that sync, however new its files are.
type SyncProgress struct {
	began, seenAt time.Time // when the sync was first and last observed; zero once the primary was heard
	isSyncing     bool
}

// Observe updates the progress from INFO replication.
func (p *SyncProgress) Observe(info *Info, now time.Time) {
	const margin = 2 * time.Second // INFO has whole seconds, and the end of the sync counts as traffic.
	heardAt := now.Add(-time.Duration(info.SilentSeconds) * time.Second)
	switch {
	case info.Syncing && !p.isSyncing:
		p.began, p.seenAt = now, now
	case info.Syncing || p.isSyncing:
		p.seenAt = now
	case info.IsPrimary() || info.Link == LinkUp && (info.IsEligible() || heardAt.Sub(p.seenAt) > margin):
		*p = SyncProgress{}
	}
	p.isSyncing = info.Syncing
}

// Limit returns when the data was last current, given the last write to its files.
func (p *SyncProgress) Limit(writtenAt time.Time) time.Time {
	if !p.began.IsZero() && p.began.Before(writtenAt) {
		return p.began
	}
	return writtenAt
}
