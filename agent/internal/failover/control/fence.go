package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// A fence is a min-replicas-to-write that cannot be met. Anyone may raise it: these rules, the start of Redis, a handover, a
// restore, or the Sentinel that runs a failover. Only these rules and the holder of the handover lock lower it.

const (
	// replicaWait is how long a fenced primary waits for its replicas before it considers accepting writes without them. Small
	// datasets sync within this time.
	replicaWait = time.Second
	// sdownGrace is how long a failover can still start after a primary has recovered. A Sentinel keeps counting the sdown
	// reports of other Sentinels for 5 s.
	sdownGrace = 6 * time.Second
)

// fence derives the primary's min-replicas-to-write from the reasons to refuse writes.
func (t *tick) fence() {
	r := &t.Redis
	reasons := t.reasonsToFence()
	switch {
	case reasons != 0 && !r.IsFenced():
		t.Actions = slices.Insert(t.Actions, 0, Action{Kind: SetGuard, Value: config.StartGuard})
		t.again(soon)
	case reasons != 0:
		t.again(soon)
	case r.IsFenced():
		if reasons = t.reasonToStayFenced(); reasons == 0 {
			_, most := t.guardRange(t.peers())
			if !t.Cluster.HasGuard() {
				most = t.lowestGuard(t.peers())
			}
			t.emit(Action{Kind: SetGuard, Value: most})
			reasons = t.Memory.Reasons // until a snapshot shows that the fence is gone
		}
		t.again(urgent)
	default:
		t.Memory.primary.reached = stopwatch{}
		t.adjustGuard()
		if r.IsSuspended() {
			reasons = HandingOver
		} else if r.GoodReplicas < r.Guard && t.Quorum.IsClosed {
			reasons = NoQuorum
		} else if r.GoodReplicas < r.Guard {
			reasons = TooFewReplicas
		}
	}
	if reasons&TooFewReplicas != 0 && len(r.ExternalReplicas(t.Cluster)) > 0 {
		reasons |= ExternalReplicas
	}
	if t.Redis.HasDiskError || t.lacksVolume() {
		reasons |= VolumeFails // It also applies to a standby, and to a single unit that answers MISCONF.
	}
	t.Memory.Reasons = reasons
}

// reasonsToFence returns the reasons that raise the fence. They wait for no other pod.
func (t *tick) reasonsToFence() (found Reasons) {
	if t.Memory.StandbyEpoch.IsReadOnly() || t.Redis.ReplicatesSource {
		return ReadOnly
	}
	if t.Quorum.IsWaiting {
		found |= NoQuorum
	}
	// Sentinel treats MISCONF as no reply. The volume may recover during the failover, and later writes would be lost.
	if t.lacksVolume() && !t.servesDeletes() || t.Redis.HasDiskError && !t.Cluster.IsSingleUnit() {
		found |= VolumeFails
	}
	if t.checkPartition() {
		found |= Partitioned
	}
	if t.checkExternalReplicas() {
		found |= ExternalReplicas
	}
	if t.checkStalledFailover() || t.Memory.stall.hasOutlasted || !t.Redis.IsFenced() && t.hasSwitchedAway(t.Sentinel) {
		found |= FailingOver
	}
	if found != 0 {
		t.Memory.primary.doubtedAt, t.Memory.primary.reached = t.now, stopwatch{}
		// From here on, a finished restore needs the Sentinels like any other fence.
		t.Memory.restore.isActive = t.Memory.restore.isActive && !t.isPersisted()
	}
	return found
}

// checkPartition reports whether the primary has been cut off from the other units for half of down-after-milliseconds. The
// partition may heal during a failover, and any write that the old primary then accepted would be lost.
//
// If the local Sentinel is down, min-replicas-to-write still stops writes, a few seconds later.
func (t *tick) checkPartition() bool {
	c, own, m := t.Cluster, t.Sentinel, &t.Memory.primary
	// Until a replica attaches, the other units may not know of a promotion, and the former primary may resume.
	m.hasHadReplica = m.hasHadReplica || len(t.Redis.OnlineUnits(c)) > 0
	if isKnown := m.hasHadReplica || t.since(m.replicatedAt) >= promotionGrace; t.Redis.Guard == 0 && isKnown {
		own.Replicas = withObservedPriorities(own.Replicas)
	}
	hasLost := t.hasLostReplicas(withoutBusyReplicas(own, c.DownAfterMS/4), c.DownAfterMS/2)
	isStalled := func(link topology.Replica) bool {
		seen, _ := own.Replica(link.Host)
		return link.Online && link.LagSeconds > t.Redis.MaxLag && seen.SilentMS >= c.DownAfterMS/2
	}
	if hasLost && (!m.hasLostReplicas || slices.ContainsFunc(t.Redis.Replicas, isStalled)) {
		// After a partition heals, an old connection stays stalled until TCP retransmits. A replica on a stalled connection
		// receives no writes, but still counts towards min-replicas-to-write. A link that is left shows a failed attempt.
		t.do(Action{Kind: CloseReplicaLinks}.warn("write guard: too many replicas are unresponsive; their links are closed"))
	}
	m.hasLostReplicas = hasLost
	// The first unanswered PING may be the start of a partition.
	if t.isPartitioned(own, 1) || t.hasLostReplicas(own, 1) && !hasLost {
		t.again(soon)
	}
	return t.isPartitioned(own, c.DownAfterMS/2)
}

// checkStalledFailover reports whether a Sentinel that was silent when the fence was lowered is back, and still fails over. It
// continues however late, but only after its TILT period.
func (t *tick) checkStalledFailover() bool {
	m := &t.Memory.primary
	if m.unheardAt.IsZero() || t.Redis.IsFenced() || t.since(m.unheardAt) < time.Second {
		return false
	}
	switch peers := t.peers(); {
	case peers == nil:
	case IsBeingReplaced(t.Cluster.Host, peers.Sentinels):
		return true
	case t.lacksSentinel(peers):
		m.unheardAt = t.now
	default:
		m.unheardAt = time.Time{}
	}
	return false
}

// reasonToStayFenced returns the first reason against lowering the fence, or 0.
func (t *tick) reasonToStayFenced() Reasons {
	isRestoring := t.Memory.restore.isActive
	switch {
	case isRestoring && !t.isPersisted():
		return Restoring
	case !t.isPersisted() && !t.servesDeletes():
		return IncompleteAOF
	case t.Redis.IsHandingOver && !isRestoring: // A restore holds the lock while it waits for writes to resume.
		return HandingOver
	}
	peers := t.peers()
	if peers == nil {
		if last := t.Memory.Reasons & (FailingOver | NoQuorum | TooFewReplicas); last != 0 {
			return last
		} else if t.Redis.Guard == config.FailoverGuard && t.Memory.Reasons&Unconfirmed == 0 {
			return FailingOver
		}
		return Unconfirmed
	}
	// After a restore with two units, the other may be down. Its Sentinel cannot run a failover alone.
	if reason := t.checkSentinels(peers); reason != 0 && !(isRestoring && len(t.Cluster.Peers) == 2) {
		return reason
	}
	switch {
	case t.Quorum.IsClosed:
		return NoQuorum
	case !t.prepareReplicas(peers):
		return TooFewReplicas
	}
	return 0
}

// checkSentinels returns 0 if the Sentinels accept the local Redis as the primary. A majority must have had a reply from it
// since it started or was last in doubt, and no failover may be running or imminent.
func (t *tick) checkSentinels(peers *topology.Survey) Reasons {
	m := &t.Memory.primary
	upFor := min(peers.Began.Sub(t.Process.Started), peers.Began.Sub(m.doubtedAt))
	standing := acceptanceOf(t.Cluster, peers.Sentinels, int(upFor.Milliseconds()))
	reachedFor := m.reached.measure(standing != unreached, t.now)
	if t.lacksSentinel(peers) {
		m.unheardAt = t.now
	}
	switch {
	case standing == contested:
		return FailingOver
	case standing == unreached:
		return Unconfirmed
	case standing == reportedDown && reachedFor < sdownGrace:
		return FailingOver
	case t.lacksSentinel(peers) && t.showsFailover(peers):
		return FailingOver
	case t.Redis.Guard == config.FailoverGuard && !t.Cluster.HasGuard() && t.lacksDepartingUnit(peers):
		return FailingOver // It may be the successor, and the remaining Sentinels are a majority without it.
	case slices.ContainsFunc(peers.Redis, t.isSuccessor):
		return FailingOver // Sentinel has forgotten that promotion, but may repeat it, and the successor can win an election.
	}
	return 0
}

// lacksSentinel reports whether a Sentinel has not replied. At first, only the Sentinel that runs a failover knows of it.
func (t *tick) lacksSentinel(peers *topology.Survey) bool {
	return len(peers.Sentinels) < len(t.Cluster.Peers)+len(t.Cluster.Leaving)
}

// showsFailover reports whether the Redis servers show a failover: a Sentinel has just fenced this one, a handover was
// interrupted, or another is promoted.
func (t *tick) showsFailover(peers *topology.Survey) bool {
	isPromoted := func(other topology.Redis) bool { return t.isSuccessor(other) || other.IsPrimary() && !other.IsFenced() }
	isJustFenced := t.Redis.Guard == config.FailoverGuard && t.since(t.Memory.ChangedAt) < sdownGrace
	return isJustFenced || t.since(t.Memory.primary.abandonedAt) < sdownGrace || slices.ContainsFunc(peers.Redis, isPromoted)
}

// isSuccessor reports whether another Redis is a promoted replica of the local one.
func (t *tick) isSuccessor(other topology.Redis) bool {
	return other.IsPrimary() && other.Stream.FormerReplID != "" && other.Stream.FormerReplID == t.Redis.Stream.ReplID
}

// prepareReplicas reports whether the replicas are ready for the primary to accept writes.
//
// MinReplicas of them must be online. Fewer are enough if Sentinel cannot promote the others, as after a restart of all pods, so
// that clients need not wait for long syncs.
func (t *tick) prepareReplicas(peers *topology.Survey) (areReady bool) {
	c, online := t.Cluster, t.Redis.OnlineUnits(t.Cluster)
	if _, needed := t.guardRange(peers); len(online) < needed {
		return false
	} else if len(online) < c.MinReplicas && t.since(t.Memory.primary.reached.since) < replicaWait {
		return false
	}
	areReady = t.spreadEpoch(peers)
	uncounted := c.Others(c.Host)
	if c.HasGuard() {
		uncounted = config.Without(uncounted, online...)
	}
	for _, host := range uncounted {
		// This replica may lack the new writes. After a restart of the primary it also has a higher replication offset than the
		// replicas that have synced, so Sentinel would prefer it.
		if other := peers.RedisAt(host); other.IsReplica() && other.IsEligible() {
			t.do(Action{Kind: WithdrawReplica, Host: host})
			areReady = false
		}
	}
	return areReady
}
