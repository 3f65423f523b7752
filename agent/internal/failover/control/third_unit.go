package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// The primary of two units has no write guard, because the other Sentinel cannot replace it alone. The Sentinel of a third unit
// changes that before the primary's hook has run. If the primary's Sentinel knows it, isPartitioned fences the primary. For a
// primary that is cut off earlier, these rules leave the Sentinels no replica to promote.

func knowsThirdUnit(s topology.Sentinel) bool {
	return slices.ContainsFunc(s.Others, func(other topology.KnownNode) bool { return other.Host != s.Others[0].Host })
}

// hasThirdVoter is knowsThirdUnit for the primary, without the unplanned units that still answered long after the replica's pod
// fell silent. Those were not cut off with it.
func hasThirdVoter(c *config.Cluster, own topology.Sentinel) bool {
	const marginMS = 10_000 // A replica that reaches such a unit has withdrawn by then; see isLeftBehind.
	var silences []int
	for _, other := range own.Others {
		if slices.Contains(c.Peers, other.Host) {
			silences = append(silences, other.SilentMS)
		}
	}
	own.Others = slices.DeleteFunc(slices.Clone(own.Others), func(other topology.KnownNode) bool {
		return len(silences) > 0 && other.SilentMS+marginMS <= slices.Min(silences)
	})
	return knowsThirdUnit(own)
}

// hasLostThirdUnit finds a partition by the replication links, where isPartitioned cannot: the local Sentinel is down, or the
// third unit was cut off long after the replica. The link of a partitioned unit stalls. A closed link may be from a crash, so the
// third of three units counts until the charm has reset the local Sentinel.
func (t *tick) hasLostThirdUnit(own topology.Sentinel) (hasLost bool) {
	c, isDown := t.Cluster, own.Host == ""
	answers := func(other topology.KnownNode) bool { return other.SilentMS < c.DownAfterMS/2 }
	isCandidate := func(r topology.KnownNode) bool { return r.IsEligible() && slices.Contains(c.Peers, r.Host) }
	isGrowing := isDown && len(c.Peers) > 2 && t.Redis.Guard == 0
	mayBeReplaced := isDown || !slices.ContainsFunc(own.Others, answers) && slices.ContainsFunc(own.Replicas, isCandidate)
	if !mayBeReplaced || len(c.Peers) != 2 && !isGrowing {
		return false
	}
	for _, link := range t.Redis.Replicas {
		switch {
		case !link.Online || !link.HasValidPort() || !c.IsUnit(link.Host):
		case link.LagSeconds < c.MaxLag:
			return false
		default:
			hasLost = hasLost || !slices.Contains(c.Peers, link.Host) || isGrowing
		}
	}
	isOneOfThree := len(own.Others) == 2 && knowsThirdUnit(own)
	return hasLost || isOneOfThree || isDown && len(c.Leaving) > 0 // The links may have timed out in a freeze.
}

// withLinkedEligible corrects the local Sentinel's view for a primary without a guard, which has nothing else to stop it. A replica
// that fell silent with its link open may have become eligible since Sentinel's last INFO.
func (t *tick) withLinkedEligible(replicas []topology.KnownNode) []topology.KnownNode {
	if t.Cluster.MinReplicas > 0 || !knowsThirdUnit(t.Sentinel) {
		return replicas
	}
	seen := slices.Clone(replicas)
	for i := range seen {
		if t.Memory.primary.hasLostReplicas || slices.Contains(t.Redis.OnlineReplicas(), seen[i].Host) {
			seen[i].Priority = config.Eligible
		}
	}
	return seen
}

// hasLostUnguardedPrimary reports whether this replica became one of three units, and cannot reach a primary whose guard has not
// counted it since.
func (t *tick) hasLostUnguardedPrimary() bool {
	c, own, m := t.Cluster, t.Sentinel, &t.Memory.replica
	isPair := len(c.Peers) == 2 && len(c.Leaving) == 0 && !knowsThirdUnit(own)
	m.isUncounted = t.Redis.IsEligible() && !t.Memory.StandbyEpoch.IsReadOnly() && (m.isUncounted || isPair)
	isThird := func(other topology.KnownNode) bool { return other.Host != t.Redis.PrimaryHost && other.IsUp() }
	if !m.isUncounted || len(c.Peers) < 3 && !slices.ContainsFunc(own.Others, isThird) {
		return false
	}
	if primary := t.primary(); primary != nil && primary.Guard > 0 && !primary.IsFenced() {
		m.isUncounted = false
	}
	return m.isUncounted && slices.ContainsFunc(own.Others, func(other topology.KnownNode) bool {
		return other.Host == t.Redis.PrimaryHost && other.SilentMS >= c.DownAfterMS/4
	})
}

// withdrawUnawareReplica does the same from a new third unit, for a replica whose hook is late: it still has the guard of two.
func (t *tick) withdrawUnawareReplica() {
	const untilKnown = 4 * time.Second // The other Sentinels have had the hello of this one by then.
	isNew := t.Volume.Data == topology.NoData || t.Redis.IsReplica() && !t.Memory.HasServed && t.since(t.Process.Started) < untilKnown
	if !isNew || len(t.Cluster.Peers) < 3 {
		return
	}
	peers := t.peers()
	if peers == nil {
		return
	}
	for _, other := range peers.Redis {
		isSilent := peers.RedisAt(other.PrimaryHost).Reply != topology.Replied && peers.SentinelAt(other.PrimaryHost).Host == ""
		if other.IsReplica() && other.IsEligible() && other.Guard == 0 && isSilent && other.PrimaryHost != t.Cluster.Host {
			t.emit(Action{Kind: WithdrawReplica, Host: other.Host}.
				warn("guarded start: the primary is unreachable and has no write guard; its replica is made ineligible", "replica", other.Host))
		}
	}
}
