package simulation

import (
	"context"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

const (
	handoverStarts   = "handover: started"
	handoverAsks     = "handover: a Sentinel was asked to fail over"
	handoverPromotes = "handover: a replica is promoted"
	handoverFails    = "the handover has failed"
)

// failsBefore requires that the running handover fails before an event.
func (w *world) failsBefore(what string) {
	w.until(func() bool { return w.hasSeen(handoverFails) || w.hasSeen(what) })
	w.require(!w.hasSeen(what), "it fails before: "+what)
}

// changeAtPause is a handover from a to b that must not go on after a change. The Sentinel of c would run the failover.
func changeAtPause(change func(a, b, c *unit)) func(w *world, a, b, c *unit) {
	return func(w *world, a, b, c *unit) {
		w.before("PAUSE", func() { change(a, b, c) })
		a.handOver(a, b.host)
		w.failsBefore(handoverAsks)
	}
}

// holdLock takes the handover lock of a unit, until release is called or this agent ends.
func (u *unit) holdLock(of *unit) (release func()) {
	u.do(func(ctx context.Context) {
		var err error
		release, err = node.RedisAt(u.cluster, of.host).Subscribe(ctx, config.HandoverChannel, config.HandoverChannel)
		u.require(err == nil, "the lock is taken")
	})
	return release
}

func TestScriptsOfRefusedHandovers(t *testing.T) {
	runScripts(t, []script{
		{"the target could not win the election", withQuorum, func(w *world, a, b, c *unit) {
			closePorts(b, c)
			a.handOver(a)
			w.failsBefore(handoverStarts)
		}},
		{"the Sentinels are in TILT mode", three, func(w *world, a, b, c *unit) {
			b.sentinel.tiltUntil, c.sentinel.tiltUntil = never, never
			a.handOver(a)
			w.failsBefore(handoverStarts)
		}},
		{"the target lags", three, func(w *world, a, b, c *unit) {
			b.lag(5 * second)
			a.handOver(a, b.host)
			w.failsBefore(handoverAsks)
			w.settle(30*second, 0)
		}},
		{"the target loses its link", three, changeAtPause(func(a, b, c *unit) { b.unlink(second) })},
		{"the primary is demoted", three, changeAtPause(func(a, b, c *unit) { a.redis.replicaOf(c) })},
		{"another replica is eligible", three, changeAtPause(func(a, b, c *unit) { c.sentinel.servers[c.id].priority = config.Eligible })},
		{"Sentinel sees the primary down", three, changeAtPause(func(a, b, c *unit) { c.sentinel.servers[a.id].isDown = true })},
		{"Sentinel knows a later failover", three, changeAtPause(func(a, b, c *unit) { c.sentinel.configEpoch++ })},
		{"a long pause leaves a fence", three, func(w *world, a, b, c *unit) {
			changeAtPause(func(a, b, c *unit) { b.redis.stalledUntil = w.lasting(3 * second) })(w, a, b, c)
			w.require(a.redis.guard >= config.StartGuard, "the primary is fenced")
		}},
		{"Sentinel aborts", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(electing).sentinel.servers[b.id].priority = config.NotEligible
			w.failsBefore(handoverPromotes)
			w.settle(30*second, 0)
		}},
		{"no other target is tried while the outcome is unknown", three, func(w *world, a, b, c *unit) {
			a.handOver(a)
			w.untilStage(electing).stallSentinel(6 * second)
			w.untilEvent(handoverFails)
			w.require(count(w.events, func(e event) bool { return e.what == handoverStarts }) == 1, "there is one attempt")
		}},
	})
}

func TestScriptsOfHandovers(t *testing.T) {
	runScripts(t, []script{
		{"the other replica catches up too", three, func(w *world, a, b, c *unit) {
			c.lag(5 * second)
			a.handOver(a, b.host)
			w.until(a.redis.isPaused)
			w.require(!w.hasSeen(handoverAsks), "the failover waits")
			c.lag(0)
			w.untilEvent(handoverPromotes)
			w.settle(30*second, 0)
		}},
		{"no unit is eligible too early", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilEvent(handoverPromotes)
			w.require(a.redis.priority == config.NotEligible, "the old primary has priority 0")
			w.until(c.redis.isEligible)
			w.require(b.setAt(config.GuardSetting, 0) < 0, "the target always has a guard")
		}},
		{"a replica without a complete file stays ineligible", three, func(w *world, a, b, c *unit) {
			w.copyTime, c.redis.hasAOF = 8*second, false
			w.until(func() bool { return c.redis.hasAOF })
			a.handOver(a, b.host)
			w.settle(30*second, 0)
		}},
		{"no replica is eligible while the new primary is locked", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			b.untilWriting()
			c.holdLock(b)
			w.untilEvent("handover: done")
			w.runFor(3 * second)
			w.require(!a.redis.isEligible(), "the old primary has priority 0")
		}},
		{"the old primary is demoted at once if the new one crashes", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(func() bool { return a.sentinel.primary == b && c.sentinel.primary == b })
			b.killRedis()
			b.volume.aof = nil // So it does not start again.
			w.require(w.runUntil(second, func() bool { return !a.redis.isPrimary() }), "it is demoted")
		}},
	})
}

func TestScriptsOfTheLock(t *testing.T) {
	runScripts(t, []script{
		{"a concurrent attempt does not get it", three, func(w *world, a, b, c *unit) {
			w.before("NUMSUB", func() {
				if a.redis.isLocked() {
					(&subscriber{holder: w.running, to: a, channel: config.HandoverChannel, name: config.HandoverChannel}).connect()
				}
			})
			b.handOver(a)
			w.failsBefore(handoverStarts)
		}},
		{"a lost holder shows, as in the model", three, func(w *world, a, b, c *unit) {
			b.holdLock(c)
			b.killPod()
			w.runFor(3 * second)
			c.redis.subscriptions[0].pingedAt -= second // Before its agent notices.
			a.do(func(ctx context.Context) {
				found, err := node.RedisAt(a.cluster, c.host).Observe(ctx)
				w.require(err == nil && len(found.StaleLockHolders) == 1 && len(c.redis.state().StaleLockHolders) == 1, "it is stale")
			})
		}},
		{"a fence that was raised meanwhile stays", three, func(w *world, a, b, c *unit) {
			a.redis.guard = config.FailoverGuard
			a.do(func(ctx context.Context) {
				err := node.LocalRedis(a.cluster).ChangeGuard(ctx, &topology.Redis{Guard: 1, MaxLag: maxLag}, 0)
				w.require(err == nil && a.redis.guard == config.FailoverGuard, "the primary is fenced")
			})
		}},
	})
}
