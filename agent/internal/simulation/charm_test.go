package simulation

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const reviveAfter = 60 * second

// configure writes cluster.json.
func (u *unit) configure() { u.cluster = u.configFor(u.planned, u.leaving) }

func (u *unit) configFor(planned, leaving []string) *config.Cluster {
	c := &config.Cluster{
		Host: u.host, Peers: planned, Leaving: leaving, MaxLag: maxLag,
		App: "u", Local: localHost, RedisPort: redisPort, SentinelPort: sentinelPort, User: charmUser, SystemUsers: []string{charmUser},
		PauseMS: int(downAfter/ms) - 500, Limits: config.DefaultLimits,
	}
	if n := len(planned); n >= 3 {
		c.MinReplicas = n - (n/2 + 1)
	}
	if u.isVolatile {
		c.Persistence = config.NoPersistence
	}
	if u.hasQuorum {
		c.FailoverQuorum = "on"
	}
	return c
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
	w.fewestUnits, w.mostUnits = min(w.fewestUnits, len(planned)), max(w.mostUnits, len(planned))
	for _, u := range w.units {
		u.after(w.upTo(2*second), u.configure)
	}
}

// scale adds or removes the units with the highest numbers, unless the last removal is still in progress.
func (w *world) scale(size int) {
	before := len(w.planned)
	if slices.ContainsFunc(w.units[before:], func(u *unit) bool { return u.isUp }) || len(w.leaving) > 0 {
		return
	} else if size < before {
		w.units[0].note("scale down", size)
		w.plan(hosts[:size], hosts[size:before])
		return
	}
	w.units[0].note("scale up", size)
	w.plan(hosts[:size], nil)
	for _, added := range w.units[before:size] {
		added.volume = volume{}
		added.after(w.upTo(3*second), added.startPod)
	}
}

// otherSize returns a size to scale to. The option failover-quorum needs three units.
func (w *world) otherSize() int {
	sizes := []int{1, 2, 3, 5}
	if w.hasQuorum {
		sizes = []int{3, 5}
	}
	return oneOf(w, slices.DeleteFunc(sizes, func(n int) bool { return n == len(w.planned) || max(n-len(w.planned), len(w.planned)-n) > 2 })...)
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

// runCharm models decisions/cluster/failover.py. It acts only between faults, when the charm sees every unit but one on a lost node.
func (w *world) runCharm() {
	isBusy := func(u *unit) bool { return w.now >= u.lostUntil && (u.sentinel == nil || u.sentinel.stage != idle) }
	switch primary := w.agreedPrimary(); {
	case w.now <= w.faultsUntil || slices.ContainsFunc(w.plannedUnits(), isBusy):
	case primary != nil && primary.redis == nil:
		w.revive(primary)
	case slices.ContainsFunc(w.plannedUnits(), func(u *unit) bool { return u.sentinel == nil }):
	case primary == nil:
		w.breakTie()
	case !primary.redis.isPrimary():
		// _finish_missed_handover: two units replicate from each other.
		if target := primary.redis.primary.redis; target != nil && target.primary == primary && target.data != nil {
			target.appoint()
		}
	case primary.redis.isHandingOver(), w.knowsLaterFailover(primary):
	case slices.Contains(w.leaving, primary.host):
		primary.handOver(primary)
	default:
		w.removeUnits()
		w.repairSentinels(primary)
	}
}

// breakTie models _winner_of_tie.
func (w *world) breakTie() {
	serving := slices.DeleteFunc(slices.Clone(w.plannedUnits()), func(u *unit) bool { return !u.redis.isPrimary() })
	if len(serving) != 1 || serving[0].redis.isHandingOver() {
		return
	}
	primary := serving[0]
	isTied := func(u *unit) bool { return u.sentinel.configEpoch == max(primary.sentinel.configEpoch, 1) }
	votes := count(w.plannedUnits(), func(u *unit) bool { return u.sentinel.named == primary })
	if 2*votes == len(w.planned) && count(w.plannedUnits(), isTied) == len(w.planned) {
		w.repairSentinels(primary)
	}
}

func (w *world) knowsLaterFailover(primary *unit) bool {
	return primary.sentinel == nil || slices.ContainsFunc(w.units, func(u *unit) bool {
		return u.sentinel != nil && u.sentinel.named != primary && u.sentinel.configEpoch > primary.sentinel.configEpoch
	})
}

func (w *world) revive(primary *unit) {
	if w.isVolatile && !slices.ContainsFunc(w.units, (*unit).hasCopy) {
		primary.mayStartEmpty = true
	}
	var candidates []topology.Candidate
	for _, u := range w.units {
		if r := u.redis; r != nil && r.data != nil {
			candidates = append(candidates, topology.Candidate{Host: u.host, Stream: r.stream, CurrentAt: time.Unix(0, int64(r.data.at))})
		}
	}
	if len(candidates) == 0 || w.lacksRoomToReplace(primary) {
		return
	}
	if newest := w.at(topology.Rank(candidates)[0].Host).redis; w.since(newest.sentinel.servers[primary.id].pongAt) > reviveAfter {
		newest.appoint()
	}
}

// lacksRoomToReplace models lacks_room_to_replace. It goes by what the agents publish.
func (w *world) lacksRoomToReplace(primary *unit) bool {
	hasReturnedEmpty := primary.sentinel != nil && primary.volume.aof == nil
	hasRoom := func(u *unit) bool { return u.redis != nil && !u.agent.memory.LacksVolume() && !u.isFull() }
	return !w.isVolatile && !hasReturnedEmpty && !slices.ContainsFunc(w.plannedUnits(), hasRoom)
}

func (r *redis) appoint() {
	r.note("the charm appoints this unit")
	r.priority, r.isAppointed = config.Eligible, true
	r.sentinel.force()
}

// removeUnits models leaving_steps: a unit that a running failover has promoted stays.
func (w *world) removeUnits() {
	isPromoted := func(host string) bool { return w.at(host).redis.isPrimary() && w.failoverLeader() != nil }
	if len(w.leaving) > 0 && !slices.ContainsFunc(w.leaving, isPromoted) {
		w.plan(w.planned, nil)
		for _, u := range w.units[len(w.planned):] {
			u.stopPod()
		}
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
