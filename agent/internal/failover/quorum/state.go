package quorum

import (
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/failover/topology"
)

// Record is a unit's persistent quorum state.
type Record struct {
	Joined   Generation   // latest generation joined, as primary or replica; zero if none
	Promised []Generation // promises since Joined, the latest for each member set
}

// isBlank reports whether the unit is new or has lost its volume.
func (r Record) isBlank() bool { return r.Joined.Number == 0 }

func (r Record) latest() int {
	if len(r.Promised) == 0 {
		return r.Joined.Number
	}
	return r.Promised[len(r.Promised)-1].Number
}

// Promise returns the record after promising to confirm no more writes of generations before g.
func (r Record) Promise(g Generation) (Record, error) {
	if r.isBlank() {
		return r, errors.New("it has no record of the writes that it has confirmed")
	} else if g.Number <= r.latest() {
		return r, r.errLater()
	}
	others := slices.DeleteFunc(slices.Clone(r.Promised), func(each Generation) bool { return slices.Equal(each.Members, g.Members) })
	return Record{Joined: r.Joined, Promised: append(others, g)}, nil
}

// Join returns the record after joining g, whose primary has won its election. The unit may then confirm writes of g.
func (r Record) Join(g Generation) (Record, error) {
	if g.Number < r.latest() {
		return r, r.errLater()
	}
	return Record{Joined: g}, nil
}

func (r Record) errLater() error { return fmt.Errorf("it has promised generation %d", r.latest()) }

// Progress is the running Redis's replication position in the joined generation. An AOF stores no offset, so a restart resets it
// to the zero value.
type Progress struct {
	HasJoined  bool  // the current Redis process has joined the generation
	Floor      int64 // primary's offset at the join; earlier processes of this unit confirmed nothing after it
	IsAttached bool  // any replication link belongs to this generation

	Offset  int64
	ReplID  string // the replication ID for which Offset is exact; empty if Offset is an upper bound
	HasLeft bool   // Redis diverged from the generation's stream at Offset, and has confirmed nothing since
}

// Observe updates the progress from the local Redis's INFO replication.
func (p *Progress) Observe(info topology.Info) {
	s := info.Stream
	switch {
	case p.IsAttached && info.IsReplica() && info.Link == topology.LinkUp:
		p.Offset, p.ReplID, p.HasLeft = s.Offset, s.ReplID, false
	case s.ReplID == p.ReplID && s.HasBacklog:
		// Redis frees the backlog when it drops its data for a full sync.
		if !p.HasLeft {
			p.Offset = s.Offset
		}
	case p.ReplID != "" && s.FormerReplID == p.ReplID && s.HasBacklog && info.IsMaster():
		if !p.HasLeft {
			p.Offset = s.FormerUntil
		}
		p.ReplID, p.HasLeft = s.ReplID, true
	default:
		p.Offset, p.ReplID, p.HasLeft = s.Offset, "", false
	}
}

// Leave freezes the offset of a primary that has disconnected its replicas. Sentinel's messages would keep advancing it.
func (p *Progress) Leave(info topology.Info) {
	p.Offset, p.ReplID, p.HasLeft = info.Stream.Offset, info.Stream.ReplID, true
}

// voteOf builds a unit's vote. isLoaded is true if Redis has loaded the data from its volume.
func voteOf(host string, r Record, p Progress, isLoaded bool) Vote {
	number := r.Joined.Number
	vote := Vote{Host: host, Record: r, Confirmed: Position{number, endOfGeneration}}
	if p.HasJoined {
		vote.Confirmed.Offset = max(p.Floor, p.Offset)
	}
	switch {
	case r.Joined.Primary == host && isLoaded:
		// A primary appends each write to its AOF before it replies or replicates. If that fails, its stored record is deleted.
		vote.Has = Position{number, endOfGeneration}
	case p.HasJoined && p.ReplID != "" && p.Offset >= p.Floor:
		vote.Has = Position{number, p.Offset}
	}
	return vote
}
