package simulation

import (
	"context"
	"slices"
	"strconv"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/promotion"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

const reviveAfter = 60 * second

// configure writes cluster.json.
func (u *unit) configure() { u.cluster = u.configFor(u.planned, u.leaving) }

func (u *unit) configFor(planned, leaving []string) *config.Cluster {
	c := &config.Cluster{
		Host: u.host, Peers: planned, Leaving: leaving, MaxLag: maxLag, FailoverQuorum: u.activation,
		App: "u", Local: localHost, RedisPort: redisPort, SentinelPort: sentinelPort, User: charmUser, SystemUsers: []string{charmUser},
		DownAfterMS: int(downAfter / ms), PauseMS: int(downAfter/ms) - 500, Limits: config.DefaultLimits,
	}
	if n := len(planned); n >= 3 {
		c.MinReplicas = n - (n/2 + 1)
	}
	if u.isVolatile {
		c.Persistence = config.NoPersistence
	}
	return c
}

// activate models decisions/cluster/failover_quorum.py.
func (w *world) activate() (hasChanged bool) {
	before, primary := w.activation, w.agreedPrimary()
	isNeeded := len(w.leaving) > 0
	if isNeeded && primary != nil && primary.redis.isPrimary() && primary.agent.voter.IsWaiting() && primary.agent.status != nil {
		found := primary.agent.status
		isNeeded = found.Successor != "" || slices.ContainsFunc(found.Silent, func(host string) bool { return !w.at(host).hasLeft() })
	}
	if !w.hasQuorum || w.isVolatile || len(w.planned) < 3 && !isNeeded {
		w.activation = ""
	} else if w.activation == "" && len(w.planned) >= 3 {
		w.activation = strconv.Itoa(w.newID())
	}
	return w.activation != before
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
	w.activate()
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

// otherSize returns a size to scale to.
func (w *world) otherSize() int {
	sizes := []int{1, 2, 3, 5}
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
	if w.activate() {
		w.plan(w.planned, w.leaving)
	}
	isBusy := func(u *unit) bool { return w.now >= u.lostUntil && (u.sentinel == nil || u.sentinel.stage != idle) }
	switch primary := w.agreedPrimary(); {
	case w.now <= w.faultsUntil || w.hook != nil && !w.hook.isDone || slices.ContainsFunc(w.plannedUnits(), isBusy):
	case primary != nil && primary.redis == nil:
		w.revive(primary)
	case slices.ContainsFunc(w.plannedUnits(), func(u *unit) bool { return u.sentinel == nil }):
	case primary == nil:
		w.breakTie()
	case !primary.redis.isPrimary():
		w.finishMissedHandover(primary)
	case primary.redis.isHandingOver(), w.knowsLaterFailover(primary):
	case slices.Contains(w.leaving, primary.host):
		primary.handOver(primary)
	default:
		w.removeUnits(primary)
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

// revive models revive_steps.
func (w *world) revive(primary *unit) {
	if w.isVolatile && !slices.ContainsFunc(w.units, (*unit).hasCopy) {
		primary.mayStartEmpty = true
	}
	isAwaited := func(u *unit) bool {
		return u.sentinel != nil && w.since(u.sentinel.servers[primary.id].pongAt) <= reviveAfter
	}
	if slices.ContainsFunc(w.plannedUnits(), isAwaited) || w.lacksRoomToReplace(primary) {
		return
	}
	if eligible := w.hostsWhere(func(u *unit) bool { return u.id < len(w.planned) && u.answers() && u.redis.isEligible() }); len(eligible) > 0 {
		w.promote(primary, eligible, false)
		return
	}
	if w.hasQuorum && !w.isVolatile && primary.id < len(w.planned) && !primary.hasReturnedEmpty() {
		return // awaits_volume
	}
	// _promote_newest_data
	isPending := func(u *unit) bool {
		r := u.redis
		return r != nil && (r.isLoading() || !w.isVolatile && !r.hasAOF && r.data == nil)
	}
	// A removed primary cannot start empty, so a cache without any copy needs another.
	needsNoData := w.isVolatile && primary.id >= len(w.planned) && !slices.ContainsFunc(w.units, (*unit).hasCopy)
	isSuitable := func(u *unit) bool {
		return u.answers() && (u.redis.data != nil || needsNoData && u.id < len(w.planned))
	}
	if !slices.ContainsFunc(w.units, isPending) {
		w.promote(primary, w.hostsWhere(isSuitable), true)
	}
}

// finishMissedHandover models _finish_missed_handover: two units replicate from each other.
func (w *world) finishMissedHandover(primary *unit) {
	target := primary.redis.primary
	if !primary.answers() || !target.answers() || target.redis.primary != primary || target.redis.data == nil {
		return
	}
	others := w.hostsWhere(func(u *unit) bool {
		return u != primary && u != target && u.id < len(w.planned) && u.answers() && u.redis.stream.ReplID == target.redis.stream.ReplID
	})
	w.promote(primary, append([]string{target.host}, others...), true)
}

// promote runs the steps AllowPromotion, if allows is set, and SentinelFailover, if a permitted unit was already eligible.
func (w *world) promote(primary *unit, permitted []string, allows bool) {
	if len(permitted) == 0 {
		return
	}
	r := promotion.Request{
		Primary: primary.host, Permitted: permitted, DataTimes: map[string]float64{},
		Redis: w.hostsWhere((*unit).answers), Sentinels: w.hostsWhere(func(u *unit) bool { return u.sentinel != nil }),
	}
	for _, u := range w.units {
		r.DataTimes[u.host] = u.dataTime.Seconds()
	}
	forces := slices.ContainsFunc(permitted, func(host string) bool { return w.at(host).redis.isEligible() })
	w.permitted = permitted
	w.hook = w.at(permitted[0]).spawn(func(t *task) {
		ctx, sentinel, err := context.Background(), "", error(nil)
		if allows {
			t.note("the charm allows a promotion")
			err = promotion.Allow(ctx, t.cluster, r)
		}
		if err == nil && forces {
			if sentinel, err = promotion.Prepare(ctx, t.cluster, r); err == nil {
				t.note("the charm forces a failover")
				_, err = node.RequestFailover(ctx, t.cluster, sentinel)
			}
		}
		errlog.Warn(err, "a step of the charm has failed")
	})
}

// answers reports whether the charm can read the state of this unit's Redis.
func (u *unit) answers() bool { return u.redis.isRunning() && !u.redis.isLoading() }

func (w *world) hostsWhere(matches func(*unit) bool) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !matches(w.at(host)) })
}

func (u *unit) hasReturnedEmpty() bool { return u.sentinel != nil && u.volume.aof == nil }

// lacksRoomToReplace models lacks_room_to_replace. It goes by what the agents publish.
func (w *world) lacksRoomToReplace(primary *unit) bool {
	hasRoom := func(u *unit) bool { return u.answers() && !u.redis.lacksVolume && !u.isFull() }
	return !w.isVolatile && !primary.hasReturnedEmpty() && !slices.ContainsFunc(w.plannedUnits(), hasRoom)
}

// removeUnits models leaving_steps: a unit stays while the primary waits for its election, a running failover has promoted it, or
// its own Sentinel runs one.
func (w *world) removeUnits(primary *unit) {
	isNeeded := func(host string) bool {
		u := w.at(host)
		return u.redis.isPrimary() && w.failoverLeader() != nil || u.sentinel != nil && u.sentinel.stage != idle
	}
	if len(w.leaving) > 0 && !primary.agent.voter.IsWaiting() && !slices.ContainsFunc(w.leaving, isNeeded) {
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
