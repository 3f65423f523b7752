package topology

import (
	"slices"

	"pod-agent/internal/config"
)

// Decisions about a running Redis. See decide.go for startup and takeover.go for handovers.

// Acceptance is the Sentinels' view of a primary that has just restarted.
type Acceptance int

const (
	Unreached    Acceptance = iota // a majority of Sentinels has not reached this process yet
	Contested                      // a Sentinel is failing over, or names a newer primary
	ReportedDown                   // a Sentinel still reports the primary as down
	Accepted
)

// AcceptanceOf returns the Sentinels' view of the local primary, which has been reachable for upMS milliseconds.
func AcceptanceOf(c *config.Cluster, sentinels []Sentinel, upMS int) Acceptance {
	reached := count(sentinels, func(s Sentinel) bool {
		return slices.Contains(c.Peers, s.Host) && s.IsSteady(c.Host) && s.PongAgeMS < upMS
	})
	ownEpoch, otherEpoch, isDown := 0, 0, false
	for _, each := range sentinels {
		if each.Recorded == c.Host {
			ownEpoch = max(ownEpoch, each.Epoch)
			isDown = isDown || each.ReportsDown()
		}
		if each.Advertised != c.Host {
			otherEpoch = max(otherEpoch, each.Epoch)
		}
	}
	switch {
	case 2*reached <= len(c.Peers):
		return Unreached
	case otherEpoch > ownEpoch || slices.ContainsFunc(sentinels, Sentinel.IsFailingOver):
		return Contested
	case isDown:
		return ReportedDown
	}
	return Accepted
}

// Successor returns the host that has replaced this host as primary, once that is certain. A majority of Sentinels is not enough,
// because just after a failover to this host most may still name the former primary. So config epochs are checked too.
func Successor(c *config.Cluster, sentinels []Sentinel) (host string, isReplaced bool) {
	latest := LatestEpoch(sentinels)
	isUnsettled := slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.IsFailingOver() || s.Advertised == c.Host && s.Epoch == latest
	})
	if named, isNamed := MajorityPrimary(c.Peers, sentinels); isNamed && !isUnsettled && named != c.Host {
		return named, true
	}
	return "", false
}

// IsUndisputed reports whether a majority of Sentinels names this host as the primary, and no Sentinel is failing over from this
// host or knows of a newer failover.
func IsUndisputed(c *config.Cluster, sentinels []Sentinel) bool {
	named, _ := MajorityPrimary(c.Peers, sentinels)
	latest := LatestEpoch(sentinels)
	isCurrent := func(s Sentinel) bool { return s.Advertised == c.Host && s.Epoch == latest }
	isReplacing := func(s Sentinel) bool { return s.Recorded == c.Host && s.IsFailingOver() }
	return named == c.Host && slices.ContainsFunc(sentinels, isCurrent) && !slices.ContainsFunc(sentinels, isReplacing)
}

// IsLeftBehind reports whether a replica has received nothing from its primary for several seconds, while another replica is in
// sync.
func IsLeftBehind(own, other Info) bool {
	isCurrent := other.IsInSyncWith(own.PrimaryHost) && other.SilentSeconds <= 1 && other.IsEligible()
	return own.IsStale() && isCurrent && other.Stream.ReplID == own.Stream.ReplID && other.Offset > own.Offset
}

// HasLostReplicas reports whether fewer than MinReplicas replicas respond, and at least one unresponsive replica could be
// promoted. own is the local Sentinel. A replica is unresponsive once that Sentinel has waited limitMS for a PING reply.
func HasLostReplicas(c *config.Cluster, own Sentinel, limitMS int) bool {
	planned := slices.DeleteFunc(slices.Clone(own.Replicas), func(r KnownNode) bool { return !slices.Contains(c.Peers, r.Host) })
	left := count(planned, func(r KnownNode) bool { return r.SilentMS < limitMS })
	promotable := count(planned, func(r KnownNode) bool { return r.SilentMS >= limitMS && r.IsEligible() })
	return left < c.MinReplicas && promotable > 0
}

// WithObservedPriorities returns a copy of replicas in which every priority other than config.Eligible is set to 0. This corrects
// the placeholder priority, 100, that Sentinel reports for a replica it has not reached since the last failover.
//
// Use this only while the primary's min-replicas-to-write is 0. An agent raises that setting before making its replica
// promotable, so while the setting is 0, an unreached replica must really have priority 0.
func WithObservedPriorities(replicas []KnownNode) []KnownNode {
	seen := slices.Clone(replicas)
	for i := range seen {
		if seen[i].Priority != config.Eligible {
			seen[i].Priority = config.NotEligible
		}
	}
	return seen
}

// IsPartitioned reports whether the other side of a network partition has the replicas and enough Sentinels to replace the local
// primary. own is the local Sentinel, and others is its view of the other Sentinels.
func IsPartitioned(c *config.Cluster, own Sentinel, others []KnownNode, limitMS int) bool {
	lost := count(others, func(each KnownNode) bool { return each.SilentMS >= limitMS })
	return HasLostReplicas(c, own, limitMS) && lost >= own.Quorum && 2*lost > len(others)
}

// UnitsInSync returns the number of replicas that count towards min-replicas-to-write, leaving out external replicas.
func UnitsInSync(c *config.Cluster, primary Info, maxLagSeconds int) int {
	return count(primary.Replicas, func(r Replica) bool { return c.IsUnit(r.Host) && r.Online && r.LagSeconds <= maxLagSeconds })
}

// Eligibility is whether Sentinel may promote a Redis.
type Eligibility int

const (
	MaybePromotable Eligibility = iota // no reply; the node may be across a network partition
	Promotable
	Unpromotable
)

// Eligibilities holds one Eligibility per host, in host order.
type Eligibilities []Eligibility

// Count returns the number of hosts with the given Eligibility.
func (all Eligibilities) Count(wanted Eligibility) int {
	return count(all, func(each Eligibility) bool { return each == wanted })
}

// NeededReplicas counts the hosts that are in sync or that Sentinel might promote. The count is used to choose the primary's
// min-replicas-to-write. found[i] says whether Sentinel may promote hosts[i].
func NeededReplicas(hosts []string, found Eligibilities, inSync []string) (number int) {
	for i, host := range hosts {
		if found[i] != Unpromotable || slices.Contains(inSync, host) {
			number++
		}
	}
	return number
}

func count[T any](all []T, matches func(T) bool) (number int) {
	for _, one := range all {
		if matches(one) {
			number++
		}
	}
	return number
}
