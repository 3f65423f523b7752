package simulation

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// keepsWrites requires that the application recovers without the charm, and loses at most the last write of a failed primary.
func (w *world) keepsWrites() { w.settle(30*second, step) }

func (u *unit) untilWriting() { u.until(func() bool { return u.lastWriter == u }) }

func TestScriptsOfTheHold(t *testing.T) {
	volatile := setup{size: 3, isVolatile: true, copyTime: second}
	runScripts(t, []script{
		{"the target waits for a replica", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			w.until(func() bool { return c.redis.primary == b })
			c.unlink(second)
			b.untilWriting()
			w.require(c.redis.follows(b) && c.redis.isEligible() && b.redis.guard == 1, "a replica can replace it")
			b.replacePod(0)
			b.volume = volume{}
			w.keepsWrites()
		}},
		{"the target waits for its replica to apply the backlog", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(func() bool { return c.redis.primary == b })
			c.unlink(500 * ms)
			w.before("INFO", func() {
				if c.redis.follows(b) {
					b.redis.stream.Offset++ // A hello of Sentinel.
					c.lag(2 * step)
					w.trap = nil
				}
			})
			b.untilWriting()
			w.require(w.trap == nil && c.redis.isEligible(), "the late replica can replace it")
			w.settle(30*second, 0)
		}},
		{"the target is lost together with the handover, and its replica restarts", three, func(w *world, a, b, c *unit) {
			b.handOver(a, b.host)
			b.untilWriting()
			w.runFor(200 * ms)
			b.replacePod(10 * second)
			c.killRedis()
			isSeen := func() bool { return c.sentinel.servers[a.id].priority == config.NotEligible }
			w.require(w.runUntil(downAfter+pingPeriod, isSeen), "Sentinel knows that the old primary is not eligible")
			w.keepsWrites()
		}},
		{"a failed hold offers no replica that waits for the stream", volatile, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(func() bool { return c.redis.primary == b })
			w.cutUntil[b.id][a.id] = w.lasting(1500 * ms)
			c.unlink(0)
			c.redis.stream = topology.Stream{} // It needs a full sync.
			w.until(func() bool { return c.redis.upstream != nil })
			c.redis.upstream.copiedAt = w.now
			w.until(c.redis.isLinked)
			c.redis.upstream.streamsAt, c.redis.fitAt = w.lasting(2*second), w.now-2*second
			w.keepsWrites()
		}},
		{"the target waits for most Sentinels", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(reconfiguring).stallSentinel(second)
			c.redis.replicaOf(b)
			b.untilWriting()
			w.require(w.agreedPrimary() == b, "they name it")
			w.settle(30*second, 0)
		}},
		{"the target does not wait for a replica that has failed", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			c.redis.stalledUntil = w.lasting(10 * second)
			w.until(func() bool { return w.agreedPrimary() == b })
			w.require(w.runUntil(downAfter, func() bool { return !b.redis.isPaused() }) && b.redis.acceptsWrites(), "it accepts writes")
			w.settle(30*second, 0)
		}},
		{"the target waits for its election", withQuorum, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(electing)
			w.before("PROMISE", func() { w.running.sleep(3 * second) })
			b.untilWriting()
			w.require(b.redis.isOpen(), "it has won")
		}},
		{"the target campaigns although Sentinel has forgotten it", withQuorum, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.before("PROMISE", func() { w.running.sleep(500 * ms) })
			leader := w.untilStage(awaitingPromotion)
			leader.startSentinel()
			w.settle(40*second, 0)
		}},
		{"the pause blocks the Sentinel of the failover", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(electing).sentinel.helloAt = w.now
			due := w.now + 700*ms + node.NodeTick
			w.delayService(0)
			w.require(w.runUntil(due-w.now, b.redis.acceptsWrites), "the handover is not delayed")
		}},
		{"the Sentinel of a handover is cut off after the promotion", three, func(w *world, a, b, c *unit) {
			b.handOver(a, b.host)
			w.untilStage(reconfiguring).isolate(20 * second)
			w.settle(30*second, 0)
		}},
		{"a stalled Sentinel continues after the primary has restarted", three, func(w *world, a, b, c *unit) {
			a.isolate(7 * second)
			leader := w.untilStage(selecting)
			leader.frozenUntil = leader.lasting(24 * second)
			a.replacePod(2 * second)
			w.settle(40*second, untilFenced)
		}},
		{"a stalled Sentinel continues after the old primary has resumed", three, func(w *world, a, b, c *unit) {
			kill := a.handOver(a, b.host)
			w.untilStage(selecting).stallSentinel(15 * second)
			kill()
			w.until(a.redis.acceptsWrites)
			w.untilEvent("Sentinel promotes")
			w.settle(30*second, 0)
		}},
		{"a stalled Sentinel gives up a target that has restarted", slowThree, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(promoting).stallSentinel(15 * second)
			b.killRedis()
			w.settle(40*second, 0)
			w.require(w.hasSeen("the stalled Sentinel is restarted") && !w.hasSeen("Sentinel promotes"), "it promotes nobody")
		}},
		{"Sentinel promotes a replica that has restarted empty", setup{size: 3, isVolatile: true, copyTime: slowCopy}, func(w *world, a, b, c *unit) {
			b.restartRedis()
			b.redis.promote() // By the INFO of its former process.
			w.until(func() bool { return b.redis == nil })
			w.settle(30*second, 0)
		}},
		{"the target is cut off before its first write", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(reconfiguring)
			b.isolate(40 * second)
			w.require(w.runUntil(20*second, c.redis.acceptsWrites), "the other replica takes over")
			w.settle(30*second, 0)
		}},
		{"the target crashes while its promotion is hidden", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(reconfiguring).stallSentinel(6 * second)
			b.killRedis()
			w.require(!w.runUntil(5*second, c.redis.isEligible), "no other replica can be promoted")
			w.settle(30*second, 0)
		}},
		{"the pod that hands over is lost before the promotion", three, func(w *world, a, b, c *unit) {
			c.handOver(a, b.host)
			w.untilStage(electing).replacePod(20 * second)
			w.require(w.runUntil(7*second, func() bool { return !b.redis.isPaused() }), "the target is unpaused")
			w.settle(30*second, 0)
		}},
		{"the primary that hands over is isolated after its request", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(electing)
			a.isolate(20 * second)
			w.require(w.runUntil(4*second, b.redis.acceptsWrites), "the target does not wait for the silent Sentinel")
			w.settle(30*second, 0)
		}},
		{"the target restarts without persistence", volatile, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.untilStage(promoting)
			b.killRedis()
			w.settle(30*second, 0)
		}},
		{"a replica restarts without persistence during a failover", volatile, func(w *world, a, b, c *unit) {
			a.killRedis()
			w.untilStage(promoting).sentinel.chosen.killRedis()
			w.keepsWrites()
		}},
		{"the new primary restarts without persistence before the old one is demoted", volatile, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			b.untilWriting()
			w.runFor(500 * ms)
			a.sentinel.servers[c.id].priority = config.NotEligible // Its INFO is from before the release.
			b.killRedis()
			w.keepsWrites()
		}},
		{"a stalled Sentinel points the primary to an empty target", volatile, func(w *world, a, b, c *unit) {
			a.sentinel.monitor(b)
			a.redis.replicaOf(b)
			b.killRedis()
			c.redis.priority = config.NotEligible
			w.settle(30*second, 0)
		}},
		{"the old primary is not promoted again", three, func(w *world, a, b, c *unit) {
			kill := c.handOver(a, b.host)
			w.until(func() bool { return c.redis.follows(b) && c.redis.isEligible() })
			w.runFor(500 * ms)
			b.replacePod(20 * second)
			c.killRedis()
			w.runFor(second)
			kill()
			w.settle(30*second, 0)
		}},
		{"a replica that lags stays ineligible after a failed handover", three, func(w *world, a, b, c *unit) {
			c.lag(10 * second)
			b.lag(10 * second)
			a.handOver(a, b.host)
			w.untilEvent(handoverFails)
			w.require(c.redis.priority == config.NotEligible, "it has priority 0")
		}},
	})
}
