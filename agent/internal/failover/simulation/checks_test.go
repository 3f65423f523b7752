package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
)

// write is an acknowledged write. With its predecessors, it is also the dataset that resulted from it; nil is no data.
type write struct {
	previous *write
	number   int // of writes in the dataset
	at       instant
}

func (data *write) includes(other *write) bool {
	for data != nil && data.number > other.number {
		data = data.previous
	}
	return data == other
}

// ledger is what the clients and the checks have seen.
type ledger struct {
	acknowledged int    // writes, apart from those whose loss has been accounted for
	confirmed    *write // the latest write that a majority has confirmed, with failover-quorum
	lastWriter   *unit
	splitFor     time.Duration // how long two primaries have been acknowledging writes
	unsettledAt  instant

	hiddenFor, hiddenWrites time.Duration // how long there has been a hiddenPrimary, and how long it has accepted writes
	hasRivalFailover        bool          // the other Sentinels have failed over meanwhile

	wasAppointed  bool // the charm or an election has made a unit eligible
	hasLostVolume bool
	violation     string
}

func (w *world) fail(format string, values ...any) {
	w.violation = cmp.Or(w.violation, fmt.Sprintf(format, values...))
}

// runClients writes to every primary that any Sentinel has named, on either side of a partition.
func (w *world) runClients() {
	writers, hidden := 0, w.hiddenPrimary()
	if hidden != nil {
		w.hiddenFor += step
	}
	for _, u := range w.units {
		r := u.redis
		if !r.isPrimary() {
			continue
		}
		r.hasClients = r.hasClients || slices.ContainsFunc(w.units, func(by *unit) bool { return by.sentinel.isRunning() && by.sentinel.named == u })
		r.checkReasons()
		if r.isOpen() && r.isRunning() {
			r.confirm()
		}
		if r.data == nil && (r.acceptsWrites() || r.goodReplicas() > 0) {
			w.fail("an empty unit serves as the primary: %s", u)
		} else if r.hasClients && r.acceptsWrites() {
			r.data = &write{r.data, r.data.number + 1, w.now}
			r.stream.Offset++
			r.persist()
			w.acknowledged, w.lastWriter, writers = w.acknowledged+1, u, writers+1
			if u == hidden {
				w.hiddenWrites += step
			}
		}
	}
	if w.splitFor += step; writers < 2 {
		w.splitFor = 0
	} else if w.splitFor > (maxLag+1)*second {
		w.fail("two primaries acknowledge writes: for %s", w.splitFor)
	}
	if !w.isHealthy() {
		w.unsettledAt = w.now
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

// confirm is WAIT for the latest write.
func (r *redis) confirm() {
	copies := 1
	for _, l := range r.links {
		if l != nil && l.isOnline && l.acked == r.data {
			copies++
		}
	}
	if 2*copies > len(r.record.Joined.Members) && !r.confirmed.includes(r.data) {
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
func (r *redis) checkPromotion(chosenBy *redis) {
	r.hasRivalFailover = r.hasRivalFailover || r.hiddenPrimary() != nil
	if r == chosenBy && !r.isPrimary() && !r.wasAppointed && !r.hasSynced {
		r.fail("Sentinel promotes a unit before its full sync: %s", r.unit)
	}
}

// checkReasons requires that the agent soon names a reason when its primary refuses writes.
func (r *redis) checkReasons() {
	if r.acceptsWrites() || r.agent.memory.Reasons != 0 || !r.isRunning() || r.isLoading() {
		r.unexplainedFor = 0
	} else if r.unexplainedFor += step; r.unexplainedFor > 4*second {
		r.fail("a primary refuses writes without a reason: %s", r.unit)
	}
}

// checkDecision compares the agent's actions with the true state of its Redis; see docs/contribute/design/fencing.md.
func (u *unit) checkDecision(s *control.Snapshot, actions []control.Action) {
	for _, a := range actions {
		switch r := u.redis; {
		case a.Kind == control.SetPriority && a.Value == config.Eligible && !r.isPrimary() && !(r.isStreaming() && r.isPersisted()):
			u.fail("a replica becomes eligible without the stream, or the data on its volume: %s", u)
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
	if w.now <= w.faultsUntil || len(w.leaving) > 0 || !primary.redis.acceptsWrites() {
		return false
	}
	return !slices.ContainsFunc(w.units, func(u *unit) bool {
		r, s := u.redis, u.sentinel
		if u.id >= len(w.planned) {
			return u.isUp
		}
		return r == nil || s == nil || u.agent.process.IsStopping || u != primary && !r.follows(primary) ||
			r.guard != u.cluster.MinReplicas || r.priority != config.Eligible || r.isPaused || len(r.locks) > 0 ||
			s.primary != primary || s.stage != idle || s.isInTilt() || s.count(func(*peer) bool { return true }) != len(w.planned)
	})
}

// needsOperator reports whether failover-quorum waits because a record is lost, and no unit has the evidence.
func (w *world) needsOperator() bool {
	primary := w.agreedPrimary()
	if w.since(w.faultsUntil) < 20*second || primary == nil || primary.redis == nil || !primary.redis.isWaiting {
		return false
	}
	var votes quorum.Votes
	for _, host := range w.existing() {
		votes = append(votes, w.at(host).vote())
	}
	_, hasSuccessor := votes.Successor(w.existing())
	return !hasSuccessor && primary.agent.memory.Reasons&control.NoQuorum != 0 &&
		slices.ContainsFunc(votes, func(v quorum.Vote) bool { return v.Record.IsBlank() })
}

func (w *world) isSettled() bool { return w.since(w.unsettledAt) > 1500*ms }

// settle checks that the application recovers within a limit from the end of the faults, and how many writes it has lost.
func (w *world) settle(limit, maxLoss time.Duration) {
	w.unsettledAt = w.now
	w.runUntil(max(0, w.faultsUntil-w.now)+limit, func() bool { return w.isSettled() || maxLoss == anyLoss && w.needsOperator() })
	switch r := w.lastWriter.redis; {
	case w.isSettled():
		if w.hiddenFor >= 4*helloPeriod || w.hasRivalFailover {
			maxLoss = max(maxLoss, w.hiddenWrites) // The other Sentinels undo the promotion: [correction], [pause].
		}
		if lost := time.Duration(w.acknowledged-r.data.number) * step; lost > maxLoss {
			w.fail("acknowledged writes are lost: %s of them, and %s are allowed", lost, maxLoss)
		}
		w.acknowledged, w.hiddenFor, w.hiddenWrites, w.hasRivalFailover = r.data.number, 0, 0, false
		r.checkConfirmedWrites()
		for _, u := range w.plannedUnits() {
			if reasons := u.agent.memory.Reasons; reasons != 0 {
				w.fail("a healthy unit reports a fence: %s, %s", u, reasons)
			}
		}
	case maxLoss == anyLoss && w.needsOperator():
		w.lastWriter.note("an operator is needed")
	default:
		w.fail("the application does not recover: within %s", limit)
	}
}
