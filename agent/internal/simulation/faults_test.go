package simulation

import (
	"cmp"
	"slices"
	"time"
)

// anyLoss leaves the number of lost writes to their rules.
const anyLoss = time.Hour

type fault struct {
	name    string
	maxLoss time.Duration // if it hits the primary of a healthy application
	inject  func(u *unit, d time.Duration)
}

var (
	crashRedis    = fault{"Redis crashes", step, func(u *unit, _ time.Duration) { u.killRedis() }}
	crashSentinel = fault{"Sentinel crashes", 0, func(u *unit, _ time.Duration) { u.startSentinel() }}
	stallSentinel = fault{"Sentinel stalls", 0, (*unit).stallSentinel}
	losePod       = fault{"pod is lost", step, (*unit).replacePod}
	isolatePod    = fault{"pod is isolated", untilFenced, (*unit).isolate}
	lagging       = fault{"replication lags", 0, (*unit).lag}
	flakiness     = fault{"replies are late or lost", 0, func(u *unit, d time.Duration) { u.flakyUntil = u.lasting(d) }}

	faults = []fault{
		crashRedis, stallSentinel, losePod, isolatePod, flakiness, crashSentinel,
		{"agent crashes", step, func(u *unit, _ time.Duration) {
			u.killRedis()
			u.startAgent()
		}},
		{"Redis stalls", 0, func(u *unit, d time.Duration) {
			u.redis.stalledUntil = u.lasting(d * oneOf[time.Duration](u.world, 1, 3))
		}},
		{"pod freezes", 0, func(u *unit, d time.Duration) { u.frozenUntil = u.lasting(d * 7 / 5) }},
		// The write that it had not sent, the one that has queued up, and one before its agent's tick.
		{"pod freezes beyond the limit", 3 * step, func(u *unit, d time.Duration) { u.frozenUntil = u.lasting(stallLimit + d) }},
		{"volume fails", step, func(u *unit, d time.Duration) {
			u.volume.fullUntil = u.lasting(d)
			u.redis.log()
		}},
		{"volume is lost", step, func(u *unit, d time.Duration) {
			// The guarantees need a majority of the volumes, and a scale-down that has ended the election has removed one already.
			isCopied := slices.ContainsFunc(u.plannedUnits(), func(other *unit) bool {
				return other != u && other.volume.aof != nil && (u.activation != "" || other.volume.aof.includes(u.confirmed))
			})
			if u.replacePod(d); isCopied && !u.hasLostVolume {
				u.volume, u.hasLostVolume = volume{}, true
			}
		}},
		lagging,
		{"one-way partition", untilGuarded, func(u *unit, d time.Duration) {
			for _, other := range u.plannedUnits() {
				if from, to := oneOf(u.world, u, other), oneOf(u.world, u, other); from != to {
					from.note("cannot send to", to)
					from.cut(to, d)
				}
			}
		}},
	}
)

// lasting returns the end of a fault that begins now.
func (w *world) lasting(d time.Duration) instant {
	w.faultsUntil = max(w.faultsUntil, w.now+d)
	return w.now + d
}

func (u *unit) cut(to *unit, d time.Duration) {
	if to != u {
		u.cutUntil[u.id][to.id] = u.lasting(d)
	}
}

func (u *unit) isolate(d time.Duration) {
	for _, other := range u.units {
		u.cut(other, d)
		other.cut(u, d)
	}
}

// lag holds back the replication stream to this unit, whose link stays up.
func (u *unit) lag(d time.Duration) {
	if l := u.redis.upstream; l != nil {
		l.retransmitAt = u.lasting(d)
	}
}

func (u *unit) stallSentinel(d time.Duration) { u.sentinel.stalledUntil = u.lasting(d) }

func (u *unit) replacePod(d time.Duration) {
	u.killPod()
	u.after(2*second+d, u.startPod)
}

func (u *unit) suffer(f fault) {
	if d := step + u.upTo(oneOf(u.world, 4*second, 10*second)); u.redis != nil {
		u.note("FAULT: "+f.name, d)
		f.inject(u, d)
	}
}

// switchOver hands over to any replica, or to a named one.
func (u *unit) switchOver() (kill func()) {
	return u.handOver(u.lastWriter, oneOf(u.world, nil, []string{oneOf(u.world, u.planned...)})...)
}

// victim returns a unit, and prefers the primary.
func (w *world) victim() *unit { return oneOf(w, w.lastWriter, oneOf(w, w.plannedUnits()...)) }

// failoverLeader returns a unit whose Sentinel runs a failover, or nil.
func (w *world) failoverLeader() *unit {
	for _, u := range w.units {
		if u.sentinel != nil && u.sentinel.stage != idle {
			return u
		}
	}
	return nil
}

func (w *world) changeAsPlanned() {
	u := w.victim()
	oneOf(w, u.stopPod, func() { w.scale(w.otherSize()) }, func() { u.switchOver() })()
}

// A profile is a kind of history. The fewer faults it has, the more is guaranteed.
type profile struct {
	name string
	run  func(*world)
}

var profiles = []profile{
	{"planned", plannedChanges},
	{"single", singleFault},
	{"interrupted", interruptedHandover},
	{"silent-leader", silentLeader},
	{"overlapping", overlappingFaults},
	{"full-volumes", fullVolumes},
	{"outage", outage},
	{"third-unit", thirdUnit},
	{"last-resort", lastResort},
	{"grown-aof", grownAOF},
	{"older-files", olderFiles},
}

func plannedChanges(w *world) {
	for range 2 {
		w.changeAsPlanned()
		w.settle(30*second, 0)
	}
}

// outage stops or kills all pods at about the same time.
func outage(w *world) {
	isGraceful := w.chance(70)
	for _, u := range w.plannedUnits() {
		if isGraceful {
			u.after(w.upTo(300*ms), u.stopPod)
		} else {
			u.replacePod(w.upTo(5 * second))
		}
	}
	w.settle(60*second, 0)
}

func singleFault(w *world) {
	u, f := w.victim(), oneOf(w, faults...)
	if u != w.lastWriter {
		f.maxLoss = 0
	}
	u.suffer(f)
	w.settle(30*second, f.maxLoss)
}

// interruptedHandover allows the loss that the fault would cause without a handover. The application may wait a minute for a new
// primary that has lost its data before it had an eligible replica.
func interruptedHandover(w *world) {
	killHandover := w.victim().switchOver()
	w.runUntil(w.upTo(10*second), func() bool { return w.lastWriter.redis.isPaused() })
	w.runFor(w.upTo(oneOf(w, 600*ms, 600*ms, 3*second)))
	f := oneOf(w, faults...)
	if w.chance(30) {
		killHandover()
		f = oneOf(w, stallSentinel, flakiness, crashRedis, losePod)
	}
	cmp.Or(oneOf(w, w.failoverLeader(), nil, nil), oneOf(w, w.plannedUnits()...)).suffer(f)
	w.settle(40*second+w.waitForEmptyPrimary(), f.maxLoss)
}

func (w *world) waitForEmptyPrimary() time.Duration {
	if w.isVolatile || w.hasLostVolume {
		return reviveAfter
	}
	return 0
}

// silentLeader stalls the Sentinel of a handover while no other knows of its failover. The target may restart too.
func silentLeader(w *world) {
	w.victim().switchOver()
	at := oneOf(w, selecting, promoting, awaitingPromotion, reconfiguring)
	if w.runUntil(10*second, func() bool { return w.failoverLeader() != nil && w.failoverLeader().sentinel.stage == at }) {
		leader := w.failoverLeader()
		leader.suffer(stallSentinel)
		if target := leader.sentinel.chosen; target != nil && w.chance(50) {
			w.runFor(w.upTo(3 * second))
			target.suffer(crashRedis)
			w.settle(40*second+w.waitForEmptyPrimary(), step)
		}
	}
	w.settle(40*second, 0)
}

func overlappingFaults(w *world) {
	for range 2 + w.random.IntN(4) {
		if w.chance(25) {
			w.changeAsPlanned()
		} else {
			w.victim().suffer(oneOf(w, faults...))
		}
		w.runFor(w.upTo(4 * second))
	}
	w.settle(reviveAfter+60*second, anyLoss)
}
