package simulation

import "testing"

// thirdUnit isolates the primary while the application goes from two units to three, or back. Its Sentinel may fail too.
func thirdUnit(w *world) {
	size := len(w.planned)
	if size != 2 && size != 3 {
		interruptedHandover(w)
		return
	}
	w.scale(5 - size)
	w.runFor(w.upTo(6 * second))
	if w.chance(50) {
		w.lastWriter.suffer(oneOf(w, stallSentinel, crashSentinel))
		w.runFor(w.upTo(second))
	}
	w.lastWriter.suffer(isolatePod)
	w.settle(30*second, untilGuarded)
}

// addThirdUnit starts a third unit. The hooks of the late units run only after 20 s.
func (w *world) addThirdUnit(late ...*unit) {
	w.planned = hosts[:3]
	for _, u := range w.units {
		u.configure()
	}
	for _, u := range late {
		u.cluster = u.configFor(hosts[:2], nil)
		u.after(20*second, u.configure)
	}
	w.units[2].startPod()
}

// staysPrimary isolates an unguarded primary. No replica may replace it.
func (u *unit) staysPrimary() {
	u.isolate(25 * second)
	u.settle(30*second, 0)
	u.require(!u.hasSeen("Sentinel promotes"), "no replica is promoted")
}

func TestScriptsOfTwoUnits(t *testing.T) {
	runScripts(t, []script{
		{"a replica that was cut off does not replace the primary", two, func(w *world, a, b, c *unit) {
			b.isolate(10 * second)
			w.runFor(9 * second)
			a.replacePod(20 * second)
			w.settle(30*second, 0)
		}},
		{"the replica replaces a primary that returns without its data", two, func(w *world, a, b, c *unit) {
			a.replacePod(0)
			a.volume = volume{}
			w.require(w.runUntil(20*second, b.redis.acceptsWrites), "it does not wait for the charm")
			w.settle(30*second, step)
		}},
		{"it does so also after a long partition", two, func(w *world, a, b, c *unit) {
			b.isolate(40 * second)
			w.runFor(39 * second)
			a.replacePod(0)
			a.volume = volume{}
			w.settle(40*second, anyLoss)
		}},
		{"a target that is cut off withdraws", two, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(b.redis.isEligible)
			b.isolate(10 * second)
			w.runFor(4 * second)
			w.require(!b.redis.isEligible(), "it is not eligible")
			w.settle(30*second, 0)
		}},
	})
}

func TestScriptsOfAThirdUnit(t *testing.T) {
	runScripts(t, []script{
		{"the primary is isolated before its hook", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit(a)
			w.runFor(10 * second)
			a.staysPrimary()
		}},
		{"it joins during a partition, before any other hook", two, func(w *world, a, b, c *unit) {
			a.after(5*second, func() { w.addThirdUnit(a, b) })
			a.staysPrimary()
		}},
		{"the primary is isolated while it leaves", three, func(w *world, a, b, c *unit) {
			w.lasting(10 * second) // So the charm does not remove it yet.
			w.scale(2)
			w.until(func() bool { return a.redis.guard == 0 })
			a.staysPrimary()
		}},
		{"it leaves while the replica is stalled, and cannot withdraw", three, func(w *world, a, b, c *unit) {
			b.redis.stalledUntil = w.lasting(10 * second)
			w.scale(2)
			w.runFor(8 * second)
			w.require(a.redis.guard == 1, "the primary keeps its guard")
			w.settle(30*second, 0)
		}},
		{"only a departing replica still has its volume", withQuorum, func(w *world, a, b, c *unit) {
			a.replacePod(5 * second)
			c.replacePod(5 * second)
			a.volume, c.volume = volume{}, volume{}
			w.scale(1)
			w.until(b.redis.isPrimary)
			w.require(!w.runUntil(500*ms, b.redis.acceptsWrites), "it accepts no write without its election")
			w.until(func() bool { return a.redis.acceptsWrites() })
		}},
		{"an isolated primary is made the only unit", three, func(w *world, a, b, c *unit) {
			a.isolate(25 * second)
			w.scale(1)
			w.runFor(untilFenced)
			w.require(!w.runUntil(20*second, a.redis.acceptsWrites), "it refuses writes")
			w.settle(60*second, untilFenced)
		}},
		{"likewise without its Sentinel", three, func(w *world, a, b, c *unit) {
			a.stallSentinel(25 * second)
			a.isolate(25 * second)
			w.scale(1)
			w.runFor(untilGuarded)
			w.require(!w.runUntil(20*second, a.redis.acceptsWrites), "it refuses writes")
			w.settle(60*second, untilGuarded)
		}},
		{"it leaves while the replica is down", three, func(w *world, a, b, c *unit) {
			b.replacePod(60 * second)
			w.runFor(10 * second)
			w.scale(2)
			w.runFor(5 * second)
			c.killPod()
			refuses := func() bool { return !a.redis.acceptsWrites() }
			w.require(!w.runUntil(10*second, refuses), "the primary accepts writes before its last hook")
			w.removeUnits(w.lastWriter)
			w.require(!w.runUntil(30*second, refuses), "and after it")
			w.settle(60*second, 0)
		}},
		{"a restarted primary that stops does not offer a replica whose link only looks up", two, func(w *world, a, b, c *unit) {
			w.copyTime = 3 * second
			b.lag(10 * second)
			w.runFor(400 * ms)
			a.replacePod(3 * second)
			w.until(func() bool { return a.redis != nil && a.redis.isLoading() })
			w.runFor(600 * ms)
			a.stopPod()
			w.settle(60*second, 0)
		}},
		{"a lagging replica does not replace a primary whose volume fails", two, func(w *world, a, b, c *unit) {
			b.lag(5 * second)
			w.runFor(900 * ms)
			a.volume.fullUntil = a.lasting(3 * second)
			a.redis.log()
			w.settle(30*second, 0)
		}},
		{"a fenced primary waits for the departing unit that may have replaced it", two, func(w *world, a, b, c *unit) {
			a.volume.fullUntil = a.lasting(4 * second)
			a.redis.log()
			w.until(func() bool { return b.redis.isPrimary() })
			b.isolate(20 * second)
			w.runFor(3 * second)
			w.scale(1)
			w.require(!w.runUntil(15*second, func() bool { return a.redis.acceptsWrites() }), "it stays fenced")
			w.settle(60*second, anyLoss)
		}},
		{"a lost primary is replaced once it has joined", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit()
			w.settle(30*second, 0)
			a.replacePod(20 * second)
			w.runFor(2 * second)
			w.require(b.redis.isEligible(), "the first replica is eligible")
			w.keepsWrites()
		}},
		{"the primary needs no replica once it has left", three, func(w *world, a, b, c *unit) {
			w.scale(2)
			w.settle(30*second, 0)
			b.replacePod(10 * second)
			w.require(!w.runUntil(10*second, func() bool { return !a.redis.acceptsWrites() }), "it accepts writes")
		}},
	})
}
