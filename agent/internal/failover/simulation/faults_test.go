package simulation

import (
	"cmp"
	"time"
)

// Limits for lost writes, from docs/explanation/guarantees.md. A client writes once in each step.
const (
	unreplicated  = step
	untilFenced   = 1600 * ms
	untilReplaced = 4 * second
	anyLoss       = time.Hour
)

type fault struct {
	name    string
	maxLoss time.Duration // if it hits the primary of a healthy application
	inject  func(u *unit, d time.Duration)
}

var (
	crashRedis    = fault{"Redis crashes", unreplicated, func(u *unit, _ time.Duration) { u.killRedis() }}
	stallSentinel = fault{"Sentinel stalls", 0, func(u *unit, d time.Duration) { u.sentinel.stalledUntil = u.lasting(d) }}
	losePod       = fault{"pod is lost", unreplicated, (*unit).replacePod}
	flakiness     = fault{"replies are late or lost", 0, func(u *unit, d time.Duration) { u.flakyUntil = u.lasting(d) }}

	faults = []fault{
		crashRedis, stallSentinel, losePod, flakiness,
		{"Sentinel crashes", 0, func(u *unit, _ time.Duration) { u.startSentinel() }},
		{"agent crashes", unreplicated, func(u *unit, _ time.Duration) {
			u.killRedis()
			u.startAgent()
		}},
		{"Redis stalls", untilReplaced, func(u *unit, d time.Duration) { u.redis.stalledUntil = u.lasting(d) }},
		{"pod freezes", untilReplaced, func(u *unit, d time.Duration) { u.frozenUntil = u.lasting(d) }},
		{"volume fails", unreplicated, func(u *unit, d time.Duration) {
			u.volume.fullUntil = u.lasting(d)
			u.redis.log()
		}},
		{"volume is lost", unreplicated, func(u *unit, d time.Duration) {
			if u.replacePod(d); !u.hasLostVolume { // The guarantees need a majority of the volumes.
				u.volume, u.hasLostVolume = volume{}, true
			}
		}},
		{"pod is isolated", untilFenced, func(u *unit, d time.Duration) {
			for _, other := range u.units {
				u.cut(other, d)
				other.cut(u, d)
			}
		}},
		{"one-way partition", untilReplaced, func(u *unit, d time.Duration) {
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

func (u *unit) switchOver() *task { return u.spawn(func(t *task) { t.handOver(t.lastWriter) }) }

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
	oneOf(w, u.stopPod, u.scale, func() { u.switchOver() })()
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
}

func plannedChanges(w *world) {
	for range 2 {
		w.changeAsPlanned()
		w.settle(30*second, 0)
	}
}

func singleFault(w *world) {
	u, f := w.victim(), oneOf(w, faults...)
	if u != w.lastWriter {
		f.maxLoss = 0
	}
	u.suffer(f)
	w.settle(30*second, f.maxLoss)
}

func interruptedHandover(w *world) {
	handover := w.victim().switchOver()
	w.runUntil(w.upTo(10*second), func() bool { return w.lastWriter.redis.isPaused })
	w.runFor(w.upTo(600 * ms))
	if w.chance(50) {
		handover.note("FAULT: the handover is killed")
		handover.isAlive = func() bool { return false }
	}
	f := oneOf(w, stallSentinel, flakiness, crashRedis, losePod)
	if f.maxLoss > 0 {
		f.maxLoss = second // "A new primary is lost just after a handover."
	}
	cmp.Or(oneOf(w, w.failoverLeader(), nil), oneOf(w, w.plannedUnits()...)).suffer(f)
	w.settle(40*second, f.maxLoss)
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
			w.settle(40*second, w.hiddenWrites+unreplicated) // A new primary without a replica may lose its writes so far.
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
