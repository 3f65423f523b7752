package simulation

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
)

// keepsFence raises a fence, and requires that the agent leaves it for a while.
func (u *unit) keepsFence(guard int, d time.Duration) {
	u.redis.guard = guard
	u.redis.log()
	u.require(!u.runUntil(d, func() bool { return u.redis.guard < config.StartGuard }), "the fence stays")
}

func TestScriptsOfFences(t *testing.T) {
	runScripts(t, []script{
		{"the file is incomplete", slowThree, func(w *world, a, b, c *unit) {
			a.redis.hasAOF = false
			a.keepsFence(config.StartGuard, 2*second)
		}},
		{"a Sentinel reports the primary down", three, func(w *world, a, b, c *unit) {
			c.sentinel.tiltUntil, c.sentinel.servers[a.id].isDown = never, true
			a.keepsFence(config.StartGuard, 5*second)
		}},
		{"a silent Sentinel may be failing over", three, func(w *world, a, b, c *unit) {
			c.stallSentinel(10 * second)
			a.keepsFence(config.FailoverGuard, 5*second)
		}},
		{"eligible replicas are not online", three, func(w *world, a, b, c *unit) {
			b.unlink(5 * second)
			c.unlink(5 * second)
			a.keepsFence(config.StartGuard, 1800*ms)
		}},
		{"a replica that would miss the writes is withdrawn first", three, func(w *world, a, b, c *unit) {
			c.unlink(5 * second)
			a.keepsFence(config.StartGuard, step)
			w.until(a.redis.acceptsWrites)
			w.require(!c.redis.isEligible(), "it has priority 0")
		}},
		{"an isolated primary does not trust old priorities", three, func(w *world, a, b, c *unit) {
			a.sentinel.servers[b.id].priority, a.sentinel.servers[c.id].priority = config.NotEligible, config.NotEligible
			a.isolate(20 * second)
			w.settle(30*second, untilGuarded)
		}},
	})
}

func TestScriptsOfRoles(t *testing.T) {
	runScripts(t, []script{
		{"a replica that misses the restart of its primary withdraws", three, func(w *world, a, b, c *unit) {
			a.cut(c, 15*second)
			a.restartRedis()
			w.require(w.runUntil(untilWithdrawn, func() bool { return !c.redis.isEligible() }), "it has priority 0")
		}},
		{"a requested failover promotes newer data rather than a higher offset", slowThree, func(w *world, a, b, c *unit) {
			c.agent.isSuspended = true
			c.unlink(6 * second)
			c.redis.stream.ReplID, c.redis.stream.Offset = "former", 1<<20
			w.runFor(3 * second)
			a.killRedis()
			w.untilStage(awaitingPromotion)
			c.agent.isSuspended = false
			w.keepsWrites()
		}},
		{"the last unit waits for a departing one that has the only copy", setup{size: 2, isVolatile: true}, func(w *world, a, b, c *unit) {
			b.frozenUntil = w.lasting(10 * second)
			w.scale(1)
			w.runFor(3 * second)
			a.killRedis()
			w.require(!w.runUntil(5*second, func() bool { return a.redis != nil }), "it does not start")
		}},
		{"a former primary is soon seen as ineligible after its partition", slowThree, func(w *world, a, b, c *unit) {
			a.isolate(20 * second)
			w.runFor(20 * second)
			isSeen := func() bool {
				return max(b.sentinel.servers[a.id].priority, c.sentinel.servers[a.id].priority) == config.NotEligible
			}
			w.require(w.runUntil(helloPeriod+2*infoPeriod, isSeen), "no Sentinel would promote it")
		}},
		{"a stopping replica stays ineligible", three, func(w *world, a, b, c *unit) {
			b.agent.process.IsStopping, b.redis.priority = true, config.NotEligible
			w.require(!w.runUntil(3*second, b.redis.isEligible), "it has priority 0")
		}},
		{"a Redis that is promoted without its data restarts", slowThree, func(w *world, a, b, c *unit) {
			b.restartRedis()
			b.redis.promote()
			w.runFor(4 * step)
			w.require(w.hasSeen(string(control.Stop)), "it is stopped")
		}},
		{"a new primary does not step down while its Sentinel is silent", three, func(w *world, a, b, c *unit) {
			kill := a.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			b.stallSentinel(8 * second)
			kill()
			w.require(!w.runUntil(5*second, func() bool { return !b.redis.isPrimary() }), "it keeps its role")
		}},
		{"the role is not taken back from a successor with data", three, func(w *world, a, b, c *unit) {
			a.redis.replicaOf(b)
			w.lasting(3 * second)
			w.runFor(3 * second)
			w.require(!w.hasSeen(string(control.Promote)), "it stays a replica")
		}},
	})
}
