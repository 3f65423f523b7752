// Package position keeps, beside each AOF, how far that file goes, and compares the copies of the units. See
// docs/contribute/design/positions.md for the rule and its limits.
//
// position.go and stream.go do no I/O.
package position

import (
	"slices"

	"pod-agent/internal/pod/volume"
)

// selectBytes exceeds the length of a SELECT, which Redis adds to each new file. An AOF has no other bytes that the replication
// stream lacks.
const selectBytes = 32

// Position is what a unit stores beside its AOF, after the data that it describes is on the disk.
type Position struct {
	Data      Data
	AOF       volume.Extent // at Data.Offset
	Stamp     int64         // grows with each position that has other data
	IsPrimary bool
	IsDurable bool   // Redis fsyncs each write before it replicates it
	Boot      string // the kernel that may hold later writes in its cache; empty after a clean exit
}

// Data describes the writes that a unit can show.
type Data struct {
	ReplID string `json:",omitzero"` // the history; offsets compare only within one
	Offset int64  `json:",omitzero"` // the unit has every write up to here

	// The remaining fields describe a replica.
	FormerID string `json:",omitzero"` // the history that ReplID continues
	Source   string `json:",omitzero"` // the primary
	Stamp    int64  `json:",omitzero"` // the latest position of that primary whose writes the unit has

	// Only a unit that has run on, or has exited cleanly, knows these. They omit bytes that are no writes, such as pings.
	WrittenTo int64 `json:",omitzero"` // it has no write beyond this offset
	Needs     int64 `json:",omitzero"` // the File.Reach of a file that has all its writes is at least this
	IdleBytes int64 `json:",omitzero"` // of the stream, between the position of Stamp and the next write
}

// Trust says what a file holds beyond its position.
type Trust string

const (
	Whole    Trust = "whole"    // all writes of its history, since its primary has exited cleanly
	Cached   Trust = "cached"   // all that Redis wrote, since no cache was lost, unless the volume is a snapshot
	Unsynced Trust = "unsynced" // any part of the later writes
	Short    Trust = "short"    // less than it did: it is damaged or truncated
)

// File describes the AOF of a unit. It is zero if the volume has no position.
type File struct {
	Trust  Trust  `json:",omitzero"`
	ReplID string `json:",omitzero"`
	Offset int64  `json:",omitzero"` // of its position
	Reach  int64  `json:",omitzero"` // Offset, plus the bytes that the file has gained or lost since
	Stamp  int64  `json:",omitzero"`
	IsLast bool   `json:",omitzero"` // Redis has written nothing after that position
}

// Claim is what a unit tells the others about its copy of the data.
type Claim struct {
	Host string `json:",omitzero"`
	File File   `json:",omitzero"`
	Data Data   `json:",omitzero"`

	IsStale bool `json:",omitzero"` // its Redis is stalled, and may have more
}

// Outranks reports whether this unit shows writes that the file of another may lack.
func (c Claim) Outranks(other Claim) bool {
	d, f, isSource := c.Data, other.File, c.Data.Source == other.Host
	switch {
	case f.Trust == "" || d.ReplID == "" || c.Host == other.Host:
		return false
	case isSource && d.Stamp > f.Stamp:
		return true // That volume has gone back in time.
	case d.ReplID != f.ReplID && (!isSource || d.FormerID != f.ReplID):
		return false
	case f.Trust == Short:
		return d.Offset >= f.Reach
	case f.Trust == Cached:
		return isSource && d.Needs > f.Reach
	case f.Trust == Unsynced:
		if isSource && d.Stamp == f.Stamp && d.WrittenTo > f.Offset {
			d.WrittenTo -= d.IdleBytes // Reach lacks them too.
		}
		return d.WrittenTo > max(f.Offset, f.Reach-selectBytes)
	}
	return false
}

// Replaces reports whether this unit has all that the damaged file of its primary held. all are the claims of all units.
func (c Claim) Replaces(primary Claim, all []Claim) bool {
	f := primary.File
	isLater := func(each Claim) bool {
		return each.Data.Source == primary.Host && (each.Data.Stamp > f.Stamp || each.Data.Needs > f.Offset)
	}
	return f.Trust == Short && f.IsLast && c.Data.Source == primary.Host && c.Data.Stamp == f.Stamp && !slices.ContainsFunc(all, isLater)
}

// claim compares a position with the AOF as it is now, of which the last damagedBytes cannot be loaded.
func (p Position) claim(now volume.Extent, damagedBytes int64, boot string) (File, Data) {
	f := File{Trust: Unsynced, ReplID: p.Data.ReplID, Offset: p.Data.Offset, Reach: p.Data.Offset, Stamp: p.Stamp}
	switch {
	case p.Boot == "" && p.IsPrimary:
		f.Trust = Whole
	case p.Boot == boot, p.IsDurable && p.IsPrimary:
		f.Trust = Cached
	}
	f.IsLast = f.Trust != Unsynced && now == p.AOF
	isSameFile := now.Base == p.AOF.Base
	if isSameFile {
		f.Reach += now.Bytes - damagedBytes - p.AOF.Bytes
	}
	switch {
	case damagedBytes > 0 && damagedBytes >= now.Bytes:
		f.Trust, f.Reach = Short, min(f.Reach, 0)
		return f, Data{}
	case !isSameFile && damagedBytes > 0:
		f.Trust = Short
		return f, Data{}
	case !isSameFile:
		// A rewrite has kept the data, so Reach is too low to refute anything. But a full sync may have replaced them.
		if f.Trust == Cached {
			f.Trust = Whole
		}
		return f, Data{}
	case damagedBytes > 0 || f.Reach < f.Offset:
		f.Trust = Short
		return f, Data{ReplID: f.ReplID, Offset: f.Reach - 1} // An equal copy that is intact outranks it, and not the reverse.
	}
	d := p.Data
	d.Offset = max(f.Offset, f.Reach-selectBytes)
	return f, d
}
