package simulation

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

const clientsDisconnected = "handover: the clients are disconnected"

// subscribe stands for the agent that keeps the Services of this pod.
func (u *unit) subscribe(channel string) {
	holder := u.spawn(func(*task) {})
	u.subscribers = append(u.subscribers, &subscriber{holder: holder, to: u, pod: u.pod, channel: channel, name: config.StoppingChannel})
	u.runFor(step)
}

func (u *unit) holdsHooks() bool {
	return count(u.redis.subscriptions, func(s *subscription) bool { return s.channel == node.PauseChannel }) > 0
}

// delayService lets the Service follow the next promotion only after a time.
func (w *world) delayService(d time.Duration) {
	before := w.service.next
	w.until(func() bool { return w.service.next != before })
	w.service.endpoint, w.service.movesAt = before, w.now+d
}

func TestScriptsOfRedirectedClients(t *testing.T) {
	neverMoves := func(w *world, a, b, c *unit) {
		a.handOver(a, b.host)
		w.delayService(time.Minute)
		w.require(w.runUntil(3500*ms, b.redis.acceptsWrites), "writes resume")
		w.require(w.hasSeen(clientsDisconnected), "the clients are disconnected")
		w.require(w.runUntil(6*second, func() bool { return !a.redis.isPrimary() }), "the old primary is demoted")
		w.require(b.redis.acceptsWrites(), "the pause has caused no failover")
	}
	runScripts(t, []script{
		{"clients, writes and hooks wait for a slow Service", three, func(w *world, a, b, c *unit) {
			a.subscribe(node.StuckChannel)
			b.subscribe(node.StuckChannel)
			a.handOver(a, b.host)
			w.until(a.redis.isPaused)
			w.require(a.holdsHooks() && b.holdsHooks() && c.holdsHooks(), "hooks are held")
			w.delayService(700 * ms)
			w.until(func() bool { return w.service.endpoint == b })
			w.runFor(node.NodeTick)
			w.require(!w.hasSeen(clientsDisconnected), "the other nodes have their tick")
			w.require(!b.redis.acceptsWrites(), "no read of the old primary is stale")
			w.untilEvent(clientsDisconnected)
			w.runFor(2 * step)
			w.require(!a.holdsHooks() && !b.holdsHooks() && !c.holdsHooks(), "hooks may run")
		}},
		{"clients wait while the target's agent reports that other nodes may lag", three, func(w *world, a, b, c *unit) {
			b.subscribe(node.MovingChannel)
			a.handOver(a, b.host)
			w.delayService(0)
			w.runFor(second)
			w.require(!w.hasSeen(clientsDisconnected), "the clients stay connected")
			w.require(w.runUntil(2500*ms, func() bool { return w.hasSeen(clientsDisconnected) }), "that agent may be frozen")
		}},
		{"hooks do not wait for a Service that no agent can move", three, func(w *world, a, b, c *unit) {
			for _, u := range w.plannedUnits() {
				u.subscribe(node.StuckChannel)
			}
			a.handOver(a, b.host)
			w.delayService(time.Minute)
			w.require(!c.holdsHooks(), "hooks may run")
		}},
		{"clients are disconnected before the first write, however late the Service is", three, neverMoves},
		{"the same with a quorum", withQuorum, neverMoves},
	})
}

// untilTargetIsAnnounced runs until a handover tells its target when to leave the Service for reads.
func (w *world) untilTargetIsAnnounced() {
	isAnnounced := false
	w.before("PUBLISH", func() { isAnnounced = true })
	w.until(func() bool { return isAnnounced })
}

func TestScriptsOfTargetLeavingReads(t *testing.T) {
	runScripts(t, []script{
		{"the Sentinels know of the promotion in time for the sync", three, func(w *world, a, b, c *unit) {
			b.subscribe(node.ServicesChannel)
			a.handOver(a, b.host)
			w.untilTargetIsAnnounced()
			announcedAt := w.now
			w.until(a.redis.isPaused)
			w.require(w.since(announcedAt) >= 650*ms, "writes are paused no sooner than necessary")
			w.until(func() bool { return b.sentinel.named == b })
			w.require(w.since(announcedAt) <= 1250*ms, "the first INFO has shown the promotion")
			w.settle(30*second, 0)
		}},
		{"it waits for both syncs that the deletion of the primary causes", three, func(w *world, a, b, c *unit) {
			b.subscribe(node.ServicesChannel)
			deletedAt := w.now
			a.stopPod()
			w.untilTargetIsAnnounced()
			w.require(w.since(deletedAt) >= 1900*ms, "kube-proxy will be idle")
			w.settle(30*second, 0)
		}},
		{"it does not wait for a deletion that is long past", slowThree, func(w *world, a, b, c *unit) {
			b.subscribe(node.ServicesChannel)
			c.killRedis()
			a.stopPod()
			w.untilEvent(handoverStarts)
			startedAt := w.now
			w.untilTargetIsAnnounced()
			w.require(w.since(startedAt) < 1500*ms, "the first INFO is used")
			w.settle(30*second, 0)
		}},
	})
}

func TestScriptsOfLastHandoverInRollout(t *testing.T) {
	lateHello := func(w *world, a, b, c *unit) {
		a.stopPod()
		w.untilStage(reconfiguring).sentinel.helloAt = w.now + helloPeriod
		promotedAt := w.now
		w.delayService(0)
		w.require(w.runUntil(second-w.since(promotedAt), func() bool { return w.lastWriter != a }), "writes resume")
		w.settle(30*second, 0)
	}
	runScripts(t, []script{
		{"the Sentinel of the failover sends its hello late", three, lateHello},
		{"the same with a quorum", withQuorum, lateHello},
		{"the primary waits until the replica that has synced could follow", slowThree, func(w *world, a, b, c *unit) {
			c.killRedis()
			a.stopPod()
			w.until(func() bool { return c.redis != nil && c.redis.isLinked() })
			w.until(func() bool { return c.redis.isEligible() || w.hasSeen(handoverStarts) })
			w.require(c.redis.isEligible(), "the handover has not begun before")
			w.settle(30*second, 0)
		}},
		{"the guard does not count the old primary, which is about to exit", three, func(w *world, a, b, c *unit) {
			a.stopPod()
			w.untilStage(electing)
			c.redis.stalledUntil = w.lasting(12 * second)
			w.until(func() bool { return a.redis == nil })
			w.require(!w.runUntil(3*second, func() bool { return !b.redis.acceptsWrites() }), "the new primary accepts writes")
			w.settle(30*second, 0)
		}},
	})
}

func TestHandoverIsKilledAtEachStepForServices(t *testing.T) {
	var scripts []script
	for _, word := range []string{node.StuckChannel, node.ServicesChannel, "PUBLISH", "PAUSE", "FAILOVER", config.HelloChannel} {
		for name, each := range map[string]setup{"": three, ", with a quorum": withQuorum} {
			scripts = append(scripts, script{word + name, each, func(w *world, a, b, c *unit) {
				b.subscribe(node.ServicesChannel)
				kill, isKilled := a.handOver(a, b.host), false
				w.before(word, func() {
					if !isKilled {
						isKilled = true
						kill()
					}
				})
				if word == config.HelloChannel {
					w.untilStage(reconfiguring).sentinel.helloAt = w.now + helloPeriod
				}
				w.until(func() bool { return isKilled })
				w.runFor(second)
				w.require(!a.holdsHooks() && !b.holdsHooks() && !c.holdsHooks(), "hooks may run")
				w.settle(30*second, 0)
			}})
		}
	}
	runScripts(t, scripts)
}
