package simulation

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

// servesWhileStopping requires that the stopping primary refuses no write, until its time to wait is nearly over.
func (u *unit) servesWhileStopping() {
	if u.runUntil(u.cluster.Limits.PrimaryShutdownWait-2*second, func() bool { return u.redis == nil || !u.redis.acceptsWrites() && !u.redis.isPaused() }) {
		u.fail("the stopping primary refuses writes")
	}
	u.settle(60*second, 0)
}

func TestScriptsOfStoppingPods(t *testing.T) {
	stopAll := func(w *world, a, _, _ *unit) {
		a.stopPod()
		w.until(a.redis.isHandingOver)
		for _, u := range w.plannedUnits() {
			u.stopPod()
		}
		a.servesWhileStopping()
	}
	runScripts(t, []script{
		{"both replicas stop during the handover", setup{size: 3, copyTime: slowCopy}, stopAll},
		{"four replicas stop during the handover", setup{size: 5, copyTime: slowCopy}, stopAll},
		{"a handover begins just after a replica has begun to withdraw, and fails", three, func(w *world, a, b, c *unit) {
			b.stopPod()
			w.until(func() bool { return !b.redis.isEligible() })
			release := a.holdLock(a)
			c.stopPod()
			w.require(!w.runUntil(3*second, func() bool { return b.redis == nil }), "it stays while the other cannot withdraw")
			a.do(func(context.Context) { release() })
			w.until(func() bool { return b.redis == nil && c.redis == nil })
			w.require(a.redis.acceptsWrites(), "the primary serves without them")
			w.settle(60*second, 0)
		}},
		{"a replica stays until another that stops has withdrawn", three, func(w *world, a, b, c *unit) {
			c.do(func(ctx context.Context) {
				_, err := node.LocalRedis(c.cluster).Subscribe(ctx, config.StoppingChannel, config.StoppingChannel)
				w.require(err == nil, "the stop is announced")
			})
			b.stopPod()
			w.require(!w.runUntil(4*second, func() bool { return b.redis == nil }), "it stays")
			a.do(func(ctx context.Context) {
				w.require(!node.LocalRedis(a.cluster).IsLocked(ctx), "it waits without the handover lock")
			})
			c.stopPod()
			w.until(func() bool { return b.redis == nil && c.redis == nil })
			w.require(a.redis.acceptsWrites(), "the primary serves without them")
		}},
		{"a replica does not lower the guard by the priorities of a handover", three, func(w *world, a, b, c *unit) {
			c.unlink(3 * second)
			b.stopPod()
			w.until(func() bool { return !b.redis.isEligible() })
			c.holdLock(a)
			c.redis.priority = config.NotEligible
			w.require(!w.runUntil(3*second, func() bool { return a.redis.guard == 0 }), "the guard stays")
		}},
		{"the last replica lowers the guard of an elected primary, although its link has ended", withQuorum, func(w *world, a, b, c *unit) {
			c.stopPod()
			w.until(func() bool { return !c.isUp })
			c.isolate(time.Minute)
			w.runFor(5 * second)
			b.stopPod()
			w.until(func() bool { return !b.redis.isEligible() })
			b.unlink(3 * second)
			w.until(func() bool { return !b.isUp })
			b.isolate(20 * second)
			w.runFor(5 * second)
			w.require(a.redis.acceptsWrites(), "it serves")
			w.settle(30*second, 0)
		}},
		{"the target stops just before its promotion, and hands over in turn", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(electing)
			b.stopPod()
			w.until(func() bool { return b.redis == nil })
			if w.lastWriter == b || !w.hasSeen("handover: done") || !w.lastWriter.redis.acceptsWrites() {
				w.fail("no other unit serves when it exits")
			}
			w.settle(30*second, 0)
		}},
		{"a replica exits in time although the lock stays, and seldom lists the clients", three, func(w *world, a, b, c *unit) {
			c.holdLock(a)
			requests, limit := 0, b.cluster.Limits.ShutdownWait
			w.before("LIST", func() { requests++ })
			b.stopPod()
			w.require(w.runUntil(limit+second, func() bool { return b.redis == nil }), "it exits")
			w.require(0 < requests && requests <= int(limit/poll.Short)+5, "it asks ten times a second at most")
		}},
		{"a lost primary costs a replica no extra timeout", three, func(w *world, a, b, c *unit) {
			b.cluster = b.configFor([]string{a.host, c.host}, []string{b.host}) // So it does not wait for the others.
			a.isolate(10 * second)
			b.stopPod()
			w.require(w.runUntil(replyTimeout+500*ms, func() bool { return b.redis == nil }), "it exits after one timeout")
		}},
		{"a replica stays until the other has the data", slowThree, func(w *world, a, b, c *unit) {
			c.killRedis()
			b.stopPod()
			w.until(func() bool { return b.redis == nil })
			w.require(c.redis.isLinked(), "the other is in sync")
		}},
		{"the old primary stays ineligible", three, func(w *world, a, b, c *unit) {
			a.stopPod()
			w.until(func() bool { return !a.isUp })
			w.require(w.lastWriter != a && a.setAt(config.PrioritySetting, config.Eligible) < 0, "it has handed over, and has priority 0")
		}},
		{"a primary without persistence waits although it refuses writes", setup{size: 3, isVolatile: true}, func(w *world, a, b, c *unit) {
			b.replacePod(10 * second)
			c.replacePod(10 * second)
			a.stopPod()
			w.runFor(10 * second)
			w.require(a.isUp && a.pod == 1, "it runs")
		}},
		{"a stalled primary is not taken for dead", setup{size: 1}, func(w *world, a, b, c *unit) {
			a.redis.stalledUntil = w.lasting(12 * second)
			a.stopPod()
			w.runFor(11 * second)
			w.require(a.isUp && a.pod == 1, "it runs")
		}},
		{"replicas leave the fence of the primary", three, func(w *world, a, b, c *unit) {
			a.volume.lowUntil = w.lasting(20 * second)
			w.until(func() bool { return a.redis.guard == config.StartGuard })
			b.stopPod()
			c.stopPod()
			w.until(func() bool { return !b.isUp && !c.isUp })
			w.require(a.setAt(config.GuardSetting, 0) < 0, "the fence was never lowered")
		}},
	})
}

func TestStoppingReplicaWithdrawsOrWaitsWheneverHandoverBegins(t *testing.T) {
	var scripts []script
	for moment := range 3 {
		scripts = append(scripts, script{fmt.Sprint("after lock checks: ", moment), three, func(w *world, a, b, c *unit) {
			lock := &subscriber{holder: a.spawn(func(*task) {}), to: a, pod: a.pod, channel: config.HandoverChannel, name: config.HandoverChannel}
			checks := 0
			w.before(config.HandoverChannel, func() {
				if checks++; checks > moment {
					lock.connect()
				}
			})
			b.stopPod()
			w.runFor(5 * second)
			w.require(b.redis != nil && b.pod == 1 || b.setAt(config.PrioritySetting, config.NotEligible) >= 0, "it runs, or has withdrawn")
		}})
	}
	runScripts(t, scripts)
}
