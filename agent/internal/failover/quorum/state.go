package quorum

import (
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/failover/topology"
)

// Record is what a unit keeps on its volume.
type Record struct {
	Joined   Generation   // the latest whose primary it was, or was allowed to replicate from; zero: none
	Promised []Generation // since then; the latest for each set of members
}

// isBlank returns whether the unit is new or has lost its volume.
func (r Record) isBlank() bool { return r.Joined.Number == 0 }

func (r Record) latest() int {
	if len(r.Promised) == 0 {
		return r.Joined.Number
	}
	return r.Promised[len(r.Promised)-1].Number
}

// Promise returns the record of a unit that confirms no more writes of the generations before g.
func (r Record) Promise(g Generation) (Record, error) {
	if r.isBlank() {
		return r, errors.New("it has no record of the writes that it has confirmed")
	} else if g.Number <= r.latest() {
		return r, r.errLater()
	}
	others := slices.DeleteFunc(slices.Clone(r.Promised), func(each Generation) bool { return slices.Equal(each.Members, g.Members) })
	return Record{Joined: r.Joined, Promised: append(others, g)}, nil
}

// Join returns the record of a unit that may confirm writes of g, whose primary has the evidence.
func (r Record) Join(g Generation) (Record, error) {
	if g.Number < r.latest() {
		return r, r.errLater()
	}
	return Record{Joined: g}, nil
}

func (r Record) errLater() error { return fmt.Errorf("it has promised generation %d", r.latest()) }

// Progress is how far the running Redis is in the generation that its unit has joined. An append-only file has no offset, so
// nothing is known after a restart: that is the zero value.
type Progress struct {
	HasJoined  bool  // this process has
	Floor      int64 // the primary's offset at that time: an earlier process of this unit has confirmed nothing after it
	IsAttached bool  // any link to a primary is one of this generation

	Offset  int64
	History string // the replication ID for which Offset is exact; empty: Offset is an upper bound
	HasLeft bool   // Redis has a stream of its own since Offset, in which it has confirmed nothing
}

// Observe learns from the replication section of the local Redis.
func (p *Progress) Observe(info topology.Info) {
	s := info.Stream
	switch {
	case p.IsAttached && info.IsReplica() && info.Link == topology.LinkUp:
		p.Offset, p.History, p.HasLeft = s.Offset, s.History, false
	case s.History == p.History && s.HasBacklog:
		// Redis frees the backlog when it drops its data for a full sync.
		if !p.HasLeft {
			p.Offset = s.Offset
		}
	case p.History != "" && s.Former == p.History && s.HasBacklog && info.IsMaster():
		if !p.HasLeft {
			p.Offset = s.FormerUntil
		}
		p.History, p.HasLeft = s.History, true
	default:
		p.Offset, p.History, p.HasLeft = s.Offset, "", false
	}
}

// Leave notes that a primary has closed the links of its replicas. Its offset still grows, with the messages of Sentinel.
func (p *Progress) Leave(info topology.Info) {
	p.Offset, p.History, p.HasLeft = info.Stream.Offset, info.Stream.History, true
}

// voteOf returns the vote of a unit. isLoaded is whether Redis has the data of the volume in memory.
func voteOf(host string, r Record, p Progress, isLoaded bool) Vote {
	number := r.Joined.Number
	vote := Vote{Host: host, Record: r, Confirmed: Position{number, endOfGeneration}}
	if p.HasJoined {
		vote.Confirmed.Offset = max(p.Floor, p.Offset)
	}
	switch {
	case r.Joined.Primary == host && isLoaded:
		// A primary appends each write to its file before it replies or replicates. If that fails, it loses its stored record.
		vote.Has = Position{number, endOfGeneration}
	case p.HasJoined && p.History != "" && p.Offset >= p.Floor:
		vote.Has = Position{number, p.Offset}
	}
	return vote
}
