package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/position"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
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

const domain, serviceHost, localHost = ".u-endpoints.m", "u.m", "localhost"

var hosts = []string{"u-0" + domain, "u-1" + domain, "u-2" + domain, "u-3" + domain, "u-4" + domain}

// setup is the application at the start of a history.
type setup struct {
	size       int
	hasQuorum  bool          // the option failover-quorum, which is on by default
	isNew      bool          // that option has just been turned on
	isVolatile bool          // persistence=none
	copyTime   time.Duration // of loading, a full sync or an AOF rewrite
}

// slowCopy outlasts the wait of a stopping pod.
const slowCopy = 20 * second

// world is the state of one history. All choices come from random, so a seed always gives the same history.
type world struct {
	setup
	random *rand.Rand
	isCalm bool // nothing unlikely happens by chance, as a script needs
	now    instant
	units  []*unit

	tasks       []*task
	trap        func([]node.Command) // of a script; runs before each request
	running     *task
	subscribers []*subscriber
	service     service
	hook        *task    // the latest in which the charm has called the agent
	permitted   []string // by that hook, until the next promotion

	planned, leaving []string
	activation       string // of failover-quorum, in the peer relation
	arePodsHeld      bool   // no pod starts
	arePortsClosed   bool   // those of the agents
	cutUntil         [maxUnits][maxUnits]instant
	flakyUntil       instant // until then, agents are slow and lose replies
	expiresUntil     instant // until then, keys expire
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
	pod         int // counts the pods of this unit
	boot        int // counts the starts of its node
	frozenUntil instant
	lostUntil   instant // until then, its node is down for longer than the charm waits
	hasShutDown bool    // its last Redis has exited cleanly
	redis       *redis
	sentinel    *sentinel
	agent       *agent

	mayStartEmpty bool    // the permit of the charm
	dataTime      instant // data-time in the peer relation
	fitAt         instant // when its Redis last got the stream and had the data on its volume
}

type volume struct {
	aof        *write
	synced     *write // what the AOF keeps in a power loss
	base       int    // counts the rewrites
	position   position.Position
	isBlank    bool // it has an AOF without a write
	writtenAt  instant
	syncBegan  instant // config.SyncMarker; 0 if there is none
	syncCopy   *write  // the data of the last full sync
	isOutdated bool    // the AOF is deleted, and neither a start nor a complete new one has followed
	record     quorum.Record
	activation string // of the record
	sentinel   sentinelConf
	fullUntil  instant // until then, writes fail
	lowUntil   instant // until then, the free space is too little
	grownFree  int64   // the free space beside an AOF that has filled the volume; otherwise 0
}

func newWorld(seed int) *world {
	w := &world{random: rand.New(rand.NewPCG(uint64(seed), 0)), now: origin}
	for id, host := range hosts {
		w.units = append(w.units, &unit{world: w, id: id, host: host})
	}
	w.enter()
	return w
}

func (w *world) randomSetup() setup {
	s := setup{size: oneOf(w, 1, 2, 2, 3, 3, 3, 3, 3, 5, 5), isVolatile: w.chance(15), copyTime: oneOf(w, 100*ms, 400*ms, 3*second)}
	s.hasQuorum, s.isNew = w.chance(70), w.chance(20)
	if w.chance(5) {
		s.copyTime = slowCopy
	}
	return s
}

// play starts an application whose last primary was the first unit, and runs a story once it has settled.
func (w *world) play(s setup, story func(*world)) {
	w.setup, w.planned, w.copyTime = s, hosts[:s.size], 100*ms
	w.activate()
	w.confirmed, w.lastWriter, w.service.next = &write{}, w.units[0], w.units[0]
	w.units[0].mayStartEmpty = w.isVolatile
	for _, u := range w.plannedUnits() {
		if !w.isVolatile {
			u.volume.aof, u.volume.synced, u.volume.writtenAt = w.confirmed, w.confirmed, w.now
		}
		if w.activation != "" && !w.isNew {
			u.volume.activation = w.activation
			u.volume.record.Joined = quorum.Generation{Number: 1, Primary: hosts[0], Members: w.planned}
		}
		u.startPod()
	}
	if w.settle(30*second, 0); w.violation == "" {
		w.runFor(w.upTo(second))
		w.events, w.copyTime = w.events[:0], cmp.Or(s.copyTime, w.copyTime)
		story(w)
	}
	for i := 0; i < len(w.tasks); i++ {
		w.tasks[i].kill()
	}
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
	w.runSubscribers()
	w.runService()
	w.runTasks()
	if w.now%second == 0 {
		w.runCharm()
	}
	w.runClients()
	if len(w.exposed) > 0 {
		w.excuseWrites()
	}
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

// hasLeft models has_shut_down: a departing unit without a sentinel.conf starts no server, and Juju removes it.
func (u *unit) hasLeft() bool {
	return !u.isUp && slices.Contains(u.leaving, u.host) && u.volume.sentinel.named == nil
}

func (u *unit) startPod() {
	if !u.isUp && !u.arePodsHeld && slices.Contains(u.existing(), u.host) && !u.hasLeft() {
		u.note("pod starts")
		u.isUp, u.pod, u.dataTime = true, u.pod+1, u.volume.writtenAt
		u.configure()
		u.startSentinel()
		u.startAgent()
	}
}

func (u *unit) killPod() {
	u.note("pod is gone")
	u.hasShutDown = u.hasShutDown && u.redis == nil
	u.isUp, u.redis, u.sentinel, u.agent, u.mayStartEmpty = false, nil, nil, nil, false
}

// sendsTo reports whether packets get from u to other. A request and its reply need reaches.
func (u *unit) sendsTo(other *unit) bool {
	return u.isUp && other.isUp && u.now >= u.cutUntil[u.id][other.id]
}
func (u *unit) reaches(other *unit) bool { return u.sendsTo(other) && other.sendsTo(u) }
func (u *unit) isFull() bool             { return u.now < u.volume.fullUntil && !u.isVolatile }
func (u *unit) String() string           { return config.PodOf(u.host) }

func (w *world) at(host string) *unit             { return w.units[slices.Index(hosts, host)] }
func (w *world) existing() []string               { return hosts[:len(w.planned)+len(w.leaving)] }
func (w *world) plannedUnits() []*unit            { return w.units[:len(w.planned)] }
func (w *world) clock() time.Time                 { return time.Unix(0, int64(w.now)) }
func (w *world) since(then instant) time.Duration { return w.now - then }
func (w *world) isUnlucky() bool                  { return w.now < w.flakyUntil && w.chance(10) }

func (w *world) chance(percent int) bool {
	if w.isCalm {
		return percent > 50
	}
	return w.random.IntN(100) < percent
}

func (w *world) upTo(limit time.Duration) time.Duration {
	return step * time.Duration(w.random.Int64N(int64(limit/step)+1))
}

func oneOf[T any](w *world, choices ...T) T { return choices[w.random.IntN(len(choices))] }
