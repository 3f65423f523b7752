package simulation

import (
	"context"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/handover"
)

// changeInHold changes the promoted target while the handover waits for a replica. The handover must leave its fence alone.
func changeInHold(change func(a, b *unit)) func(w *world, a, b, c *unit) {
	return func(w *world, a, b, c *unit) {
		a.handOver(a, b.host)
		w.untilEvent(handoverPromotes)
		c.redis.stalledUntil = w.lasting(10 * second)
		w.until(func() bool { return w.agreedPrimary() == b }) // A Sentinel fences only a primary that it has named.
		w.require(b.redis.isPaused(), "the target is held")
		b.agent.isSuspended = true
		change(a, b)
		w.runFor(3 * second)
		w.require(b.redis.guard >= config.StartGuard && w.hasLogged("it has restarted, or is being replaced"), "the target stays fenced")
	}
}

// stallBefore freezes the pod of a handover before a request, from the pause of its target until the primary has resumed.
func stallBefore(word string) func(w *world, a, b, c *unit) {
	return func(w *world, a, b, c *unit) {
		b.handOver(a, b.host)
		w.before(word, func() {
			if b.redis.isPaused() {
				w.trap, b.frozenUntil = nil, w.lasting(25*second)
				w.running.sleep(step)
			}
		})
		w.until(func() bool { return w.trap == nil })
		w.until(a.redis.acceptsWrites)
		w.runFor(20 * second)
		w.require(w.lastWriter == a && !w.hasSeen("Sentinel promotes"), "there is no failover")
		w.settle(60*second, 0)
	}
}

func TestScriptsOfRacesWithAHandover(t *testing.T) {
	runScripts(t, []script{
		{"a replica that stalls through a handover does not replace its lost target", withQuorum, func(w *world, a, b, c *unit) {
			c.redis.stalledUntil = c.lasting(7 * second)
			w.runFor(4 * second)
			c.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			w.runFor(step)
			b.replacePod(850 * ms)
			w.settle(60*second, 0)
		}},
		{"a stalled handover does not demote a primary that has resumed", three, func(w *world, a, b, c *unit) {
			b.handOver(a, b.host)
			w.untilEvent(handoverPromotes)
			b.frozenUntil = w.lasting(25 * second)
			w.until(a.redis.acceptsWrites)
			w.settle(60*second, 0)
			w.require(w.lastWriter == a && w.hasSeen(handoverFails) && !w.hasSeen("handover: done"), "the old primary keeps its role")
		}},
		{"a stalled handover does not take a later pause for its own", three, func(w *world, a, b, c *unit) {
			b.handOver(a, b.host)
			w.untilEvent(handoverPromotes)
			b.frozenUntil = w.lasting(25 * second)
			w.until(a.redis.acceptsWrites)
			w.runFor(2 * second)
			c.handOver(a, c.host)
			w.until(a.redis.isPaused)
			b.frozenUntil, c.frozenUntil = w.now, w.lasting(2*second)
			w.settle(60*second, 0)
			w.require(w.hasLogged("its offset has moved"), "the first handover fails")
		}},
		{"a handover that stalls after its last check demotes nobody", three, func(w *world, a, b, c *unit) {
			c.handOver(a, b.host)
			w.untilEvent(handoverPromotes)
			b.replacePod(40 * second)
			w.before("MULTI", func() {
				w.trap, c.frozenUntil = nil, w.lasting(25*second)
				w.running.sleep(step)
			})
			w.until(func() bool { return w.trap == nil })
			w.until(a.redis.acceptsWrites)
			w.settle(90*second, 0)
		}},
		{"a handover that stalls after the pause asks for no failover", three, stallBefore(config.StoppingChannel)},
		{"a handover that stalls after its last check asks for no failover", three, stallBefore("FAILOVER")},
		{"a Sentinel fences the held target", three, changeInHold(func(_, b *unit) { b.redis.guard = config.FailoverGuard })},
		{"the held target is demoted", three, changeInHold(func(a, b *unit) { b.redis.replicaOf(a) })},
		{"the held target restarts between two requests", three, changeInHold(func(_, b *unit) { b.redis.runID = "another" })},
		{"the primary is demoted after the choice of targets", three, func(w *world, a, b, c *unit) {
			a.do(func(ctx context.Context) {
				h, err := handover.Prepare(ctx, a.cluster, a.host)
				a.redis.replicaOf(c)
				w.require(err == nil && h.Run(ctx) != nil && !w.hasSeen(handoverStarts), "no attempt starts")
			})
		}},
		{"the role is not handed back while a Sentinel still ends the last failover", two, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			leader := w.untilStage(reconfiguring).sentinel
			leader.stageAt = w.lasting(15 * second) // As while it waits for a replica.
			w.runFor(10 * second)
			b.handOver(b, a.host)
			w.settle(30*second, 0)
			w.require(w.hasLogged("has not ended its failover"), "the second handover is refused")
		}},
		{"a failed handover keeps a fence that was raised before its pause", three, func(w *world, a, b, c *unit) {
			a.agent.isSuspended = true
			changeAtPause(func(a, b, c *unit) {
				a.redis.guard = config.StartGuard
				b.unlink(10 * second)
			})(w, a, b, c)
			w.require(a.redis.guard == config.StartGuard && !a.redis.isPaused(), "it refuses writes")
		}},
		{"a failed handover keeps a fence that a Sentinel raised during its pause", three, func(w *world, a, b, c *unit) {
			a.agent.isSuspended = true
			w.before("FAILOVER", func() { a.redis.guard, c.sentinel.servers[b.id].priority = config.FailoverGuard, 0 })
			a.handOver(a, b.host)
			w.untilEvent("the handover has failed")
			w.require(a.redis.guard == config.FailoverGuard && !a.redis.isPaused(), "it refuses writes")
		}},
		{"a long pause leaves a fence although a Sentinel is silent", three, func(w *world, a, b, c *unit) {
			changeAtPause(func(a, b, c *unit) { b.frozenUntil = w.lasting(10 * second) })(w, a, b, c)
			w.require(a.setAt(config.GuardSetting, 1) < 0, "the guard is not restored")
		}},
		{"a replica that loses its link stays ineligible after a failed handover", three, func(w *world, a, b, c *unit) {
			changeAtPause(func(a, b, c *unit) {
				b.unlink(10 * second)
				c.unlink(10 * second)
				c.redis.stream = a.redis.stream // Its offset alone would suffice.
			})(w, a, b, c)
			w.require(c.setAt(config.PrioritySetting, config.Eligible) < 0, "it has priority 0")
		}},
	})
}
