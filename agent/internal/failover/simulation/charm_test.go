package simulation

import (
	"slices"

	"pod-agent/internal/config"
)

const reviveAfter = 60 * second

// configure writes cluster.json.
func (u *unit) configure() {
	u.cluster = &config.Cluster{
		Host: u.host, Peers: u.planned, Leaving: u.leaving, MinReplicas: len(u.planned) / 2, MaxLag: maxLag,
		PauseMS: int(downAfter/ms) - 500, Limits: config.DefaultLimits,
	}
	if u.hasQuorum {
		u.cluster.FailoverQuorum = "on"
	}
}

func (u *unit) writeSentinelConf(primary *unit) {
	u.volume.sentinel = sentinelConf{named: primary}
	for id := range u.planned {
		u.volume.sentinel.knowsRedis[id] = true
	}
}

// plan changes the units. Each learns of that in a hook of its own.
func (w *world) plan(planned, leaving []string) {
	w.planned, w.leaving = planned, leaving
	for _, u := range w.units {
		u.after(w.upTo(2*second), u.configure)
	}
}

// scale goes from three units to five, or from five to three.
func (u *unit) scale() {
	if len(u.planned) == maxUnits {
		u.note("scale down")
		u.plan(hosts[:3], hosts[3:])
	} else if len(u.leaving) == 0 && !u.units[3].isUp && !u.units[4].isUp {
		u.note("scale up")
		u.plan(hosts, nil)
		for _, added := range u.units[3:] {
			added.volume = volume{}
			added.after(u.upTo(3*second), added.startPod)
		}
	}
}

// agreedPrimary returns the unit that a majority of the Sentinels names, or nil.
func (w *world) agreedPrimary() *unit {
	var votes [maxUnits]int
	for _, u := range w.plannedUnits() {
		if u.sentinel != nil {
			named := u.sentinel.named
			if votes[named.id]++; 2*votes[named.id] > len(w.planned) {
				return named
			}
		}
	}
	return nil
}

// runCharm models decisions/failover.py. It acts only between faults, when the charm sees every unit.
func (w *world) runCharm() {
	isBusy := func(u *unit) bool { return u.sentinel == nil || u.sentinel.stage != idle }
	switch primary := w.agreedPrimary(); {
	case primary == nil || w.now <= w.faultsUntil || slices.ContainsFunc(w.plannedUnits(), isBusy):
	case primary.redis == nil:
		w.revive(primary)
	case !primary.redis.isPrimary():
		// _finish_missed_handover: two units replicate from each other.
		if target := primary.redis.primary.redis; target != nil && target.primary == primary && target.data != nil {
			target.appoint()
		}
	case primary.redis.isHandingOver():
	case slices.Contains(w.leaving, primary.host):
		primary.spawn(func(t *task) { t.handOver(primary) })
	default:
		w.removeUnits()
		w.repairSentinels(primary)
	}
}

func (w *world) revive(primary *unit) {
	var newest *redis
	for _, u := range w.plannedUnits() {
		if r := u.redis; r != nil && r.data != nil && (newest == nil || r.data.at > newest.data.at) {
			newest = r
		}
	}
	if newest != nil && w.since(newest.sentinel.servers[primary.id].pongAt) > reviveAfter {
		newest.appoint()
	}
}

func (r *redis) appoint() {
	r.note("the charm appoints this unit")
	r.priority, r.wasAppointed = config.Eligible, true
	r.sentinel.force()
}

func (w *world) removeUnits() {
	if len(w.leaving) > 0 {
		w.plan(w.planned, nil)
		w.units[3].stopPod()
		w.units[4].stopPod()
	}
}

// repairSentinels makes the Sentinels forget removed units, and renews one that is stuck on a former primary.
func (w *world) repairSentinels(primary *unit) {
	for _, u := range w.plannedUnits() {
		s := u.sentinel
		for _, removed := range w.units[len(w.planned):] {
			if !removed.isUp && removed != s.primary {
				s.knowsRedis[removed.id], s.knowsSentinel[removed.id] = false, false
			}
		}
		isAhead := func(other *unit) bool { return other.sentinel.configEpoch != s.configEpoch }
		if s.primary != primary && !slices.ContainsFunc(w.plannedUnits(), isAhead) {
			u.note("the charm renews the Sentinel")
			u.writeSentinelConf(primary)
			u.startSentinel()
		}
	}
}
