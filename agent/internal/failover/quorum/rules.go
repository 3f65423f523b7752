// Package quorum implements the option failover-quorum: a primary gets replicas only with evidence that it has every write that a
// majority of the units may have confirmed. docs/explanation/failover-quorum.md has the rule and the argument for it.
//
// rules.go and state.go are pure, and model_test.go checks them exhaustively.
package quorum

import (
	"cmp"
	"math"
	"slices"
)

// Generation is the time in which one Redis process is the primary of a fixed set of units.
type Generation struct {
	Number  int
	Primary string
	Members []string // the units that may replicate, and the primary; sorted
}

// Position is a place in the history of all writes.
type Position struct {
	Generation int
	Offset     int64
}

// endOfGeneration is an offset after every write of a generation.
const endOfGeneration = math.MaxInt64

func (p Position) compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Generation, other.Generation), cmp.Compare(p.Offset, other.Offset))
}

// Vote is what a unit tells the others about its data.
type Vote struct {
	Host      string
	Record    Record
	Confirmed Position // it has confirmed no write after this position
	Has       Position // it has every confirmed write up to this position; zero: not known
}

// Votes are those of the units that have answered.
type Votes []Vote

func (all Votes) of(host string) (vote Vote, hasAnswered bool) {
	i := slices.IndexFunc(all, func(each Vote) bool { return each.Host == host })
	if i < 0 {
		return Vote{}, false
	}
	return all[i], true
}

// silent returns the hosts that have not answered.
func (all Votes) silent(hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		_, hasAnswered := all.of(host)
		return hasAnswered
	})
}

// latest returns the highest generation number that any unit has promised or joined; 0 if no unit has a record.
func (all Votes) latest() (number int) {
	for _, each := range all {
		number = max(number, each.Record.latest())
	}
	return number
}

// coveredBy returns the units that cannot have confirmed a write which the candidate lacks. A unit without a record may have lost
// its volume, and is never among them.
func (all Votes) coveredBy(candidate Vote) Votes {
	return slices.DeleteFunc(slices.Clone(all), func(each Vote) bool {
		return each.Record.isBlank() || each.Confirmed.compare(candidate.Has) > 0
	})
}

// isMajority returns whether these units are a majority of members. Units that Juju has removed never answer again, so if too few
// are left for a majority, it takes all that are left.
func (all Votes) isMajority(members, existing []string) bool {
	left := intersect(members, existing)
	return len(left)-len(all.silent(left)) >= min(len(members)/2+1, len(left))
}

// Prove returns whether the votes are evidence that a host has every confirmed write. They are final once the units have promised.
func (all Votes) Prove(host string, existing []string) bool {
	candidate, _ := all.of(host) // Without its vote, it covers no unit.
	covered := all.coveredBy(candidate)
	if _, isCovered := covered.of(host); !isCovered {
		return false
	}
	joined := candidate.Record.Joined
	for _, each := range covered {
		// A later generation may have begun, with other members.
		for _, promised := range each.Record.Promised {
			if promised.Number > joined.Number && !covered.isMajority(promised.Members, existing) {
				return false
			}
		}
	}
	return covered.isMajority(joined.Members, existing)
}

// Successor returns the unit with the most data among those for which the votes are evidence.
func (all Votes) Successor(existing []string) (host string, exists bool) {
	proven := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return !all.Prove(each.Host, existing) })
	if len(proven) == 0 {
		return "", false
	}
	return slices.MaxFunc(proven, func(a, b Vote) int { return a.Has.compare(b.Has) }).Host, true
}

// AdmitBlank returns whether a unit without a record may join a generation. It may have lost its volume, and with it the promise to
// a later one. So enough members must answer that one of them would know of that.
func (all Votes) AdmitBlank(g Generation, existing []string) bool {
	recorded := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return each.Record.isBlank() })
	isEnough := 2*len(recorded.silent(g.Members)) <= len(g.Members) || len(all.silent(intersect(g.Members, existing))) == 0
	return isEnough && all.latest() == g.Number
}

// AllowFirstGeneration returns whether the rule has never applied to these units.
func (all Votes) AllowFirstGeneration(existing []string) bool {
	return all.latest() == 0 && len(all.silent(existing)) == 0
}

// NextMembers returns the members that the primary of a generation should have: without the units that Juju has removed, and with
// the new ones that have joined it.
func (all Votes) NextMembers(g Generation, existing []string) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(existing)), func(host string) bool {
		vote, _ := all.of(host) // A unit that does not answer has joined nothing.
		return !slices.Contains(g.Members, host) && vote.Record.Joined.Number != g.Number
	})
}

func intersect(hosts, others []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !slices.Contains(others, host) })
}
