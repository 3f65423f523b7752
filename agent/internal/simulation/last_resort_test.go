package simulation

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
)

// lastResort takes the primary's node away while the replicas fall behind, restart or sync. Some have full volumes.
func lastResort(w *world) {
	if len(w.planned) < 3 || w.isVolatile {
		overlappingFaults(w)
		return
	}
	primary, percentFull := w.lastWriter, oneOf(w, 0, 0, 50, 100)
	for _, u := range w.replicas() {
		if w.chance(percentFull) {
			u.note("FAULT: volume is nearly full")
			u.volume.lowUntil = w.now + time.Hour
		}
		u.after(w.upTo(6*second), func() { u.suffer(oneOf(w, crashRedis, isolatePod, losePod, lagging)) })
	}
	w.runFor(6*second + w.upTo(2*w.copyTime))
	for _, u := range w.replicas() {
		if u.isUp && w.chance(80) {
			u.replacePod(w.upTo(3 * second))
		}
	}
	maxLoss := primary.loseNode()
	primary.startPod()
	w.runFor(5*second + w.copyTime)
	for _, u := range w.units {
		u.volume.lowUntil = 0
	}
	w.settle(60*second, maxLoss)
}

func (w *world) replicas() []*unit {
	return slices.DeleteFunc(slices.Clone(w.plannedUnits()), func(u *unit) bool { return u == w.lastWriter })
}

// loseNode runs until the node of this primary is back. A promotion by the charm may lose writes only if it has restored writing.
func (u *unit) loseNode() (maxLoss time.Duration) {
	u.note("FAULT: the node is lost")
	u.lostUntil = u.now + nodeOutage + 4*u.copyTime
	u.killPod()
	u.runFor(u.lostUntil - u.now)
	if u.hook != nil && u.lastWriter == u {
		return 0
	}
	return anyLoss
}

func TestScriptsOfTheLastResort(t *testing.T) {
	promotes := func(w *world, lost, best *unit) {
		lost.loseNode()
		w.require(w.lastWriter == best, "the unit with the most writes is promoted")
		lost.startPod()
		w.settle(60*second, anyLoss)
	}
	runScripts(t, []script{
		{"restarted replicas are ranked by their last write", three, func(w *world, a, b, c *unit) {
			b.replacePod(4 * second)
			w.runFor(second)
			c.replacePod(0)
			promotes(w, a, c)
		}},
		{"a full sync is as old as its start, however new its files are", slowThree, func(w *world, a, b, c *unit) {
			b.killRedis()
			w.until(func() bool { return b.redis != nil && b.redis.upstream != nil })
			w.runFor(2 * second)
			c.replacePod(2 * second)
			w.until(b.redis.isLinked)
			promotes(w, a, c)
		}},
		{"a full sync is as old as its start after a restart too", slowThree, func(w *world, a, b, c *unit) {
			b.killRedis()
			w.until(func() bool { return b.redis != nil && b.redis.upstream != nil })
			w.runFor(2 * second)
			c.replacePod(2 * second)
			w.until(b.redis.isLinked)
			b.after(w.copyTime+second, func() { b.replacePod(0) })
			promotes(w, a, c)
		}},
		{"a replica whose link broke long ago beats an older one that has restarted", three, func(w *world, a, b, c *unit) {
			b.replacePod(45 * second)
			w.runFor(second)
			c.redis.upstream, c.redis.retryAt, c.redis.priority = nil, w.now+time.Minute, config.NotEligible
			w.runFor(40 * second)
			promotes(w, a, c)
			w.require(w.hasSeen("promotion: the age of a broken link is reset, since Sentinel would refuse the replica"), "Sentinel would have refused it")
		}},
		{"a replica whose link broke long ago replaces a primary that has come back empty", three, func(w *world, a, b, c *unit) {
			for _, u := range w.replicas() {
				u.redis.upstream, u.redis.retryAt, u.redis.priority = nil, w.now+45*second, config.NotEligible
			}
			w.runFor(40 * second)
			a.replacePod(0)
			a.volume, w.hasLostVolume = volume{}, true
			w.settle(reviveAfter+30*second, anyLoss)
		}},
		{"by default, restarted replicas wait for the primary", withQuorum, func(w *world, a, b, c *unit) {
			b.replacePod(2 * second)
			w.runFor(second)
			c.replacePod(0)
			a.loseNode()
			w.require(w.agreedPrimary() == a, "no replica is promoted")
			a.startPod()
			w.settle(60*second, 0)
		}},
	})
}
