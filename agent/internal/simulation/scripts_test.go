package simulation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
)

// A script is one history, told by the moments at which things happen. All checks of the random histories apply to it.
type script struct {
	name  string
	setup setup
	run   func(w *world, a, b, c *unit) // a is the primary
}

var (
	two, three = setup{size: 2}, setup{size: 3}
	slowThree  = setup{size: 3, copyTime: 3 * second}
	withQuorum = setup{size: 3, hasQuorum: true}
)

func runScripts(t *testing.T, scripts []script) {
	for _, each := range scripts {
		t.Run(each.name, func(t *testing.T) {
			w := newWorld(0) // The bounds of some scripts hold only for the delays of this seed.
			w.isCalm = true
			w.play(each.setup, func(*world) { each.run(w, w.units[0], w.units[1], w.units[2]) })
			if w.violation != "" {
				t.Error(w.report())
			}
		})
	}
}

func (w *world) hasSeen(what string) bool {
	return slices.ContainsFunc(w.events, func(e event) bool { return e.what == what })
}

func (w *world) hasLogged(text string) bool {
	return slices.ContainsFunc(w.events, func(e event) bool { return strings.Contains(fmt.Sprint(e.details...), text) })
}

// setAt returns the position of the first event in which a setting of this unit got a value, or -1.
func (u *unit) setAt(name string, value int) int {
	return slices.IndexFunc(u.events, func(e event) bool { return e.unit == u && e.what == name && e.details[0] == value })
}

func (w *world) require(holds bool, claim string) {
	if !holds {
		w.fail("not true: %s", claim)
	}
}

// before calls change just before each request that has a word, in the task that sends it.
func (w *world) before(word string, change func()) {
	w.trap = func(commands []node.Command) {
		if slices.ContainsFunc(commands, func(c node.Command) bool { return slices.Contains(c, any(word)) }) {
			change()
		}
	}
}

// loseRelayedHellos leaves it to the Sentinels to tell each other of a promotion.
func (w *world) loseRelayedHellos() {
	w.before(config.HelloChannel, func() { w.running.sleep(time.Hour) })
}

// do runs code of the agent in this pod, to its end.
func (u *unit) do(code func(context.Context)) {
	t := u.spawn(func(*task) { code(context.Background()) })
	t.run()
	u.until(func() bool { return t.isDone })
}

// unlink ends the replication link of this unit for a while.
func (u *unit) unlink(d time.Duration) { u.redis.upstream, u.redis.retryAt = nil, u.lasting(d) }

// until runs to a moment that the script needs.
func (w *world) until(holds func() bool) {
	if !w.runUntil(90*second, holds) {
		w.fail("the next moment of the script does not come")
	}
}

func (w *world) untilEvent(what string) { w.until(func() bool { return w.hasSeen(what) }) }

// untilStage runs until the Sentinel of a failover has reached a stage, and returns its unit.
func (w *world) untilStage(at stage) *unit {
	w.until(func() bool { return w.failoverLeader() != nil && w.failoverLeader().sentinel.stage == at })
	return cmp.Or(w.failoverLeader(), w.units[0])
}

// crashWithUnseenLead kills this primary when one replica is ahead of another, and the Sentinels last saw the opposite.
func (u *unit) crashWithUnseenLead(ahead, behind *unit) {
	behind.lag(second)
	u.runFor(3 * step)
	u.killRedis()
	for _, each := range u.plannedUnits() {
		seen := &each.sentinel.servers
		seen[behind.id].offset, seen[ahead.id].offset = behind.redis.stream.Offset, behind.redis.stream.Offset-1
		seen[behind.id].infoAt, seen[ahead.id].infoAt = u.now-3*step, u.now-4*step
	}
}

func (w *world) settleWithLoss(by rule) {
	if w.settle(reviveAfter+30*second, anyLoss); !w.hasSeen("LOSS: " + string(by)) {
		w.fail("no write is lost by the rule: %s", by)
	}
}

func TestScriptsOfRareRules(t *testing.T) {
	runScripts(t, []script{
		{"a Sentinel drops a promotion that no other knows", three, func(w *world, a, b, c *unit) {
			c.sentinel.tiltUntil = w.now + second // So the target's Sentinel runs the failover.
			w.loseRelayedHellos()
			b.handOver(a, b.host)
			w.untilStage(reconfiguring).replacePod(15 * second)
			w.untilEvent("Sentinel drops its promotion")
			w.settle(30*second, step)
		}},
		{"a single unit without persistence restarts before its hook knows a second", setup{size: 1, isVolatile: true}, func(w *world, a, b, c *unit) {
			w.planned = hosts[:2]
			b.startPod()
			w.until(func() bool { return b.redis.isStreaming() && a.sentinel.knowsRedis[b.id] })
			b.isolate(4 * second)
			a.killRedis()
			a.after(8*second, a.configure)
			w.settle(30*second, step)
			w.require(w.lastWriter == b, "the second takes over")
		}},
		{"a restarting primary yields to the replica that has its last writes", slowThree, func(w *world, a, b, c *unit) {
			a.crashWithUnseenLead(c, b)
			w.settle(30*second, step)
			w.require(w.lastWriter == c, "it is promoted")
		}},
		{"a restarting primary does not ask a Sentinel that would skip the best replica", slowThree, func(w *world, a, b, c *unit) {
			a.crashWithUnseenLead(b, c)
			c.sentinel.servers[b.id].priority = config.NotEligible // As just after a handover.
			w.settle(30*second, step)
			w.require(w.lastWriter == b, "it is promoted")
		}},
		{"a restarting primary does not ask a Sentinel in TILT mode that sees the lead first", slowThree, func(w *world, a, b, c *unit) {
			a.crashWithUnseenLead(b, c)
			c.sentinel.tiltUntil, c.sentinel.servers[b.id].offset = w.lasting(tiltPeriod), b.redis.stream.Offset
			w.require(w.runUntil(downAfter, b.redis.isPrimary), "the failover is not delayed")
			w.settle(30*second, step)
		}},
		{"the target of a handover freezes with the Sentinel that has just promoted it", three, func(w *world, a, b, c *unit) {
			c.stallSentinel(4 * second)
			a.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			w.require(w.failoverLeader() == b, "no other replica can run the failover")
			b.frozenUntil = w.lasting(15 * second)
			w.settle(reviveAfter+30*second, 0)
		}},
		{"a Sentinel continues after a freeze, when another has replaced the primary in the same epoch", three, func(w *world, a, b, c *unit) {
			w.loseRelayedHellos()
			a.replacePod(0)
			b.sentinel.servers[c.id].priority = config.NotEligible
			w.require(b.sentinel.force(), "the first failover begins")
			w.untilStage(reconfiguring)
			b.frozenUntil = w.lasting(6 * second)
			w.settle(reviveAfter+30*second, anyLoss)
		}},
		{"a Sentinel forgets its promotion in a crash, and the old primary then loses its volume", two, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(b.redis.isPrimary)
			w.failoverLeader().startSentinel()
			w.until(a.redis.acceptsWrites)
			w.require(!b.redis.isPrimary(), "the old primary resumes only once the other follows it")
			a.replacePod(0)
			a.volume = volume{}
			w.settle(reviveAfter+30*second, anyLoss)
		}},
		{"a primary that wakes during its failover fences itself", three, func(w *world, a, b, c *unit) {
			a.frozenUntil = w.lasting(time.Minute)
			w.untilStage(electing)
			a.frozenUntil, w.faultsUntil = w.now, w.now
			w.runFor(3 * step)
			w.require(a.setAt(config.GuardSetting, config.StartGuard) >= 0, "its agent has raised the fence")
			w.settle(30*second, 2*step)
		}},
		{"one that no replica could replace goes on after a long stall", withQuorum, func(w *world, a, b, c *unit) {
			for _, replica := range []*unit{b, c} {
				replica.stopPod()
				w.until(func() bool { return !replica.isUp })
				replica.isolate(3 * time.Minute)
				w.runFor(20 * second)
			}
			a.redis.stalledUntil = w.lasting(20 * second)
			w.runFor(25 * second)
			w.require(a.redis.acceptsWrites(), "it accepts writes")
			w.settle(60*second, 0)
		}},
		{"the isolated target of a handover stops accepting writes", three, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(func() bool { return w.lastWriter == b })
			b.isolate(20 * second)
			w.runFor(3 * second)
			w.require(!b.redis.acceptsWrites(), "it refuses writes")
			w.settle(reviveAfter+30*second, untilFenced)
		}},
		{"the old primary takes its role back from a successor without data", three, func(w *world, a, b, c *unit) {
			c.stallSentinel(15 * second) // So no other failover begins.
			w.loseRelayedHellos()
			a.handOver(a, b.host)
			w.untilStage(reconfiguring).replacePod(12 * second)
			b.volume = volume{}
			w.untilEvent(string(control.Promote))
			w.settle(30*second, anyLoss)
		}},
		{"a former primary that Sentinel has demoted is not promoted before its sync", slowThree, func(w *world, a, b, c *unit) {
			a.isolate(30 * second)
			w.until(func() bool { return w.lastWriter != a })
			w.runFor(5 * second)
			successor, replica := w.lastWriter, w.units[b.id+c.id-w.lastWriter.id]
			a.isolate(0)
			successor.sentinel.repoint(a, successor) // As at the end of a failover.
			w.runFor(second)
			successor.replacePod(10 * second)
			replica.killRedis()
			w.settle(reviveAfter+30*second, untilFenced+step)
		}},
		{"a stopping replica keeps the guard of a primary that has not won its election", withQuorum, func(w *world, a, b, c *unit) {
			b.lag(10 * second)
			w.runFor(500 * ms)
			w.before("VOTE", func() { w.running.sleep(800 * ms) })
			c.redis.priority, c.sentinel.servers[c.id].priority = config.NotEligible, config.NotEligible
			w.require(c.sentinel.force(), "the failover begins")
			w.until(b.redis.isPrimary)
			w.runFor(200 * ms)
			c.stopPod()
			w.require(!w.runUntil(3*second, func() bool { return b.redis.acceptsWrites() && !b.redis.isOpen() }), "it refuses writes")
			w.trap = nil
			w.settle(reviveAfter+60*second, anyLoss)
		}},
		{"a primary closes a generation that another unit has superseded", withQuorum, func(w *world, a, b, c *unit) {
			a.isolate(8 * second)
			leader := w.untilStage(awaitingPromotion)
			leader.stallSentinel(20 * second)
			w.untilEvent("quorum: another unit has won a later election")
			w.settle(60*second, anyLoss)
		}},
	})
}

// Each script shows a loss that a rule allows.
func TestScriptsOfLosses(t *testing.T) {
	runScripts(t, []script{
		{"the target of a handover loses its volume", two, func(w *world, a, b, c *unit) {
			a.handOver(a, b.host)
			w.until(func() bool { return w.lastWriter == b })
			w.runFor(500 * ms)
			b.replacePod(0)
			b.volume = volume{}
			w.settleWithLoss(noReplicaYet)
		}},
		{"a partitioned former primary is promoted", three, func(w *world, a, b, c *unit) {
			a.isolate(30 * second)
			w.until(func() bool { return w.lastWriter != a })
			w.runFor(second)
			successor, replica := w.lastWriter, w.units[b.id+c.id-w.lastWriter.id]
			successor.redis.stalledUntil = w.lasting(20 * second)
			replica.killRedis()
			w.until(func() bool { return w.failoverLeader() != nil })
			a.isolate(0)
			w.settleWithLoss(staleReplica)
		}},
		{"a partitioned replica is promoted", three, func(w *world, a, b, c *unit) {
			c.isolate(10 * second)
			w.runFor(10 * second)
			a.replacePod(20 * second)
			b.killRedis()
			w.settleWithLoss(staleReplica)
		}},
	})
}
