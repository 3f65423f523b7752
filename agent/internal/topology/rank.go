package topology

import (
	"cmp"
	"slices"
	"time"
)

// Candidate is what is known about a unit that could become the primary. A field that is zero for all candidates has no effect.
type Candidate struct {
	Host         string
	HasLostData  bool
	Stream       Stream
	CurrentAt    time.Time // when its data was last current; zero if unknown
	LacksVolume  bool
	OtherVersion bool // it does not run the Redis version of the primary
}

// CandidateOf describes a Redis whose primary is lost. reportedAt is the last write to its volume as its charm has reported it.
// That is the last resort, because it dates from the start of the Pebble service.
func CandidateOf(r *Redis, now, reportedAt time.Time) Candidate {
	found := Candidate{
		Host: r.Host, HasLostData: r.HasLostData(), Stream: r.Stream, CurrentAt: reportedAt,
		LacksVolume: r.LacksVolume || r.HasDiskError,
	}
	if !r.WrittenAt.IsZero() {
		found.CurrentAt = r.WrittenAt
	} else if r.IsReplica() && !r.LinkNeverUp {
		found.CurrentAt = now.Add(-time.Duration(r.SilentSeconds) * time.Second)
	}
	return found
}

// HasLostData reports whether a replica is empty for another reason than the writes of its clients, which may drain a queue.
//
// A replica reports the offset 1 until its first sync, and again once a full sync has dropped its data. The AOF that Redis
// creates on an empty volume has no commands after its base.
func (i Info) HasLostData() bool {
	hasHistory := i.ReplicaOffset > 1 || i.AOFEnabled && i.AOFBytes > i.AOFBaseBytes
	return !i.HasKeys && i.Libraries == 0 && (!hasHistory || i.Loading)
}

// Ranked is a candidate, and why it comes after the one before it. The first has no reason.
type Ranked struct {
	Candidate
	Reason string

	ahead int // how many candidates have all of its writes, and more
}

// criteria are applied in order. Data comes before room, because a primary with a full volume hands over without a loss.
var criteria = []struct {
	reason  string
	compare func(a, b Ranked) int
}{
	{"it has lost its data", func(a, b Ranked) int { return falseFirst(a.HasLostData, b.HasLostData) }},
	{"its data is older", func(a, b Ranked) int { return b.CurrentAt.Compare(a.CurrentAt) }},
	{"its replication offset is lower", func(a, b Ranked) int { return cmp.Compare(a.ahead, b.ahead) }},
	{"its volume is full or failing", func(a, b Ranked) int { return falseFirst(a.LacksVolume, b.LacksVolume) }},
	// A newer primary may rule out the rollback of a refresh.
	{"it runs another version than the primary", func(a, b Ranked) int { return falseFirst(a.OtherVersion, b.OtherVersion) }},
}

// Rank orders the candidates for a promotion, best first. Equal candidates keep their order.
//
// Offsets decide where histories are comparable, and times otherwise. To make that one order, a candidate counts as at least as
// current as each one whose writes it has.
func Rank(candidates []Candidate) []Ranked {
	all := make([]Ranked, len(candidates))
	for i, each := range candidates {
		all[i].Candidate = each
		for _, other := range candidates {
			if covers := each.Stream.Covers(other.Stream); covers && other.CurrentAt.After(all[i].CurrentAt) {
				all[i].CurrentAt = other.CurrentAt
			} else if !covers && other.Stream.Covers(each.Stream) {
				all[i].ahead++
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Ranked) int {
		order, _ := compare(a, b)
		return order
	})
	for i := 1; i < len(all); i++ {
		_, all[i].Reason = compare(all[i-1], all[i])
	}
	return all
}

// Hosts returns the hosts of a ranking.
func Hosts(ranking []Ranked) (hosts []string) {
	for _, each := range ranking {
		hosts = append(hosts, each.Host)
	}
	return hosts
}

func compare(a, b Ranked) (order int, reason string) {
	for _, each := range criteria {
		if order = each.compare(a, b); order != 0 {
			return order, each.reason
		}
	}
	return 0, "it is as good, and later in the order of the units"
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}
