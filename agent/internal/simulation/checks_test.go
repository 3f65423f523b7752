package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
)

// Limits for the promises.
const (
	untilApplied   = 700 * ms   // from an agent's request for a state to the effect of its action
	untilWithdrawn = 7 * second // for an eligible replica that misses writes, and can find that out
	untilCounted   = 3 * second // for a write guard that does not count an eligible replica
	untilExplained = 4 * second // for a primary that refuses writes without a named reason
	maxSplit       = (maxLag + 1) * second
)

// ledger is what the clients and the checks have seen.
type ledger struct {
	writes      []*write // since the application last settled
	confirmed   *write   // the latest write that a majority has had, in a generation of failover-quorum
	latest      *write   // that a primary has acknowledged
	lastWriter  *unit
	splitFor    time.Duration // how long two primaries have acknowledged writes since then
	unsettledAt instant

	exposed        []exposure
	hasOlderVolume bool
	hasLostVolume  bool
	violation      string
}

// history is what the checks have seen of one Redis process.
type history struct {
	lastWrite    *write
	predecessor  *unit
	lastUser     any  // of failover-quorum
	wasHeld      bool // a handover has promoted it
	isTarget     bool // and it has not had a replica yet
	wasAccepting bool // writes, when it last ran
	isAppointed  bool // the charm or an election has made it eligible

	promotedAt, deposedAt     instant
	revealedAt                instant // when a second Sentinel learned of the hidden promotion of its successor
	replicatedAt              instant // when enough replicas last got its writes
	eligibleSince, eligibleAt instant // the start and the end of its latest time as an eligible replica

	staleFor, uncountedFor, unexplainedFor time.Duration
}

func (w *world) fail(format string, values ...any) {
	w.violation = cmp.Or(w.violation, fmt.Sprintf(format, values...))
}

// runClients writes to every primary that any Sentinel has named, on either side of a partition.
func (w *world) runClients() {
	writers := 0
	for _, u := range w.units {
		r := u.redis
		if r == nil {
			continue
		} else if !r.isPrimary() {
			r.wasAccepting = false
			r.checkReplica()
			continue
		}
		r.hasClients = r.hasClients || slices.ContainsFunc(w.units, func(by *unit) bool { return by.sentinel.isRunning() && by.sentinel.named == u })
		r.checkPrimary()
		if r.isRunning() {
			r.wasAccepting = r.hasClients && r.acceptsWrites() && r.data != nil
		}
		if r.wasAccepting && r.isRunning() {
			r.acknowledge(r.riskOfWrite())
			w.lastWriter, writers = u, writers+1
		}
	}
	if writers > 1 && lasts(&w.splitFor, true) > maxSplit {
		w.fail("two primaries acknowledge writes: for %s", w.splitFor)
	}
	if !w.isHealthy() {
		w.unsettledAt = w.now
	}
}

func (r *redis) acknowledge(risk rule) {
	r.data = &write{previous: r.data, number: r.data.number + 1, at: r.now, by: r, atRisk: risk}
	if last := r.data.previous; risk == isolated && last == r.lastWrite && r.since(last.at) == step {
		last.atRisk = cmp.Or(last.atRisk, isolated) // It was on its way when the partition began.
	}
	r.stream.Offset += writeBytes
	r.persist()
	r.lastWrite, r.latest, r.writes = r.data, r.data, append(r.writes, r.data)
}

// lasts adds a step to the time for which a condition has held, and returns that time.
func lasts(total *time.Duration, holds bool) time.Duration {
	if *total += step; !holds {
		*total = 0
	}
	return *total
}

// isAgentPrompt reports whether nothing keeps the agent of this Redis from acting.
func (r *redis) isAgentPrompt() bool { return r.isRunning() && r.now >= r.flakyUntil }

func (r *redis) isEligible() bool {
	return r != nil && !r.isPrimary() && r.priority != config.NotEligible
}

// receivesFrom reports whether this replica gets the next write of a primary.
func (r *redis) receivesFrom(primary *redis) bool {
	return r != nil && r.isStreaming() && r.upstream.source == primary && r.upstream.receivedAt == r.now && primary.links[r.id] == r.upstream
}

func (r *redis) checkPrimary() {
	receivers := count(r.units, func(u *unit) bool { return u.redis.receivesFrom(r) && u.sendsTo(r.unit) })
	if receivers >= max(r.guard, 1) || !r.acceptsWrites() {
		r.replicatedAt = r.now
	}
	if r.isTarget = r.isTarget && receivers == 0; r.isRunning() && r.isOpen() {
		r.confirm()
	}
	if r.data == nil && (r.acceptsWrites() || r.goodReplicas() > 0) {
		r.fail("an empty unit serves as the primary: %s", r.unit)
	}
	eligible := count(r.units, func(u *unit) bool { return u.redis.receivesFrom(r) && u.redis.isEligible() && u.reaches(r.unit) })
	if lasts(&r.uncountedFor, r.isAgentPrompt() && !r.isLocked() && r.guard < min(eligible, r.cluster.MinReplicas)) > untilCounted {
		r.fail("the write guard does not count an eligible replica: %s", r.unit)
	}
	if lasts(&r.unexplainedFor, !r.acceptsWrites() && r.agent.memory.Reasons == 0 && r.isRunning() && !r.isLoading()) > untilExplained {
		r.fail("a primary refuses writes without a reason: %s", r.unit)
	}
}

// checkReplica requires that a replica which misses writes does not stay eligible, if another replica can tell it so.
func (r *redis) checkReplica() {
	if !r.isEligible() {
		r.staleFor = 0
		return
	} else if r.eligibleAt < r.now-step {
		r.eligibleSince = r.now
	}
	r.eligibleAt = r.now
	primary := r.primary.redis
	isStale := r.isAgentPrompt() && primary != nil && primary.lastWrite != nil && r.since(primary.lastWrite.at) <= step && !primary.isLocked() &&
		!r.receivesFrom(primary) && slices.ContainsFunc(r.plannedUnits(), func(u *unit) bool {
		return u.redis.receivesFrom(primary) && u.redis.isEligible() && r.reaches(u)
	})
	if lasts(&r.staleFor, isStale) > untilWithdrawn {
		r.fail("a replica that misses writes stays eligible: %s", r.unit)
	}
}

// checkEligibility runs whenever an agent makes a replica eligible, in the control loop or in a handover.
func (r *redis) checkEligibility(by *unit) {
	hasAll := r.hasSynced && r.isPersisted() && r.data == r.latest && !r.isLinked()
	if !hasAll && r.since(r.fitAt) > untilApplied && max(by.frozenUntil, r.frozenUntil, r.stalledUntil) < r.fitAt && !r.isAppointed && !r.isPrimary() {
		r.fail("a replica is made eligible without the stream, or the data on its volume: %s, by %s", r.unit, by)
	}
}

// hiddenPrimary returns the new primary that only the Sentinel of its failover knows, or nil.
func (w *world) hiddenPrimary() (named *unit) {
	latest := 0
	for _, u := range w.units {
		if conf := &u.volume.sentinel; conf.configEpoch > latest {
			latest, named = conf.configEpoch, conf.named
		} else if conf.configEpoch == latest {
			named = nil
		}
	}
	return named
}

// confirm notes that a majority has the latest write, whether or not WAIT would show that yet.
func (r *redis) confirm() {
	copies := 1 + count(r.units, func(u *unit) bool {
		return u.redis.isLinked() && u.redis.upstream.source == r && u.redis.upstream.user == r.lastUser && u.redis.data == r.data
	})
	if members := len(r.volume.record.Joined.Members); members > 0 && 2*copies > members && !r.confirmed.includes(r.data) {
		r.checkConfirmedWrites()
		r.confirmed = r.data
	}
}

func (r *redis) checkConfirmedWrites() {
	if !r.data.includes(r.confirmed) {
		r.fail("a primary lacks a confirmed write: %s, from %s", r.unit, r.confirmed.at-origin)
	}
}

// checkPromotion has one exception: Sentinel cannot know that a replica has restarted since its last INFO [stale-info].
func (r *redis) checkPromotion(by *sentinel) {
	if r == by.chosenBy && !r.isPrimary() && !r.isAppointed && !r.hasSynced {
		r.fail("Sentinel promotes a unit before its full sync: %s", r.unit)
	}
	hasRoom := func(u *unit) bool { return u.isUp && !u.isLow() && !u.isFull() }
	if (r.isAppointed || r.permitted != nil) && by.primary.redis == nil && len(r.missingFrom(r.data)) > 0 && !slices.ContainsFunc(r.plannedUnits(), hasRoom) {
		r.fail("the charm promotes a unit that lacks writes, and no unit has room: %s", r.unit)
	}
	for _, host := range r.permitted {
		if other := r.at(host).redis; other != nil && r.data != nil && other.data != r.data && other.data.includes(r.data) {
			r.fail("the charm promotes a unit although another has more writes: %s, and not %s", r.unit, other.unit)
		}
	}
	r.permitted = nil
	r.becomePrimary(by)
	if r.data == nil && r.isAppointed && r.isVolatile {
		r.startEmpty()
	}
	r.wasHeld = by.isForced && r.isLocked()
	r.promotedAt, r.replicatedAt, r.predecessor, r.isTarget = r.now, r.now, by.primary, r.wasHeld
}

// checkDecision compares the agent's actions with the true state of its Redis; see docs/contribute/design/fencing.md.
func (u *unit) checkDecision(s *control.Snapshot, actions []control.Action) {
	for _, a := range actions {
		switch r := u.redis; {
		case a.Kind == control.StartReplica && u == u.hiddenPrimary() && u.volume.aof != nil && s.Peers.RedisAt(a.Host).IsSuspended():
			u.fail("a new primary restarts as a replica of the paused old one: %s", u)
		case a.Kind == control.SetGuard && a.Value < config.StartGuard && s.Redis.IsFenced() && r.isPrimary() && r.isHandingOver():
			u.fail("a fence is lowered during a handover: %s", u)
		}
	}
}

// isHealthy reports whether all units serve one primary that accepts writes, and no fence, pause or lock is left.
func (w *world) isHealthy() bool {
	primary := w.lastWriter
	if w.now <= w.faultsUntil || len(w.leaving) > 0 || !primary.redis.acceptsWrites() || primary.redis.pingSeconds != config.PingSeconds {
		return false
	}
	return !slices.ContainsFunc(w.units, func(u *unit) bool {
		r, s := u.redis, u.sentinel
		if u.id >= len(w.planned) {
			return u.isUp
		}
		return r == nil || s == nil || w.activation != "" && u.volume.record.IsBlank() || u.agent.process.IsStopping || u != primary && !r.follows(primary) ||
			r.guard != u.cluster.MinReplicas || (r.priority == config.Eligible) != (u == primary || u.cluster.HasGuard()) || r.isPaused() || r.maxLag != maxLag || r.isLocked() ||
			s.primary != primary || s.stage != idle || s.isInTilt() || s.count(func(*peer) bool { return true }) != len(w.planned)
	})
}

// needsOperator reports whether failover-quorum waits because a record or writes are lost, and no unit has the evidence.
func (w *world) needsOperator() bool {
	primary := w.agreedPrimary()
	if w.since(w.faultsUntil) < 20*second || primary == nil || primary.redis == nil {
		return false
	}
	found := primary.agent.status
	return found != nil && found.IsWaiting && found.Successor == "" && primary.agent.memory.Reasons&control.NoQuorum != 0 &&
		(w.hasOlderVolume || slices.ContainsFunc(w.existing(), func(host string) bool { return w.at(host).volume.record.IsBlank() }))
}

func (w *world) isSettled() bool { return w.since(w.unsettledAt) > 1500*ms }

// settle checks that the application recovers within a limit from the end of the faults, and how many writes it has lost.
func (w *world) settle(limit, maxLoss time.Duration) {
	w.unsettledAt, limit = w.now, limit+6*w.copyTime
	mayWait := maxLoss == anyLoss || w.hasLostVolume && w.hasSeen(handoverAsks)
	w.runUntil(max(0, w.faultsUntil-w.now)+limit, func() bool { return w.isSettled() || mayWait && w.needsOperator() })
	switch r := w.lastWriter.redis; {
	case w.isSettled():
		w.checkLosses(r.data, maxLoss)
		w.splitFor = 0
		r.checkConfirmedWrites()
		for _, u := range w.plannedUnits() {
			if reasons := u.agent.memory.Reasons; reasons != 0 {
				w.fail("a healthy unit reports a fence: %s, %s", u, reasons)
			}
		}
	case mayWait && w.needsOperator():
		w.lastWriter.note("an operator is needed")
	default:
		w.fail("the application does not recover: within %s", limit)
	}
}

// checkCopies runs before a unit deletes its AOF to make room. Only one that has missed writes, or the replica of two units, may
// do so without a majority.
func (u *unit) checkCopies() {
	copies, needed := count(u.plannedUnits(), func(each *unit) bool { return each != u && each.volume.aof != nil }), 1
	if u.volume.aof == u.redis.data {
		needed = min(len(u.planned)/2+1, max(1, len(u.planned)-1))
	}
	if copies < needed && !u.hasLostVolume {
		u.fail("an AOF is deleted, and too few volumes have one: %s, with %d others", u, copies)
	}
}
