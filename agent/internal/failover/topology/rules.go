package topology

import (
	"slices"

	"pod-agent/internal/config"
)

// Decisions about a running Redis. See decide.go for startup and takeover.go for handovers.

// Acceptance is the Sentinels' view of a primary that has just restarted.
type Acceptance int

const (
	Unreached    Acceptance = iota // fewer than a majority of Sentinels have reached the primary since its restart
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

// Successor returns the host that has definitely replaced this host as primary. A majority of Sentinels must name that host. The
// majority can be out of date just after this host was promoted, so Successor also compares config epochs.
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

// IsUndisputed reports whether the Sentinels agree that this host is the primary. A majority must name this host, and so must at
// least one Sentinel with the highest config epoch. No Sentinel may be running a failover to replace this host.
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

// HasLostReplicas reports whether the primary has lost contact with replicas that could replace it. Two conditions must hold:
// fewer than MinReplicas replicas respond, and at least one unresponsive replica is promotable. A replica is unresponsive if the
// local Sentinel, own, has waited limitMS for its PING reply.
func HasLostReplicas(c *config.Cluster, own Sentinel, limitMS int) bool {
	planned := slices.DeleteFunc(slices.Clone(own.Replicas), func(r KnownNode) bool { return !slices.Contains(c.Peers, r.Host) })
	left := count(planned, func(r KnownNode) bool { return r.SilentMS < limitMS })
	promotable := count(planned, func(r KnownNode) bool { return r.SilentMS >= limitMS && r.IsEligible() })
	return left < c.MinReplicas && promotable > 0
}

// WithObservedPriorities returns a copy of replicas with Sentinel's placeholder priorities corrected. After a failover, Sentinel
// reports priority 100 for each replica until it reaches that replica. In the copy, every priority except config.Eligible is 0.
//
// The correction is valid only while the primary's min-replicas-to-write is 0. Pod agents raise that setting before they make a
// replica promotable. So while the setting is 0, the real priority of an unreached replica is 0.
func WithObservedPriorities(replicas []KnownNode) []KnownNode {
	seen := slices.Clone(replicas)
	for i := range seen {
		if seen[i].Priority != config.Eligible {
			seen[i].Priority = config.NotEligible
		}
	}
	return seen
}

// IsPartitioned reports whether the other side of a network partition could replace the local primary. That takes a promotable
// replica and enough Sentinels. own is the local Sentinel, and others lists the other Sentinels as own sees them.
func IsPartitioned(c *config.Cluster, own Sentinel, others []KnownNode, limitMS int) bool {
	lost := count(others, func(each KnownNode) bool { return each.SilentMS >= limitMS })
	return HasLostReplicas(c, own, limitMS) && lost >= own.Quorum && 2*lost > len(others)
}

// UnitsInSync returns the number of replicas that count towards min-replicas-to-write, leaving out external replicas.
func UnitsInSync(c *config.Cluster, primary Info, maxLagSeconds int) int {
	return count(primary.Replicas, func(r Replica) bool { return c.IsUnit(r.Host) && r.Online && r.LagSeconds <= maxLagSeconds })
}

// Eligibility says whether Sentinel may promote a Redis server.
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
