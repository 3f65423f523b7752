package simulation

import (
	"iter"
	"math"
	"runtime/debug"
	"slices"
	"time"
)

const never = instant(math.MaxInt64)

// task is a goroutine of a simulated process. Only one runs at a time, and it can be killed wherever it waits.
type task struct {
	*unit
	*coroutine
	isAlive          func() bool
	body             func(*task)
	wakeAt           instant
	isReady          func() bool // ends the wait before wakeAt
	isKilled, isDone bool
}

type killed struct{}

// coroutine runs one task after the other, because growing a new stack for each would take most of the time.
type coroutine struct {
	runs   *task
	yield  func(struct{}) bool
	resume func() (struct{}, bool)
}

var idleCoroutines []*coroutine

func takeCoroutine() *coroutine {
	if last := len(idleCoroutines) - 1; last >= 0 {
		c := idleCoroutines[last]
		idleCoroutines = idleCoroutines[:last]
		return c
	}
	c := &coroutine{}
	c.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
		for c.yield = yield; ; yield(struct{}{}) {
			c.runs.runBody()
			c.runs, idleCoroutines = nil, append(idleCoroutines, c)
		}
	})
	return c
}

func (t *task) runBody() {
	defer func() {
		t.isDone = true
		if cause := recover(); cause != nil && cause != (killed{}) {
			t.fail("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	t.body(t)
}

// spawn queues a task that ends with the agent of u.
func (u *unit) spawn(body func(*task)) *task {
	owner := u.agent
	return u.spawnWhile(func() bool { return owner != nil && u.agent == owner }, body)
}

func (u *unit) spawnWhile(isAlive func() bool, body func(*task)) *task {
	t := &task{unit: u, isAlive: isAlive, body: body}
	u.tasks = append(u.tasks, t)
	return t
}

// after runs a change from outside the pod, as Kubernetes or Juju would.
func (u *unit) after(delay time.Duration, change func()) {
	u.spawnWhile(func() bool { return true }, func(*task) { change() }).wakeAt = u.lasting(delay)
}

// run continues the task until it waits or ends.
func (t *task) run() {
	if t.coroutine == nil {
		t.coroutine = takeCoroutine()
		t.runs = t
	}
	caller := t.running
	t.running = t
	t.resume()
	t.running = caller
}

func (t *task) kill() {
	if t.isKilled = true; t.coroutine != nil && !t.isDone {
		t.run()
	}
	t.isDone = true
}

// runTasks runs the tasks until all wait for a later step.
func (w *world) runTasks() {
	for hasRun := true; hasRun; {
		hasRun = false
		for i := 0; i < len(w.tasks); i++ {
			switch t := w.tasks[i]; {
			case t.isDone:
			case !t.isAlive():
				t.kill()
			case w.now >= t.frozenUntil && (w.now >= t.wakeAt || t.isReady != nil && t.isReady()):
				t.run()
				hasRun = true
			}
		}
	}
	w.tasks = slices.DeleteFunc(w.tasks, func(t *task) bool { return t.isDone })
}

func (t *task) suspend(wakeAt instant, isReady func() bool) {
	if t.wakeAt, t.isReady = wakeAt, isReady; !t.isKilled {
		t.yield(struct{}{})
	}
	if t.isKilled {
		panic(killed{})
	}
}

// sleep waits at least until the next step, if d is positive.
func (t *task) sleep(d time.Duration) {
	if d > 0 {
		t.suspend(t.now+d, nil)
	}
}

// await reports whether a condition holds within a limit.
func (t *task) await(limit time.Duration, holds func() bool) bool {
	if holds() {
		return true
	}
	t.suspend(t.now+limit, holds)
	return holds()
}
