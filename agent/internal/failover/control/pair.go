package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// With fewer than three units the primary has no write guard, so its replica may miss any number of writes. That replica has
// priority 0. It takes over in a handover, beside a primary that accepts no writes, or for one that has returned without its data.

// mayBeEligibleUnguarded reports whether a replica may be eligible although no write guard will count it.
func (t *tick) mayBeEligibleUnguarded(primary *topology.Redis) bool {
	lacksVolume := primary.IsFenced() && (primary.LacksVolume || primary.HasDiskError)
	return lacksVolume || t.Memory.StandbyEpoch.IsReadOnly()
}

// lacksUncountedWrites reports whether the replica is behind a primary that has accepted writes without it, and is now fenced.
func (t *tick) lacksUncountedWrites(primary *topology.Redis) bool {
	isFenced := primary.IsFenced() && !t.Memory.StandbyEpoch.IsReadOnly()
	return !t.Cluster.HasGuard() && isFenced && t.Redis.Stream.Offset < primary.Stream.Offset
}

// isUncounted reports whether the primary may accept writes without this eligible replica.
func (t *tick) isUncounted() bool {
	m := &t.Memory.replica
	if t.Memory.StandbyEpoch.IsReadOnly() || t.Cluster.HasGuard() && !t.isCurrent(t.Primary) {
		return false
	}
	switch primary := t.primary(); {
	case primary == nil, primary.Reply == topology.Refused:
		return false
	case primary.Reply != topology.Replied:
		return !t.Cluster.HasGuard() && m.wasEligibleInSync // Otherwise it was chosen in place of that primary.
	default:
		isGuarded := t.Cluster.HasGuard() && primary.Guard > 0
		return primary.IsPrimary() && !primary.IsLocked && !isGuarded && !t.mayBeEligibleUnguarded(primary) && t.Redis.Link == topology.LinkUp
	}
}

// offerReplica makes the replica of a primary that has no loadable data eligible. Unless positions show that the replica is ahead, a
// damaged file is given up only for one that was in sync until lately, and has not restarted since.
func (t *tick) offerReplica(data topology.Data, peers *topology.Survey) {
	isSuitable := func(r *topology.Redis) bool {
		return data == topology.NoData || !r.LinkNeverUp && !peers.MayRefuse(r.Host)
	}
	// The charm promotes a departing unit that has more data.
	if best := t.bestToOffer(t.otherUnits(), peers, isSuitable); slices.Contains(t.Cluster.Peers, best) {
		t.offer(best, peers, "guarded start: this node has no data that it can load; its replica is made eligible")
	}
}

// bestToOffer returns the suitable host with the newest data. It returns "" until all are ready, and once one is eligible.
func (t *tick) bestToOffer(hosts []string, peers *topology.Survey, isSuitable func(*topology.Redis) bool) string {
	var candidates []topology.Candidate
	for _, host := range hosts {
		if r := peers.RedisAt(host); r.Reply != topology.Replied || r.Loading || r.IsEligible() {
			return ""
		} else if !r.HasLostData() && isSuitable(r) {
			candidates = append(candidates, topology.CandidateOf(r, t.now, time.Time{}))
		}
	}
	if len(candidates) == 0 {
		return ""
	}
	return topology.Rank(candidates)[0].Host
}

// offer takes the next step towards a replica that Sentinel accepts.
func (t *tick) offer(host string, peers *topology.Survey, message string) {
	if peers.MayRefuse(host) {
		t.do(Action{Kind: ForgetLink, Host: host})
	} else {
		t.do(Action{Kind: OfferReplica, Host: host}.info(message, "replica", host))
	}
}

// keepsGuard reports whether the primary still has a guard, although fewer than three units will remain. The departing units could
// form a majority without it, and promote a replica.
func (t *tick) keepsGuard() bool {
	return !t.Cluster.HasGuard() && len(t.Cluster.PeersAndLeaving()) >= 3 && t.Redis.Guard > 0
}

// lowestGuard returns the min-replicas-to-write to which the primary may go down. After a scale-down it is 0 only once the departing
// units have answered or are gone, and no replica is eligible.
func (t *tick) lowestGuard(peers *topology.Survey) int {
	mayBePromoted := func(host string) bool {
		other := peers.RedisAt(host)
		isStalled := peers.SentinelAt(host).Host == host // Otherwise a remaining unit withdraws by itself, if it runs.
		return other.IsPrimary() || other.IsEligible() || isSilent(other) && isStalled
	}
	if t.keepsGuard() && (t.lacksDepartingUnit(peers) || slices.ContainsFunc(t.otherUnits(), mayBePromoted)) {
		return 1
	}
	return t.Cluster.MinReplicas
}

// lacksDepartingUnit reports whether a unit that is being removed may run on across a partition.
func (t *tick) lacksDepartingUnit(peers *topology.Survey) bool {
	return slices.ContainsFunc(config.Without(t.Cluster.Leaving, t.Cluster.Host), func(host string) bool { return isSilent(peers.RedisAt(host)) })
}

func isSilent(r *topology.Redis) bool {
	return r.Reply != topology.Replied && r.Reply != topology.Refused
}
