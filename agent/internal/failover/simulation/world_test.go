package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
)

const (
	ms       = time.Millisecond
	second   = time.Second
	step     = 50 * ms // the resolution of the clock
	origin   = time.Hour
	maxUnits = 5
)

// instant is a time on the simulated clock. The clock starts at origin, so zero means "long ago".
type instant = time.Duration

var hosts = []string{"u-0.app", "u-1.app", "u-2.app", "u-3.app", "u-4.app"}

// world is the state of one history. All choices come from random, so a seed always gives the same history.
type world struct {
	random *rand.Rand
	now    instant
	units  []*unit
	tasks  []*task

	planned, leaving []string
	hasQuorum        bool          // the option failover-quorum
	copyTime         time.Duration // of loading, a full sync or an AOF rewrite
	cutUntil         [maxUnits][maxUnits]instant
	flakyUntil       instant // until then, agents are slow and lose replies
	faultsUntil      instant
	lastID           int

	ledger
	events []event
}

// unit is a pod and its volume. Each of redis, sentinel and agent is nil while that process does not run.
type unit struct {
	*world
	id          int
	host        string
	cluster     *config.Cluster
	volume      volume
	isUp        bool
	frozenUntil instant
	redis       *redis
	sentinel    *sentinel
	agent       *agent
}

type volume struct {
	aof       *write
	record    quorum.Record
	sentinel  sentinelConf
	fullUntil instant // until then, writes fail
	lowUntil  instant // until then, the free space is too little
}

// newWorld starts an application whose volumes have data, and whose last primary was the first unit.
func newWorld(seed uint64) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 0)), now: origin}
	w.planned, w.hasQuorum, w.copyTime = hosts[:oneOf(w, 3, 3, 5)], w.chance(50), oneOf(w, 100*ms, 400*ms, 3*second)
	for id, host := range hosts {
		w.units = append(w.units, &unit{world: w, id: id, host: host})
	}
	w.confirmed, w.lastWriter = &write{}, w.units[0]
	for _, u := range w.plannedUnits() {
		u.volume.aof = w.confirmed
		if w.hasQuorum {
			u.volume.record.Joined = quorum.Generation{Number: 1, Primary: hosts[0], Members: w.planned}
		}
		u.startPod()
	}
	return w
}

// advance runs every process for one step.
func (w *world) advance() {
	w.now += step
	first := w.random.IntN(maxUnits)
	for i := range maxUnits {
		u := w.units[(first+i)%maxUnits]
		if u.redis.isRunning() {
			u.redis.run()
		}
		if u.sentinel.isRunning() {
			u.sentinel.run()
		}
	}
	w.runTasks()
	if w.now%second == 0 {
		w.runCharm()
	}
	w.runClients()
}

// runUntil advances until the condition holds, and reports whether it did so in time and without a violation.
func (w *world) runUntil(limit time.Duration, holds func() bool) bool {
	for end := w.now + limit; w.violation == "" && w.now < end; w.advance() {
		if holds() {
			return true
		}
	}
	return false
}

func (w *world) runFor(d time.Duration) { w.runUntil(d, func() bool { return false }) }

func (u *unit) startPod() {
	if !u.isUp && slices.Contains(u.existing(), u.host) {
		u.note("pod starts")
		u.isUp = true
		u.configure()
		u.startSentinel()
		u.startAgent()
	}
}

func (u *unit) killPod() {
	u.note("pod is gone")
	u.isUp, u.redis, u.sentinel, u.agent = false, nil, nil, nil
}

// sendsTo reports whether packets get from u to other. A request and its reply need reaches.
func (u *unit) sendsTo(other *unit) bool {
	return u.isUp && other.isUp && u.now >= u.cutUntil[u.id][other.id]
}
func (u *unit) reaches(other *unit) bool { return u.sendsTo(other) && other.sendsTo(u) }
func (u *unit) isFull() bool             { return u.now < u.volume.fullUntil }
func (u *unit) String() string           { return config.PodOf(u.host) }

func (w *world) at(host string) *unit             { return w.units[slices.Index(hosts, host)] }
func (w *world) existing() []string               { return hosts[:len(w.planned)+len(w.leaving)] }
func (w *world) plannedUnits() []*unit            { return w.units[:len(w.planned)] }
func (w *world) clock() time.Time                 { return time.Unix(0, int64(w.now)) }
func (w *world) since(then instant) time.Duration { return w.now - then }
func (w *world) chance(percent int) bool          { return w.random.IntN(100) < percent }
func (w *world) isUnlucky() bool                  { return w.now < w.flakyUntil && w.chance(10) }

func (w *world) upTo(limit time.Duration) time.Duration {
	return step * time.Duration(w.random.Int64N(int64(limit/step)+1))
}

func oneOf[T any](w *world, choices ...T) T { return choices[w.random.IntN(len(choices))] }
