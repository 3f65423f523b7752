// Package quorum implements the failover-quorum option: replicas attach to a primary only after a vote proves that it has every
// write that a majority may have confirmed. See docs/contribute/design/failover-quorum.md for the protocol and its proof.
//
// rules.go and state.go do no I/O, and model_test.go checks them exhaustively.
package quorum

import (
	"cmp"
	"math"
	"slices"

	"pod-agent/internal/failover/position"
)

// Generation is a period during which one Redis process is the elected primary of a fixed set of units, like a term in Raft.
type Generation struct {
	Number  int
	Primary string
	Members []string // sorted hosts of the primary and its permitted replicas
}

// Position is a replication offset within a generation (one primary's term). Positions compare by generation first.
type Position struct {
	Generation int
	Offset     int64
}

// endOfGeneration is an offset higher than any real one. It stands for all the writes of a generation (one primary's term).
const endOfGeneration = math.MaxInt64

func (p Position) compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Generation, other.Generation), cmp.Compare(p.Offset, other.Offset))
}

// Vote is a unit's reply in an election. It says which writes the unit has now, and which writes it may have acknowledged in the
// past. The two can differ, for example after a restart. A write is "confirmed" once a majority of units has acknowledged it.
type Vote struct {
	Host      string
	Record    Record
	Confirmed Position // upper bound for the writes that this unit has acknowledged
	Has       Position // position up to which the unit has all majority-acknowledged writes; zero if unknown

	// The vote of a unit that has joined no generation since its Redis started rests on its volume, which may have gone back in time.
	IsRestarted bool           `json:",omitzero"`
	IsLoaded    bool           `json:",omitzero"`
	Copy        position.Claim `json:",omitzero"`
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

// Latest returns the highest generation number that any of the units has voted for or joined, or 0 if there is none.
func (all Votes) Latest() (number int) {
	for _, each := range all {
		number = max(number, each.Record.Latest())
	}
	return number
}

// CoveredBy returns the votes of the units that are not ahead of the candidate: the candidate has every write that they
// acknowledged. Units with no saved election state are excluded, because they may have acknowledged writes and then lost their
// volume.
func (all Votes) CoveredBy(candidate Vote) Votes {
	return slices.DeleteFunc(slices.Clone(all), func(each Vote) bool {
		return each.Record.IsBlank() || each.Confirmed.compare(candidate.Has) > 0
	})
}

// IsMajority reports whether a majority of members has voted. Members that are not in existing were removed from the application
// and can never vote. If too few members remain to form a majority, all remaining members must have voted.
func (all Votes) IsMajority(members, existing []string) bool {
	left := intersect(members, existing)
	return len(left)-len(all.missing(left)) >= min(len(members)/2+1, len(left))
}

// WithComparedFiles returns the votes as they count once the file of each restarted primary is compared with the other copies.
func (all Votes) WithComparedFiles() Votes {
	compared, claims := slices.Clone(all), make([]position.Claim, len(all))
	for i, each := range all {
		claims[i] = each.Copy
	}
	for i, primary := range all {
		// An operator's choice is a generation of one member, and stands.
		if g := primary.Record.Joined; !primary.IsRestarted || g.Primary != primary.Host || len(g.Members) == 1 {
			continue
		}
		for j, other := range all {
			if other.Copy.Outranks(primary.Copy) {
				compared[i].Has = Position{}
			}
			number := primary.Record.Joined.Number
			if other.IsLoaded && other.Record.Joined.Number == number && other.Copy.Replaces(primary.Copy, claims) {
				compared[j].Has = Position{number, endOfGeneration}
			}
		}
	}
	return compared
}

// Prove reports whether the votes show that host has every write that a majority has acknowledged. The result is final only if
// the votes are replies to PROMISE, the request that stops a unit's replication. Otherwise the voters may still acknowledge more
// writes from another primary.
//
// A proof that needs a restarted unit gives way to that of a unit with more.
func (all Votes) Prove(host string, existing []string) bool {
	candidate, _ := all.of(host)
	hasMore := func(each Vote) bool {
		return each.Confirmed.compare(candidate.Has) > 0 && all.cover(each.Host, existing)
	}
	return all.ProveWithoutFiles(host, existing) || all.cover(host, existing) && !slices.ContainsFunc(all, hasMore)
}

// ProveWithoutFiles reports whether the units that have run on prove host. No further vote can refute that.
func (all Votes) ProveWithoutFiles(host string, existing []string) bool {
	return slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return each.IsRestarted }).cover(host, existing)
}

// cover reports whether host has all that each unit of a majority may have confirmed.
func (all Votes) cover(host string, existing []string) bool {
	candidate, _ := all.of(host) // A missing vote fails the check below.
	covered := all.CoveredBy(candidate)
	if _, isCovered := covered.of(host); !isCovered {
		return false
	}
	joined := candidate.Record.Joined
	for _, each := range covered {
		// The voter may have taken part in a newer election that had different members. That election may have produced a primary
		// that accepted writes, so require a majority of those members too.
		for _, promised := range each.Record.Promised {
			if promised.Number > joined.Number && !covered.IsMajority(promised.Members, existing) {
				return false
			}
		}
	}
	return covered.IsMajority(joined.Members, existing)
}

// ProveOnceSynced reports whether the votes will prove host after a handover, which gives it all writes of the running primary.
func (all Votes) ProveOnceSynced(host string, existing []string) bool {
	synced := slices.Clone(all)
	for i, each := range synced {
		if each.Host == host {
			// Stay below endOfGeneration: a unit that has restarted and not joined again does not count in the election either.
			synced[i].Has = Position{each.Record.Joined.Number, endOfGeneration - 1}
		}
	}
	return synced.cover(host, existing)
}

// Successor returns the most up-to-date unit that provably has every confirmed write.
func (all Votes) Successor(existing []string) (host string, exists bool) {
	proven := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return !all.Prove(each.Host, existing) })
	if len(proven) == 0 {
		return "", false
	}
	return slices.MaxFunc(proven, func(a, b Vote) int { return a.Has.compare(b.Has) }).Host, true
}

// AdmitBlank reports whether a unit with no saved election state may join generation g. Such a unit may have voted in a newer
// election and then forgotten the vote by losing its volume. It may join only if enough members have replied to rule out an
// election newer than g.
func (all Votes) AdmitBlank(g Generation, existing []string) bool {
	recorded := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return each.Record.IsBlank() })
	isEnough := 2*len(recorded.missing(g.Members)) <= len(g.Members) || len(all.missing(intersect(g.Members, existing))) == 0
	return isEnough && all.Latest() == g.Number
}

// Supersede reports whether a unit has joined a generation after g. That unit never replicates in g again.
func (all Votes) Supersede(g Generation) bool {
	return slices.ContainsFunc(all, func(each Vote) bool { return each.Record.Joined.Number > g.Number })
}

// LackMajority reports whether no generation that these units have joined has had a majority of its members, provided that the blank
// ones have not lost their volumes. That happens if the primary is cut off just as it starts the first generation.
func (all Votes) LackMajority() bool {
	blank := slices.DeleteFunc(slices.Clone(all), func(each Vote) bool { return !each.Record.IsBlank() })
	return !slices.ContainsFunc(all, func(each Vote) bool {
		members := each.Record.Joined.Members
		return !each.Record.IsBlank() && !blank.IsMajority(members, members)
	})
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
