package simulation

import (
	"iter"
	"runtime/debug"
	"slices"
	"time"

	"pod-agent/internal/failover/topology"
)

// task is a step machine, written as a coroutine. Only one runs at a time, and it can be killed wherever it waits.
type task struct {
	*unit
	isAlive func() bool
	wakeAt  instant
	ranAt   instant // when it was last alive and not frozen
	isDone  bool
	yield   func(struct{}) bool
	resume  func() (struct{}, bool)
	kill    func()
}

type killed struct{}

// spawn starts a task that ends with the agent of u.
func (u *unit) spawn(body func(*task)) *task {
	owner := u.agent
	return u.spawnWhile(func() bool { return owner != nil && u.agent == owner }, body)
}

func (u *unit) spawnWhile(isAlive func() bool, body func(*task)) *task {
	t := &task{unit: u, isAlive: isAlive}
	t.resume, t.kill = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if cause := recover(); cause != nil && cause != (killed{}) {
				u.fail("panic: %v\n%s", cause, debug.Stack())
			}
		}()
		t.yield = yield
		body(t)
	})
	u.tasks = append(u.tasks, t)
	return t
}

// after runs a change from outside the pod, as Kubernetes or Juju would.
func (u *unit) after(delay time.Duration, change func()) {
	u.spawnWhile(func() bool { return true }, func(*task) { change() }).wakeAt = u.lasting(delay)
}

func (w *world) runTasks() {
	for i := 0; i < len(w.tasks); i++ {
		switch t := w.tasks[i]; {
		case !t.isAlive():
			t.kill()
			t.isDone = true
		case w.now >= t.frozenUntil:
			if t.ranAt = w.now; w.now >= t.wakeAt {
				_, isRunning := t.resume()
				t.isDone = !isRunning
			}
		}
	}
	w.tasks = slices.DeleteFunc(w.tasks, func(t *task) bool { return t.isDone })
}

func (t *task) sleep(d time.Duration) {
	if t.wakeAt = t.now + d; !t.yield(struct{}{}) {
		panic(killed{})
	}
}

func (t *task) poll(limit time.Duration, holds func() bool) bool {
	for end := t.now + limit; !holds(); t.sleep(step) {
		if t.now >= end {
			return false
		}
	}
	return true
}

// interleave sometimes lets the world go on between two requests.
func (t *task) interleave() {
	if t.isUnlucky() {
		t.sleep(t.upTo(300 * ms))
	} else if t.chance(5) {
		t.sleep(step)
	}
}

// request reports whether a server has replied. A request whose reply is lost has still had its effect.
func (t *task) request(reply func() topology.Reply, effect func()) bool {
	t.interleave()
	if !t.poll(replyTimeout, func() bool { return reply() != topology.Stalled }) || reply() != topology.Replied {
		return false
	}
	if effect(); t.isUnlucky() {
		t.sleep(replyTimeout)
		return false
	}
	return true
}

func (t *task) onRedis(to *unit, effect func(*redis)) bool {
	return t.request(func() topology.Reply { return t.redisReply(to) }, func() { effect(to.redis) })
}

// redisSays reports whether the Redis of a unit replies, and the claim is true of it.
func (t *task) redisSays(to *unit, claim func(*redis) bool) (holds bool) {
	hasReplied := t.onRedis(to, func(r *redis) { holds = claim(r) })
	return hasReplied && holds
}

func (t *task) onSentinel(to *unit, effect func(*sentinel)) bool {
	return t.request(func() topology.Reply { return t.sentinelReply(to) }, func() { effect(to.sentinel) })
}

func (t *task) readSentinel(to *unit) (state topology.Sentinel) {
	if !t.onSentinel(to, func(s *sentinel) { state = s.state() }) {
		return topology.Sentinel{}
	}
	return state
}
