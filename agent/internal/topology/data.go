package topology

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
