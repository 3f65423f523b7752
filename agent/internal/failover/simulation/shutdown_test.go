package simulation

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
)

// stopPod models supervisor.shutDown. Kubernetes then recreates the pod, unless its unit has been removed.
func (u *unit) stopPod() {
	if !u.isUp || u.agent.process.IsStopping {
		return
	}
	u.note("pod stops")
	u.agent.process.IsStopping = true
	u.spawn(func(t *task) {
		deadline := t.now + t.cluster.Limits.PrimaryShutdownWait
		for isFirst := true; isFirst || t.redis.isPrimary() && t.now < deadline; isFirst = false {
			if t.poll(deadline-t.now, t.mayExit); t.redis.isPrimary() {
				t.handOver(u)
			}
			t.sleep(step)
		}
		if t.redis != nil && !t.redis.isPrimary() {
			t.withdrawFrom(t.redis.primary)
		}
		t.killRedis()
		t.releaseLocks()
		t.sleep(2 * step)
		t.killPod()
		t.after(second+t.upTo(4*second), u.startPod)
	})
}

func (t *task) mayExit() bool {
	lacksData := func(host string) bool { return !t.redisSays(t.at(host), (*redis).hasData) }
	return !t.cluster.IsPlanned() || lacksData(t.host) ||
		!slices.ContainsFunc(t.cluster.Peers, lacksData) && (!t.redis.isPrimary() || t.prepareHandover(t.unit) != nil)
}

func (t *task) withdrawFrom(primary *unit) {
	if !t.redisSays(primary, func(r *redis) bool { return !r.isHandingOver() }) {
		return
	}
	t.onRedis(t.unit, (*redis).withdraw)
	t.poll(config.SentinelWait, func() bool {
		seen, _ := t.readSentinel(primary).Replica(t.host)
		return !seen.IsEligible()
	})
	c, peers := t.cluster, t.survey()
	seen := peers.RedisAt(primary.host)
	others, online := config.Without(c.PeersAndLeaving(), t.host, primary.host), config.Without(seen.OnlineUnits(c), t.host)
	if _, most := control.GuardRange(c, others, online, peers, peers.SentinelAt(primary.host)); !seen.IsFenced() && seen.Guard > most {
		t.onRedis(primary, func(r *redis) {
			r.locks = append(r.locks, &lock{id: t.newID(), holder: t, pingedAt: t.now, isWithdrawal: true})
			r.changeGuard(seen, most)
		})
	}
}
