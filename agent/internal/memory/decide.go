// Package memory keeps Redis within its container's memory limit, and stops its growth when the volume asks for that. Decide makes
// all decisions, without I/O, and a Watcher observes and applies them. docs/contribute/design/memory.md explains the rules.
package memory

import (
	"cmp"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/topology"
)

const (
	mib = 1 << 20

	// After so many failed forks for a unit, writes are slowed. If that does not help, it stops, and full syncs back off instead.
	triesBeforeSlowing, triesBeforeBackoff = 2, 4
	// lookahead is how long it may take to notice growth, and to end the fork or the load that causes it.
	lookahead = 100 * time.Millisecond
	// longestStep is by how much maxmemory falls at most at a time, because clients wait for the eviction.
	longestStep = 16 * mib
	// delayShown is how long the cause of a failed fork or sync is reported, and counts. It spans the next try.
	delayShown = 5 * time.Minute
)

// Observation is the input of one decision.
type Observation struct {
	image.Memory
	NodeAvailable int // free memory of the Kubernetes node; only measured if the container has no limit
	FileBytes     int // size of the data files when Redis started

	Volume   Volume
	Option   config.MaxMemory
	IsManual bool           // an operator has changed maxmemory with CONFIG SET
	Redis    *topology.Info // nil while Redis does not reply

	Fork               int  // process ID of the child of Redis; 0 if there is none
	IsForUnit          bool // that child rewrites the AOF or syncs a unit, and the writes come from this application's clients
	HasReplicaOverflow bool // since the last decision, Redis has disconnected a replica at its output buffer limit
}

// margin is the unit of distance from the limit.
func (o *Observation) margin() int { return min(o.Limit/32, 128*mib) }

// high is the memory use up to which data and buffers may grow.
func (o *Observation) high() int { return o.Limit - 2*o.margin() }

// critical is the memory use at which a fork is ended, and from which a load may be.
func (o *Observation) critical() int { return o.Limit - o.margin() }

// Delay is the reason why a full sync, an AOF rewrite or a snapshot has to start over.
type Delay string

const (
	ForkDelay   Delay = "fork"   // copy-on-write did not fit
	BufferDelay Delay = "buffer" // the writes that a replica has yet to receive did not fit
)

// State is what one decision passes on to the next. The zero value is the state of a Redis that has just started.
type State struct {
	Lowered    int // the maxmemory that replaces the configured one; 0 if none does
	Stopped    int // the maxmemory that stops growth for the volume; 0 if it does not
	Delay      Delay
	HasHadData bool // Redis has been a primary with its data loaded, or a replica in sync

	checkedAt, delayedAt     time.Time
	used                     int    // at the last decision
	usedAtReply              int    // at the last decision that had a reply from Redis
	isLoaded                 bool   // Redis was not loading at its last reply
	loadFits                 bool   // at that reply, the progress of the load showed that the rest will fit
	overhead                 int    // memory in use beyond used_memory and sockets, last measured without a fork
	loweredAtUse             int    // memory use when maxmemory was last lowered
	formerPolicy             string // the maxmemory-policy to go back to once growth may resume
	stoppedData              int    // the data at the last decision that stopped growth
	stoppedClients           int    // the buffers of clients then
	gap                      bound  // between stoppedData and Stopped
	clients, reply, replicas bound
	fork                     fork
	failedForks              int // in a row, and for a unit
}

type fork struct {
	pid                          int
	baseUse                      int // memory use before it started
	isForUnit                    bool
	hasFailed, isEnded, isSlowed bool
}

// Decision is what the Watcher has to do.
type Decision struct {
	State
	Settings Settings // zero if Redis has not replied
	Policy   string   // a maxmemory-policy to set after them, or ""

	EndsFork, EndsLoad bool
	PausesWrites       bool // for a moment
	Purges             bool // the allocator returns its free pages before the next observation
	Interventions      []Intervention
	Pause              time.Duration // until the next decision
}

// Decide returns what to do about an observation. It does not change its arguments.
func Decide(o *Observation, s State, now time.Time) Decision {
	d := Decision{State: s}
	if r := o.Redis; r != nil {
		d.isLoaded, d.HasHadData = !r.Loading, d.HasHadData || r.SyncState() == topology.HasData
		// The percentage of a load from the socket ends far below 100. A full sync needs no more memory than its source uses.
		rest := r.LoadingMemory - r.UsedMemory
		d.loadFits = o.Used*100 < o.Limit*r.LoadedPercent || r.Syncing && rest > 0 && o.Used+rest < o.Limit
	}
	// A fork that replaces a failed one has copied nothing yet. Redis may leave no other moment without a fork.
	isUnshared := o.Fork == 0 || d.fork.hasFailed && o.Fork != d.fork.pid
	d.followFork(o, now)
	if o.Limit > 0 {
		d.limitFork(o, now)
		d.limitLoad(o, now)
	}
	if o.Redis != nil {
		if isUnshared {
			d.overhead = max(0, o.Used-o.Sockets-o.Redis.UsedMemory-o.Redis.ReusableMemory)
		}
		d.limitData(o, isUnshared)
		d.stopGrowth(o, now)
		d.Settings = d.settings(o, now)
		if d.Stopped > 0 {
			d.Settings.MaxMemory = min(d.Stopped, cmp.Or(d.Settings.MaxMemory, d.Stopped))
		}
		d.Purges = o.Limit > 0 && o.Used > o.high() && o.Fork == 0 && d.isLoaded
		d.usedAtReply = o.Used
	}
	d.Pause = d.pause(o)
	d.used, d.checkedAt = o.Used, now
	return d
}

// followFork notes the start and the outcome of each fork.
func (d *Decision) followFork(o *Observation, now time.Time) {
	if o.HasReplicaOverflow {
		d.fail(BufferDelay, ReplicaDropped, now)
	}
	if o.Fork != d.fork.pid {
		baseUse := d.used
		if d.fork.pid != 0 {
			baseUse = o.Used
		}
		if hasFinished := d.fork.pid != 0 && !d.fork.hasFailed; hasFinished {
			d.failedForks = 0
			if d.Delay == ForkDelay {
				d.Delay = ""
			}
		}
		d.fork = fork{pid: o.Fork, baseUse: baseUse}
	}
	d.fork.isForUnit = o.Fork != 0 && (d.fork.isForUnit || o.IsForUnit) // A replica that is dropped is no longer listed.
	if o.Fork == 0 && now.Sub(d.delayedAt) > delayShown {
		d.Delay, d.failedForks = "", 0
	}
}

// fail records that a replica or the current fork has to start over.
func (d *Decision) fail(cause Delay, intervention Intervention, now time.Time) {
	if d.fork.isForUnit && !d.fork.hasFailed {
		d.failedForks++
	}
	d.fork.hasFailed = d.fork.pid != 0
	d.Delay, d.delayedAt = cause, now
	d.Interventions = append(d.Interventions, intervention)
}

// forecast returns the memory use after the lookahead. One large value looks like fast growth, so the growth is capped.
func (d *Decision) forecast(o *Observation, now time.Time) int {
	growth := float64(max(0, o.Used-d.used)) * float64(lookahead) / float64(max(now.Sub(d.checkedAt), 1))
	return o.Used + int(min(growth, float64(2*o.margin())))
}

// limitLoad ends a load just before the kernel would. Unlike a fork, a load gains nothing from another try, and data that only
// just fits must still load.
func (d *Decision) limitLoad(o *Observation, now time.Time) {
	isGrowing := !d.isLoaded && o.Fork == 0 && o.Used > d.used
	if d.EndsLoad = isGrowing && !d.loadFits && o.Used >= o.critical() && d.forecast(o, now) >= o.Limit-o.margin()/8; d.EndsLoad {
		d.Interventions = append(d.Interventions, LoadEnded)
	}
}

// limitFork ends a fork whose copy-on-write is about to reach the limit, and slows writes if a unit needs that fork.
func (d *Decision) limitFork(o *Observation, now time.Time) {
	if o.Fork == 0 {
		return
	}
	copied := o.Used - d.fork.baseUse
	// A fork that copies next to nothing is harmless, however full the container is.
	if d.EndsFork = d.forecast(o, now)+o.Uncertain >= o.critical() && copied > o.margin()/4; d.EndsFork {
		if !d.fork.isEnded {
			d.fork.isEnded = true
			d.fail(ForkDelay, ForkEnded, now)
		}
		return
	}
	if !d.maySlow() || d.fork.hasFailed || o.Redis == nil {
		return
	}
	// Writes run freely while the fork is ahead of them. Slowed writes still copy pages, and get the last 40% of the room.
	allowed := (o.critical() - o.Uncertain - d.fork.baseUse) * (10 + o.Redis.ForkPercent/2) / 100
	if d.PausesWrites = copied > allowed; d.PausesWrites && !d.fork.isSlowed {
		d.fork.isSlowed = true
		d.Interventions = append(d.Interventions, WritesSlowed)
	}
}

func (s *State) maySlow() bool {
	return s.fork.isForUnit && triesBeforeSlowing <= s.failedForks && s.failedForks < triesBeforeBackoff
}

// limitData lowers the maxmemory of a primary whose container is nearly full, and raises it again as room returns.
func (d *Decision) limitData(o *Observation, isUnshared bool) {
	r, configured := o.Redis, o.Option.For(o.Limit)
	if o.Limit == 0 || configured == 0 || o.IsManual || !r.IsMaster() {
		d.Lowered, d.loweredAtUse = 0, 0
		return
	}
	// During a fork, eviction would only copy more pages. The buffers of replicas have their own bound.
	if isUnshared && d.isLoaded {
		used, data := o.Used-r.UncountedMemory, r.UsedMemory-r.UncountedMemory
		room := o.high() - used
		// Eviction may free no whole page. It has done enough once the use stops growing, because Redis then reuses the gaps.
		noise := min(o.margin()/16, mib)
		isGrowing, isEvicting := used > d.loweredAtUse+noise, d.Lowered > 0 && data > d.Lowered+noise
		switch {
		// Free pages go first: the previous decision with a reply has had them purged.
		case room < 0 && d.usedAtReply > o.high() && isGrowing && !isEvicting:
			least := mib
			if r.MayEvict {
				least = min(configured, o.Limit) / 3
			}
			step := min(o.margin()/4-room, longestStep)
			if lowered := max(min(data, cmp.Or(d.Lowered, configured))-step, least); lowered < configured {
				if d.Lowered == 0 {
					d.Interventions = append(d.Interventions, MaxMemoryLowered)
				}
				d.Lowered, d.loweredAtUse = lowered, used
			}
		case d.Lowered == 0:
		case data < d.Lowered*3/4:
			d.Lowered = 0
		case room > o.margin()/2:
			d.Lowered = max(d.Lowered, data+room-o.margin()/2)
		}
		if room > 0 {
			d.loweredAtUse = 0
		}
	}
	if d.Lowered >= configured {
		d.Lowered = 0
	}
}

// pause returns a time in which the memory use cannot get far beyond the critical one.
func (d *Decision) pause(o *Observation) time.Duration {
	const shortest, near, usual, longest = 10 * time.Millisecond, 50 * time.Millisecond, 250 * time.Millisecond, time.Second
	toFill := func(mibPerSecond int) time.Duration {
		return time.Duration((o.critical()-o.Uncertain-o.Used)/mibPerSecond) * time.Second / mib
	}
	switch {
	case o.Fork != 0 && d.maySlow():
		return shortest
	case (o.Volume.StopsGrowth || d.isStoppingGrowth()) && o.Fork == 0 && d.isLoaded:
		return near // Deletes must not bring the data below maxmemory, and a replica may be promoted.
	case o.Limit == 0:
		return longest
	case o.Fork != 0 || !d.isLoaded || o.Redis != nil && o.Redis.Syncing:
		return min(max(toFill(2048), shortest), usual)
	case toFill(256) < usual:
		return max(toFill(256), near)
	case toFill(1024) < longest:
		return usual
	}
	return longest
}
