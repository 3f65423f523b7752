package poll

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// Scheduler provides time and concurrency. Code that package simulation runs uses the functions of this file in place of those
// of the packages time and sync, and of the go statement.
type Scheduler interface {
	Now() time.Time
	Sleep(d time.Duration)
	Random(limit time.Duration) time.Duration
	Go(run func())
	AfterFunc(d time.Duration, run func()) (stop func() bool)
	// Yield precedes an operation that blocks until isReady, so that a cooperative scheduler can run other goroutines meanwhile.
	Yield(isReady func() bool)
}

// Runtime is the Scheduler of this process. Only the simulation replaces it.
var Runtime Scheduler = goRuntime{}

type goRuntime struct{}

func (goRuntime) Now() time.Time        { return time.Now() }
func (goRuntime) Sleep(d time.Duration) { time.Sleep(d) }
func (goRuntime) Go(run func())         { go run() }
func (goRuntime) Yield(func() bool)     {}

func (goRuntime) Random(limit time.Duration) time.Duration { return rand.N(limit) }

func (goRuntime) AfterFunc(d time.Duration, run func()) func() bool {
	return time.AfterFunc(d, run).Stop
}

func Now() time.Time                     { return Runtime.Now() }
func Since(then time.Time) time.Duration { return Now().Sub(then) }
func Sleep(d time.Duration)              { Runtime.Sleep(d) }
func SleepUpTo(limit time.Duration)      { Sleep(Runtime.Random(limit)) }

// Go calls run in a new goroutine.
func Go(run func()) { Runtime.Go(run) }

// AfterFunc calls run in a new goroutine after d, unless stop is called first.
func AfterFunc(d time.Duration, run func()) (stop func() bool) { return Runtime.AfterFunc(d, run) }

// Receive returns the next value of a buffered channel.
func Receive[T any](from <-chan T) T {
	Runtime.Yield(func() bool { return len(from) > 0 })
	return <-from
}

// Group is like sync.WaitGroup.
type Group struct {
	group   sync.WaitGroup
	running atomic.Int32
}

func (g *Group) Go(run func()) {
	g.group.Add(1)
	g.running.Add(1)
	Go(func() {
		defer g.group.Done()
		defer g.running.Add(-1)
		run()
	})
}

func (g *Group) Wait() {
	Runtime.Yield(func() bool { return g.running.Load() == 0 })
	g.group.Wait()
}

// Mutex is a sync.Mutex that may be held during a request or a Sleep.
type Mutex struct{ lock sync.Mutex }

func (m *Mutex) Lock() {
	Runtime.Yield(m.isFree)
	m.lock.Lock()
}

func (m *Mutex) Unlock() { m.lock.Unlock() }

func (m *Mutex) isFree() bool {
	isFree := m.lock.TryLock()
	if isFree {
		m.lock.Unlock()
	}
	return isFree
}
