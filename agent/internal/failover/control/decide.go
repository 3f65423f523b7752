// Package control decides when this unit refuses writes, gives up the primary role, and may be promoted. It does no I/O. Package
// supervisor takes a Snapshot for each tick, calls Decide, and applies the actions.
//
//	start.go     the role in which Redis starts
//	fence.go     when a primary refuses writes, and reasons.go for the names
//	guard.go     how many replicas a primary needs otherwise
//	primary.go   when a primary gives up its role
//	stall.go     how long a busy primary keeps it
//	replica.go   when a replica may be promoted
//	request.go   how a failover is requested
//	sync.go      how a full sync is made faster
//	volume.go    what a full or failing volume changes in these
//	rewrite.go   when the AOF is rewritten, and when growth stops
//	history.go   how a volume that its AOF has filled recovers
//	deletes.go   how a single unit serves deletes on a full volume
//
// election.go, standby.go, restore.go, external.go, yield.go, pair.go and maxmemory.go add the rules of one feature each.
//
// Planned changes are sequences outside this package: a switchover (package handover), a stopping pod (package shutdown),
// and a primary that yields after a lost election (quorum/wait.go). They hold the handover lock. Meanwhile these rules make no
// replica eligible, and lower a fence only if the holder is a restore or a stopping replica.
package control

import (
	"cmp"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// Pauses between ticks, besides Limits.CheckInterval.
const (
	urgent  = 50 * time.Millisecond  // clients are waiting
	soon    = 100 * time.Millisecond // to see the effect of an action
	waiting = 200 * time.Millisecond // Redis is not ready
)

// tick holds the input and the result of one decision.
type tick struct {
	*Snapshot
	Decision
	now time.Time
}

// Decide returns the actions for a snapshot, and the memory for the next call. It does not change its arguments.
func Decide(s *Snapshot, m Memory, now time.Time) Decision {
	t := tick{s, Decision{Memory: m, Pause: cmp.Or(s.Cluster.Limits.CheckInterval, waiting)}, now}
	t.Memory.StandbyEpoch = max(m.StandbyEpoch, s.Cluster.StandbyEpoch, s.Volume.StandbyEpoch)
	t.watchVolume()
	switch {
	case s.Process.Started.IsZero():
		t.start()
		t.again(waiting)
	case s.Redis.Reply != topology.Replied:
		t.endStall()
		t.Memory.restore.progressAt = time.Time{}
		t.again(waiting)
	case t.supervise():
		t.reportReady()
	default:
		t.again(waiting)
	}
	return t.Decision
}

// supervise decides for a Redis that replies, and reports whether it is ready.
func (t *tick) supervise() (isReady bool) {
	r := &t.Redis
	t.remember()
	t.rememberPosition()
	t.elect()
	t.adjustCompression()
	t.endSocketLoad()
	t.watchMaxMemory()
	t.releaseStaleLock()
	switch {
	case r.IsRestoring(t.Cluster):
		t.receiveBackup()
	case r.IsSuspended() && (!r.IsLocked || t.hasPromotedTarget() && t.isNamedPodSilent()):
		t.endAbandonedPause()
	case !t.syncEpoch():
	case r.Loading:
		if r.IsPrimary() {
			t.Memory.Reasons = Loading
		} else if t.Cluster.IsUnit(r.PrimaryHost) {
			t.withdraw() // It gets no writes while it loads a full sync.
		}
		t.yieldIfSlow()
	case t.Memory.IsEmpty:
		t.awaitFirstSync()
	case t.isPromotedEmpty():
		t.restart("this node has no data, and was promoted before its first sync")
	case r.IsPrimary():
		t.ensureAOF()
		return t.supervisePrimary()
	default:
		t.ensureAOF()
		return t.superviseReplica()
	}
	return false
}

// remember notes the facts about the local Redis that later snapshots no longer show.
func (t *tick) remember() {
	r, m := &t.Redis, &t.Memory
	if local := (localState{r.Role, r.PrimaryHost, r.Guard, r.Priority, r.IsLocked}); local != m.local {
		m.local, m.ChangedAt = local, t.now
	}
	m.stall = stallMemory{repliedAt: t.now, hasOutlasted: t.hasOutlastedLimit()}
	m.aof.Observe(&r.Info)
	m.HasLoaded = m.HasLoaded || !r.Loading
	if r.IsReplica() {
		m.Reasons = 0
		m.primary = primaryMemory{predecessor: r.PrimaryHost, replicatedAt: t.now}
		m.replica.wasPrimary = m.replica.wasPrimary && r.Link != topology.LinkUp
		m.replica.wasEligibleInSync = r.IsEligible() && (m.replica.wasEligibleInSync || r.Link == topology.LinkUp)
	} else {
		m.replica = replicaMemory{wasPrimary: true}
		if t.Sentinel.Advertised == t.Cluster.Host {
			m.primary.wasNamed, m.primary.namedInEpoch = true, max(m.primary.namedInEpoch, t.Sentinel.Epoch) // A renewal resets it.
		}
	}
	if r.Link != topology.LinkUp || r.IsEligible() {
		m.replica.catchUpTo = topology.Position{}
	}
	if r.SyncState() == topology.HasData {
		m.standby.hadKeys = r.HasKeys
	}
	if !r.IsRestoring(t.Cluster) {
		m.restore.progressAt = time.Time{}
	}
}

func (t *tick) reportReady() {
	if !t.Memory.HasServed {
		t.emit(Action{Kind: ReportReady})
	}
	t.Memory.HasServed, t.Memory.restore.isActive = true, false
	// A hook may have written the permit just after Redis started, and it must not apply to the next start.
	if t.Volume.MayStartEmpty {
		t.emit(Action{Kind: DiscardPermit})
	}
}

func (t *tick) ensureAOF() {
	if t.Cluster.Persists() && !t.Redis.AOFEnabled && !t.holdsAOF() {
		t.do(Action{Kind: EnableAOF})
	}
}

// isPersisted reports whether the AOF has all data, or persistence is off.
func (t *tick) isPersisted() bool { return !t.Cluster.Persists() || t.Memory.HasCompleteAOF() }

// HasCompleteAOF reports whether the AOF had the whole dataset at the last decision, even if it was being rewritten.
func (m Memory) HasCompleteAOF() bool { return m.aof.IsComplete }

// peers returns the state of the other pods. If the snapshot lacks it, peers asks for it and returns nil.
func (t *tick) peers() *topology.Survey {
	if t.isCurrent(t.Peers) {
		return t.Peers
	}
	t.NeedsPeers = true
	t.again(waiting)
	return nil
}

// primary is like peers, for the Redis that the local replica replicates from.
func (t *tick) primary() *topology.Redis {
	if t.isCurrent(t.Primary) {
		return t.Primary.RedisAt(t.Redis.PrimaryHost)
	}
	t.NeedsPrimary = true
	t.again(waiting)
	return nil
}

// isCurrent reports whether a survey is recent, and the local Redis was in its present state both before and after the survey.
// Otherwise a replica that was just promoted could step down because of replies from before the failover.
func (t *tick) isCurrent(s *topology.Survey) bool {
	return s != nil && !s.Began.Before(t.Memory.ChangedAt) && t.since(s.Ended) <= t.Cluster.Limits.ReplyTimeout
}

func (t *tick) since(moment time.Time) time.Duration { return t.now.Sub(moment) }

// again shortens the pause before the next tick.
func (t *tick) again(pause time.Duration) { t.Pause = min(t.Pause, pause) }

func (t *tick) emit(a Action) { t.Actions = append(t.Actions, a) }

// do emits an action whose effect the next tick should check.
func (t *tick) do(a Action) {
	t.emit(a)
	t.again(soon)
}

// wait logs a message unless it is the same as the last one.
func (t *tick) wait(message string) {
	if message != t.Memory.waitsFor {
		t.Memory.waitsFor = message
		t.emit(Action{Kind: Log}.info(message))
	}
}

// restart stops Redis, so that its role is decided again.
func (t *tick) restart(reason string) {
	t.Memory.HasLoaded = true
	t.do(Action{Kind: Stop}.warn("guarded start: " + reason + "; restarting"))
}

// otherUnits returns the hosts of all other units, including those that are being removed.
func (t *tick) otherUnits() []string {
	return config.Without(t.Cluster.PeersAndLeaving(), t.Cluster.Host)
}
