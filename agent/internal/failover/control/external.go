package control

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// An external Redis is one that is not a unit. It may replicate from the primary, and Sentinel then monitors it like any
// replica. These rules make that harmless:
//
//   - Eligible units have the lowest priority number, so Sentinel promotes an external Redis only if no unit is eligible.
//   - If Sentinel does promote one, the first eligible unit asks for another failover.
//   - An external Redis does not count towards min-replicas-to-write.
//   - No unit keeps replicating from an external Redis after an operator's REPLICAOF.

func (t *tick) reportExternalReplicas() {
	addresses := strings.Join(t.Redis.ExternalReplicas(t.Cluster), ",")
	switch addresses {
	case t.Memory.primary.externalReplicas:
	case "":
		t.emit(Action{Kind: NotifyCharm}.info("external Redis: only units replicate from this primary"))
	default:
		t.emit(Action{Kind: NotifyCharm}.warn("external Redis: these replicas are not units", "addresses", addresses))
	}
	t.Memory.primary.externalReplicas = addresses
}

// checkExternalReplicas reports whether the primary satisfies min-replicas-to-write only because of external replicas.
func (t *tick) checkExternalReplicas() bool {
	c, r := t.Cluster, &t.Redis
	units := count(r.Replicas, func(each topology.Replica) bool {
		return each.Online && each.LagSeconds <= r.MaxLag && c.IsUnit(each.Host)
	})
	if units >= r.Guard || r.GoodReplicas < r.Guard || len(r.ExternalReplicas(c)) == 0 {
		return false
	}
	// INFO would still list stalled replicas as online, and the fence would be lowered again.
	t.do(Action{Kind: CloseReplicaLinks}.warn("external Redis: the replication links are closed", "units", units, "required", r.Guard))
	return true
}

// leaveExternalPrimary decides for a Redis that replicates from an external Redis.
func (t *tick) leaveExternalPrimary() {
	c, r, peers := t.Cluster, &t.Redis, t.peers()
	t.Memory.primary.doubtedAt, t.Memory.aof.IsComplete = t.now, false
	if peers == nil || slices.ContainsFunc(peers.Sentinels, topology.Sentinel.IsFailingOver) {
		return
	}
	named, isNamed := topology.MajorityPrimary(c.Peers, peers.Sentinels)
	address := net.JoinHostPort(r.PrimaryHost, strconv.Itoa(r.PrimaryPort))
	switch _, hasOtherPrimary := successor(c, peers.Sentinels); {
	case !isNamed:
	case !c.IsUnit(named):
		// If no unit is eligible, nothing happens until the charm chooses one.
		first := slices.IndexFunc(c.Peers, func(host string) bool { return host == c.Host || peers.RedisAt(host).IsEligible() })
		if r.IsEligible() && first >= 0 && c.Peers[first] == c.Host {
			t.requestFailover(Executors(named, c.Peers, peers.Sentinels), "external Redis: the Sentinels have promoted "+named)
		}
	case hasOtherPrimary:
		t.do(Action{Kind: StepDown, Host: named}.
			warn("external Redis: this replica replicates from the primary again", "followed", address, "primary", named))
	case named == c.Host && !r.IsFenced():
		// A failover may be about to start, because Sentinel treats a primary in the replica role as down.
		t.do(Action{Kind: SetGuard, Value: config.StartGuard})
	case named == c.Host:
		// The application's data survives unless Redis has received the whole RDB file of the external Redis.
		t.do(Action{Kind: UndoReplicaOf, Host: address})
	}
}
