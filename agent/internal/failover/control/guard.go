package control

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// The write guard, min-replicas-to-write, stops an isolated primary before a replica is promoted. A replica that cannot be
// promoted poses no such risk, so the guard need not count it. Otherwise two dead replicas would stop all writes.

// adjustGuard keeps the min-replicas-to-write of an unfenced primary within guardRange.
func (t *tick) adjustGuard() {
	c, r := t.Cluster, &t.Redis
	online := len(r.OnlineUnits(c))
	switch {
	case r.IsLocked, r.Guard == c.MinReplicas && online >= r.Guard:
		return
	case r.Guard > c.MinReplicas:
		// A guard that is not met may be all that stops a replaced primary.
		if peers := t.peers(); peers != nil && !t.Quorum.IsClosed {
			if lowest := t.lowestGuard(peers); r.Guard > lowest && (r.GoodReplicas >= r.Guard || !mayBeSuperseded(c.Host, peers.Sentinels)) {
				t.do(Action{Kind: SetGuard, Value: lowest})
			}
		}
		t.again(waiting)
		return
	case online < r.Guard:
		t.again(waiting)
	}
	peers := t.peers()
	if peers == nil {
		return
	}
	if least, most := t.guardRange(peers); r.Guard < least {
		t.do(Action{Kind: SetGuard, Value: least}.info("write guard: raised, since more replicas could replace the primary", "guard", least))
	} else if r.Guard > most && !t.Quorum.IsClosed { // A primary that loses its election would lose the writes.
		t.do(Action{Kind: SetGuard, Value: most}.info("write guard: lowered, since no more replicas could replace the primary", "guard", most))
	}
}

// guardRange returns the bounds for the local primary's min-replicas-to-write.
func (t *tick) guardRange(peers *topology.Survey) (least, most int) {
	c, witness := t.Cluster, peers.SentinelAt(t.Cluster.Host)
	if 2*len(peers.Sentinels) <= len(c.Peers) {
		// The local Sentinel may be on the small side of a partition, and its priorities out of date.
		witness = topology.Sentinel{}
	}
	return GuardRange(c, t.otherUnits(), t.Redis.OnlineUnits(c), peers, witness)
}

// GuardRange returns the bounds for the min-replicas-to-write of a primary whose possible replicas are on hosts.
//
// least counts the replicas that are eligible, or online and about to become so; a stopping one only while it is both eligible
// and online. most also counts every other planned unit that may be eligible. So a unit in an unknown state, as in a scale-up,
// leaves the guard as it is.
func GuardRange(c *config.Cluster, hosts, online []string, peers *topology.Survey, witness topology.Sentinel) (least, most int) {
	for _, host := range hosts {
		other, found := peers.RedisAt(host), EligibilityOf(host, peers, witness)
		isStaying, isPlanned := slices.Contains(online, host) && !other.IsStopping, slices.Contains(c.Peers, host)
		if isStaying && other.IsReplica() || isPlanned && found == Promotable && (!other.IsStopping || slices.Contains(online, host)) {
			least++
		}
		if isStaying || isPlanned && found != Unpromotable {
			most++
		}
	}
	// A new unit may be online before the charm lists it.
	most += len(config.Without(online, c.PeersAndLeaving()...))
	return min(least, c.MinReplicas), min(most, c.MinReplicas)
}

// Eligibility says whether Sentinel may promote a Redis server.
type Eligibility int

const (
	MaybePromotable Eligibility = iota // no reply; the node may be across a network partition
	Promotable
	Unpromotable
)

// EligibilityOf returns whether Sentinel may promote the Redis on host. witness is the Sentinel in the primary's pod.
//
// A Redis that does not answer is unpromotable in two cases: its last known replica-priority is 0, or it refuses connections and
// the Sentinel in its pod reports it down.
func EligibilityOf(host string, peers *topology.Survey, witness topology.Sentinel) Eligibility {
	other := peers.RedisAt(host)
	switch {
	case other.IsPrimary():
		return MaybePromotable
	case other.IsReplica() && other.IsEligible():
		return Promotable
	case other.IsReplica():
		return Unpromotable
	}
	if seen, isKnown := peers.SentinelAt(host).Replica(host); isKnown {
		if !seen.IsEligible() || other.Reply == topology.Refused && !seen.IsUp() {
			return Unpromotable
		}
	} else if seen, isKnown := witness.Replica(host); isKnown && !seen.IsEligible() && !seen.IsUp() {
		return Unpromotable
	}
	return MaybePromotable
}
