// Package quorum implements the failover-quorum option: replicas attach to a primary only after a vote proves that it has every
// write that a majority may have confirmed. See docs/contribute/design/failover-quorum.md for the protocol and its proof.
//
// rules.go and state.go do no I/O, and model_test.go checks them exhaustively.
package quorum

import (
	"cmp"
	"math"
	"slices"
)

// Generation is a period during which one Redis process is the primary of a fixed set of units.
type Generation struct {
	Number  int
	Primary string
	Members []string // sorted hosts of the primary and its permitted replicas
}

// Position orders writes across generations.
type Position struct {
	Generation int
	Offset     int64
}

// endOfGeneration is an offset after every write of a generation.
const endOfGeneration = math.MaxInt64

func (p Position) compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Generation, other.Generation), cmp.Compare(p.Offset, other.Offset))
}

// Vote describes which writes a unit has, and which it may have confirmed.
type Vote struct {
	Host      string
	Record    Record
	Confirmed Position // the unit has confirmed no write after this position
	Has       Position // the unit has every confirmed write up to this position; zero if unknown
}

// Votes holds one Vote per unit that replied.
type Votes []Vote

func (all Votes) of(host string) (vote Vote, hasVoted bool) {
	i := slices.IndexFunc(all, func(each Vote) bool { return each.Host == host })
	if i < 0 {
		return Vote{}, false
	}
	return all[i], true
}

// missing returns the hosts that have not voted.
func (all Votes) missing(hosts []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool {
		_, hasVoted := all.of(host)
		return hasVoted
	})
}

// latest returns the highest generation number that any unit has promised or joined, or 0 if no unit has a record.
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

// isMajority reports whether the voters are a majority of members. Removed units can never vote, so if too few members remain for
// a majority, all remaining ones are required.
func (all Votes) isMajority(members, existing []string) bool {
	left := intersect(members, existing)
	return len(left)-len(all.missing(left)) >= min(len(members)/2+1, len(left))
}

// Prove reports whether the votes prove that host has every confirmed write. Votes are final only once the units have promised.
func (all Votes) Prove(host string, existing []string) bool {
	candidate, _ := all.of(host) // A missing vote fails the check below.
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

// Successor returns the most up-to-date unit that provably has every confirmed write.
func (all Votes) Successor(existing []string) (host string, exists bool) {
	proven := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return !all.Prove(each.Host, existing) })
	if len(proven) == 0 {
		return "", false
	}
	return slices.MaxFunc(proven, func(a, b Vote) int { return a.Has.compare(b.Has) }).Host, true
}

// AdmitBlank reports whether a unit without a record may join g. It may have lost a promise to a later generation along with its
// volume, so enough members must vote to reveal any such generation.
func (all Votes) AdmitBlank(g Generation, existing []string) bool {
	recorded := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return each.Record.isBlank() })
	isEnough := 2*len(recorded.missing(g.Members)) <= len(g.Members) || len(all.missing(intersect(g.Members, existing))) == 0
	return isEnough && all.latest() == g.Number
}

// AllowFirstGeneration reports whether all units have voted and none has a record.
func (all Votes) AllowFirstGeneration(existing []string) bool {
	return all.latest() == 0 && len(all.missing(existing)) == 0
}

// NextMembers returns the members for the generation after g: removed units are dropped, and new units that have joined g are
// added.
func (all Votes) NextMembers(g Generation, existing []string) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(existing)), func(host string) bool {
		vote, _ := all.of(host) // A missing vote counts as not joined.
		return !slices.Contains(g.Members, host) && vote.Record.Joined.Number != g.Number
	})
}

func intersect(hosts, others []string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !slices.Contains(others, host) })
}
