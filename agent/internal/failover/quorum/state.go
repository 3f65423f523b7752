package quorum

import (
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/failover/position"
	"pod-agent/internal/topology"
)

// Record is the election state that a unit saves on its volume.
type Record struct {
	Joined   Generation   // latest generation joined, as primary or replica; zero if none
	Promised []Generation // elections after Joined in which the unit voted; holds only the latest election per member list
	Exit     Exit         `json:",omitzero"`
}

// Exit is where a replica stood in its generation when its Redis exited cleanly. It holds until the unit joins again.
type Exit struct {
	ReplID    string
	Confirmed int64
}

// IsBlank reports whether the unit is new or has lost its volume.
func (r Record) IsBlank() bool { return r.Joined.Number == 0 }

func (r Record) Latest() int {
	if len(r.Promised) == 0 {
		return r.Joined.Number
	}
	return r.Promised[len(r.Promised)-1].Number
}

// Promise returns the record with a binding vote for g added. As in Paxos, the unit thereby promises not to acknowledge any more
// writes from the primaries of earlier generations.
func (r Record) Promise(g Generation) (Record, error) {
	if r.IsBlank() {
		return r, errors.New("it has no record of the writes that it has confirmed")
	} else if g.Number <= r.Latest() {
		return r, r.errLater()
	}
	others := slices.DeleteFunc(slices.Clone(r.Promised), func(each Generation) bool { return slices.Equal(each.Members, g.Members) })
	return Record{Joined: r.Joined, Promised: append(others, g), Exit: r.Exit}, nil
}

// Join returns the record of a unit that has accepted the elected primary of g. It fails if the unit knows of a newer generation.
func (r Record) Join(g Generation) (Record, error) {
	if g.Number < r.Latest() {
		return r, r.errLater()
	}
	return Record{Joined: g}, nil
}

func (r Record) errLater() error { return fmt.Errorf("it has promised generation %d", r.Latest()) }

// Progress tracks how far the running Redis has replicated from the elected primary. Progress is reset when Redis restarts,
// because the AOF stores no replication offset.
type Progress struct {
	HasJoined  bool  // this unit has accepted an election result since Redis last started
	Floor      int64 // the primary's offset when this unit joined; an upper bound for offsets acknowledged before a restart
	IsAttached bool  // masteruser is set so that Redis can replicate only from this generation's primary

	Offset  int64
	ReplID  string // replication ID of Redis when Offset was read; empty if Offset is only an upper bound
	HasLeft bool   // Offset is final, because Redis was promoted or has disconnected its replicas
}

// Observe updates the progress from the local Redis's INFO replication.
func (p *Progress) Observe(info topology.Info) {
	s := info.Stream
	switch {
	case p.IsAttached && info.IsReplica() && info.Link == topology.LinkUp:
		p.Offset, p.ReplID, p.HasLeft = s.Offset, s.ReplID, false
	case s.ReplID == p.ReplID && s.HasBacklog:
		// The backlog still exists, so no full sync has flushed the data: a full sync would have freed the backlog too.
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

// Leave records the final offset of a primary that has disconnected its replicas. The offset that Redis reports afterwards is
// ignored, because Sentinel's Pub/Sub messages keep increasing it even without writes.
func (p *Progress) Leave(info topology.Info) {
	p.Offset, p.ReplID, p.HasLeft = info.Stream.Offset, info.Stream.ReplID, true
}

// ExitAt returns the Exit of a replica whose Redis has exited cleanly with the given data, or zero if that is not from its generation.
func (p Progress) ExitAt(exact position.Data) Exit {
	if !p.HasJoined || p.HasLeft || p.ReplID == "" || p.ReplID != exact.ReplID {
		return Exit{}
	}
	return Exit{p.ReplID, max(p.Floor, exact.Offset)}
}

// VoteOf builds a unit's vote. isLoaded is true if Redis has loaded the data from its volume.
func VoteOf(host string, r Record, p Progress, isLoaded bool, own position.Claim) Vote {
	number := r.Joined.Number
	vote := Vote{Host: host, Record: r, Confirmed: Position{number, endOfGeneration}, IsRestarted: !p.HasJoined, IsLoaded: isLoaded, Copy: own}
	hasExited := !p.HasJoined && r.Exit != Exit{}
	if p.HasJoined {
		vote.Confirmed.Offset = max(p.Floor, p.Offset)
	} else if hasExited {
		vote.Confirmed.Offset = r.Exit.Confirmed
	}
	switch {
	case r.Joined.Primary == host && isLoaded:
		// An elected primary keeps all its writes across a restart, because Redis appends each write to the AOF before it replies
		// or replicates. Unit.mayLackWrites and Votes.WithComparedFiles find the exceptions.
		vote.Has = Position{number, endOfGeneration}
	case hasExited && isLoaded && own.Data.ReplID == r.Exit.ReplID && own.Data.Offset >= r.Exit.Confirmed:
		vote.Has = vote.Confirmed
	case p.HasJoined && p.ReplID != "" && p.Offset >= p.Floor:
		vote.Has = Position{number, p.Offset}
	}
	return vote
}
