package simulation

import "testing"

// thirdUnit isolates the primary while the application goes from two units to three, or back. Its Sentinel may fail too.
func thirdUnit(w *world) {
	size := len(w.planned)
	if size != 2 && size != 3 || w.hasQuorum {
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
	w.planned, w.mostUnits = hosts[:3], 3
	for _, u := range w.units {
		u.configure()
	}
	for _, u := range late {
		u.cluster = u.configFor(hosts[:2], nil)
		u.after(20*second, u.configure)
	}
	w.units[2].startPod()
}

// shutDown is the last hook of the third unit while the replica is down.
func (u *unit) shutDown(primary *unit) {
	u.stallSentinel(10 * second)
	u.runFor(3 * second)
	clear(primary.sentinel.knowsRedis[:])
	clear(primary.sentinel.knowsSentinel[:])
	primary.sentinel.knowsRedis[primary.id] = true
	u.killRedis()
}

func TestScriptsOfAThirdUnit(t *testing.T) {
	runScripts(t, []script{
		{"the primary is isolated before its hook", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit(a, b)
			w.until(func() bool { return a.sentinel.knowsSentinel[c.id] })
			a.isolate(15 * second)
			w.runFor(untilFenced)
			w.require(!a.redis.acceptsWrites(), "it refuses writes")
			w.settle(30*second, untilFenced)
		}},
		{"the primary is isolated before its Sentinel knows the third", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit(a)
			c.sentinel.helloAt = w.now + second
			w.runFor(500 * ms)
			a.isolate(15 * second)
			w.settle(30*second, 0)
		}},
		{"the primary is isolated just after the start of the third", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit(a, b)
			c.sentinel.helloAt = w.now + helloPeriod
			w.until(func() bool { return c.redis != nil })
			a.isolate(15 * second)
			w.settle(30*second, 0)
		}},
		{"it joins during a partition, before any other hook", two, func(w *world, a, b, c *unit) {
			a.isolate(25 * second)
			w.runFor(5 * second)
			w.addThirdUnit(a, b)
			w.settle(30*second, 0)
		}},
		{"the primary is isolated while it leaves", three, func(w *world, a, b, c *unit) {
			w.lasting(10 * second) // So the charm does not remove it yet.
			w.scale(2)
			w.until(func() bool { return a.redis.guard == 0 })
			a.sentinel.servers[b.id].priority = 0 // As just after a handover.
			a.isolate(15 * second)
			w.settle(30*second, untilFenced)
		}},
		{"the primary is isolated without its Sentinel while it leaves", three, func(w *world, a, b, c *unit) {
			a.stallSentinel(30 * second)
			w.scale(2)
			w.until(func() bool { return a.redis.guard == 0 })
			a.isolate(25 * second)
			w.settle(30*second, untilGuarded)
		}},
		{"the primary is isolated without its Sentinel while it leaves without a link", three, func(w *world, a, b, c *unit) {
			a.stallSentinel(30 * second)
			w.scale(2)
			w.until(func() bool { return a.redis.guard == 0 })
			c.killRedis()
			w.runFor(step)
			a.isolate(25 * second)
			w.settle(30*second, untilGuarded)
		}},
		{"the primary is isolated without its Sentinel while it leaves, and its links time out", three, func(w *world, a, b, c *unit) {
			a.stallSentinel(100 * second)
			w.scale(2)
			w.until(func() bool { return a.redis.guard == 0 })
			a.isolate(90 * second)
			a.frozenUntil = w.lasting(2 * replTimeout)
			w.runFor(2*replTimeout + untilGuarded)
			w.require(!a.redis.acceptsWrites(), "it refuses writes")
		}},
		{"the primary is isolated without its Sentinel just before its hook", two, func(w *world, a, b, c *unit) {
			a.stallSentinel(30 * second)
			w.addThirdUnit(a)
			w.runFor(6 * second)
			a.isolate(20 * second)
			a.after(second, a.configure)
			w.runFor(untilGuarded)
			w.require(!a.redis.acceptsWrites(), "it refuses writes")
			w.settle(30*second, untilGuarded)
		}},
		{"it leaves, and changes sides to a replica that was isolated", three, func(w *world, a, b, c *unit) {
			w.lasting(10 * second)
			w.scale(2)
			w.runFor(3 * second)
			b.isolate(40 * second)
			w.runFor(15 * second)
			b.isolate(0)
			a.isolate(25 * second)
			w.runFor(untilGuarded)
			w.require(!a.redis.acceptsWrites(), "the primary refuses writes")
		}},
		{"it leaves, and changes sides without its Redis", three, func(w *world, a, b, c *unit) {
			w.lasting(10 * second)
			w.scale(2)
			w.runFor(3 * second)
			b.isolate(40 * second)
			w.runFor(15 * second)
			c.killRedis()
			w.runFor(step)
			b.isolate(0)
			a.isolate(25 * second)
			w.runFor(untilGuarded)
			w.require(!a.redis.acceptsWrites(), "the primary refuses writes")
			w.require(!w.runUntil(15*second, a.redis.acceptsWrites), "for as long as it is isolated")
		}},
		{"it leaves while the replica is down", three, func(w *world, a, b, c *unit) {
			b.replacePod(60 * second)
			w.runFor(10 * second)
			w.scale(2)
			w.runFor(5 * second)
			c.shutDown(a)
			w.runFor(2 * step)
			c.killPod()
			refuses := func() bool { return !a.redis.acceptsWrites() }
			w.require(!w.runUntil(10*second, refuses), "the primary accepts writes before its last hook")
			w.removeUnits()
			w.require(!w.runUntil(30*second, refuses), "and after it")
			w.settle(60*second, 0)
		}},
		{"the primary loses the replica long before the leaving unit", three, func(w *world, a, b, c *unit) {
			w.lasting(10 * second)
			w.scale(2)
			w.runFor(3 * second)
			a.cut(b, 40*second)
			b.cut(a, 40*second)
			w.runFor(12 * second)
			a.isolate(28 * second)
			w.require(!w.runUntil(25*second, b.redis.isPrimary), "the replica is not promoted")
			w.settle(30*second, 0)
		}},
		{"a lost primary is replaced once it has joined", two, func(w *world, a, b, c *unit) {
			w.addThirdUnit()
			w.settle(30*second, 0)
			a.replacePod(20 * second)
			w.runFor(2 * second)
			w.require(b.redis.isEligible(), "the first replica stays eligible")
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
