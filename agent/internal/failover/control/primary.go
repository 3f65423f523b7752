package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const (
	// promotionGrace is how long a promotion may remain unknown to most Sentinels. They undo it themselves after 8 to 10 s.
	promotionGrace = 10 * time.Second
	// After Redis has been loading for loadSampleTime, the agent estimates the remaining time. If that exceeds slowLoadTime, a
	// failover is faster.
	loadSampleTime, slowLoadTime = 400 * time.Millisecond, 2 * time.Second
)

type primaryMemory struct {
	predecessor      string    // the host that Redis last replicated from
	replicatedAt     time.Time // when Redis was last seen as a replica
	doubtedAt        time.Time // when there was last a reason to fence; older PING replies to Sentinel prove nothing
	abandonedAt      time.Time // when the pause of an interrupted handover was last seen
	reached          stopwatch // a majority of the Sentinels gets replies from the fenced primary
	hasHadReplica    bool      // since Redis became the primary
	hasLostReplicas  bool
	wasNamed         bool // by the local Sentinel
	namedInEpoch     int
	unheardAt        time.Time // when a Sentinel that may have begun a failover was last found silent; zero once all have replied
	externalReplicas string    // as last reported
}

// supervisePrimary decides for a primary that has loaded its data, and reports whether it is ready.
func (t *tick) supervisePrimary() (isReady bool) {
	r, m := &t.Redis, &t.Memory
	t.dropUnwrittenBackup()
	t.fence()
	if r.ReplicatesSource {
		t.superviseSourceLink()
	}
	// A handover demotes the old primary itself, once it has redirected the clients.
	isInCharge := (!r.IsHandingOver || m.restore.isActive || t.Quorum.IsWaiting) && t.keepsRole()
	isReady = m.StandbyEpoch.IsReadOnly() || !r.IsFenced() && (t.isPersisted() || t.servesDeletes())
	if r.IsLocked {
		t.again(soon)
		return isReady
	}
	if isInCharge {
		t.handOverForRoom()
	}
	if isInCharge && r.IsFenceRequested && m.Reasons == VolumeFails && t.isPersisted() && t.isUndisputed() {
		t.fenceIfRequested() // A standby is one way to leave a full volume.
	}
	if isInCharge && isReady {
		t.undoHandoverSettings()
		t.reportExternalReplicas()
		t.joinSource()
		t.fenceIfRequested()
	}
	return isReady
}

// isPromotedEmpty reports whether a Sentinel has mistaken this Redis for its former process. Its replicas would erase their data.
func (t *tick) isPromotedEmpty() bool {
	return t.Redis.IsMaster() && !t.Redis.IsEligible() && !t.Redis.HasKeys && !t.Redis.IsFenced() && !t.Memory.HasServed
}

func (t *tick) undoHandoverSettings() {
	if t.Redis.Priority != config.Eligible {
		t.do(Action{Kind: SetPriority, Value: config.Eligible})
	}
	if t.Redis.PingSeconds != config.PingSeconds {
		t.do(Action{Kind: ResumePings})
	}
}

func (t *tick) releaseStaleLock() {
	for _, each := range t.Redis.StaleLockHolders {
		t.do(Action{Kind: CloseClient, Value: each.ID}.
			warn("handover: the holder of the lock is unresponsive; the lock is released", "holder", each.Address))
	}
}

// endAbandonedPause ends the CLIENT PAUSE of a handover whose agent has died. The fence stays, because the failover may still be
// running.
func (t *tick) endAbandonedPause() {
	// No Sentinel was asked to replace the target. A handover stops the PINGs of the old primary only.
	m := &t.Memory.primary
	if isTarget := t.since(m.replicatedAt) < promotionGrace && t.Redis.PingSeconds == config.PingSeconds; !isTarget {
		m.abandonedAt = t.now
	}
	if named := t.Sentinel.Advertised; t.hasPromotedTarget() {
		// If the target has failed too, Sentinel must see this priority before it chooses.
		t.do(Action{Kind: StepDown, Host: named}.warn("watch: another node is the primary; this Redis replicates from it", "primary", named))
	} else if t.Redis.IsReplica() || t.keepsRole() {
		t.do(Action{Kind: Resume}.info("watch: no handover is in progress; writes are unpaused"))
	}
}

// hasPromotedTarget reports whether the handover of this paused primary has only its demotion left to do.
func (t *tick) hasPromotedTarget() bool {
	return t.Redis.IsPrimary() && !t.Redis.IsEligible() && slices.Contains(t.otherUnits(), t.Sentinel.Advertised)
}

// isNamedPodSilent reports whether both servers in the pod of the named primary have stopped answering the local Sentinel. If the
// handover ran there, its lock outlasts down-after.
func (t *tick) isNamedPodSilent() bool {
	own, limitMS := t.Sentinel, t.Cluster.DownAfterMS/2
	return own.PongAgeMS >= limitMS && slices.ContainsFunc(own.Others, func(other topology.KnownNode) bool {
		return other.Host == own.Recorded && other.SilentMS >= limitMS
	})
}

// keepsRole demotes the local primary if Sentinel has promoted another unit. Sentinel itself would wait 8 s. It returns false
// in that case, and until the other pods have been asked.
//
// This is a fallback for AfterSwitch, which cannot demote a stalled or loading Redis.
func (t *tick) keepsRole() bool {
	if t.Sentinel.Advertised == t.Cluster.Host {
		return true
	}
	peers := t.peers()
	if peers == nil {
		return false
	}
	host, isReplaced := t.servingSuccessor(peers)
	if !isReplaced && !t.Redis.IsSuspended() {
		host, isReplaced = t.localSuccessor(peers)
	}
	if isReplaced {
		t.do(Action{Kind: StepDown, Host: host}.warn("watch: another node is the primary; this Redis replicates from it", "primary", host))
	}
	return !isReplaced
}

// hasSwitchedAway reports whether the local Sentinel has replaced this primary by another unit. One that has never named it may just
// be late.
func (t *tick) hasSwitchedAway(own topology.Sentinel) bool {
	c, m := t.Cluster, &t.Memory.primary
	return m.wasNamed && own.Epoch > m.namedInEpoch && own.Advertised != c.Host && c.IsUnit(own.Advertised)
}

// localSuccessor returns the unit to which the local Sentinel has switched, unless another Sentinel has switched back since.
func (t *tick) localSuccessor(peers *topology.Survey) (host string, exists bool) {
	own := peers.SentinelAt(t.Cluster.Host)
	return own.Advertised, t.hasSwitchedAway(own) && mayBeSuperseded(t.Cluster.Host, peers.Sentinels)
}

// takeRoleBack makes a former primary the primary again, and reports whether it is doing so. Its successor has lost its volume
// before any other Sentinel knew of the handover, so the two replicate from each other. If the successor has data, the charm
// promotes that instead.
func (t *tick) takeRoleBack() bool {
	c, r := t.Cluster, &t.Redis
	// After two failovers with the same epoch, the local Sentinel alone may name the successor.
	mayBeNamed := t.Sentinel.Advertised == c.Host || t.Sentinel.ReportsDown() && t.Sentinel.PongAgeMS < t.Sentinel.DownAfterMS
	if r.Link == topology.LinkUp || !r.HasKeys || !mayBeNamed {
		return false
	}
	peers := t.peers()
	if peers == nil {
		return r.IsFenced()
	}
	other := peers.RedisAt(r.PrimaryHost)
	isEmpty := !other.HasKeys && !other.Loading && other.ServesStaleData // It has not just skipped loading its AOF.
	switch {
	case other.PrimaryHost != c.Host || !isEmpty || !IsUndisputed(c, peers.Sentinels):
		return false
	case !r.IsFenced():
		t.do(Action{Kind: SetGuard, Value: config.StartGuard})
	default:
		t.do(Action{Kind: Promote}.warn("watch: the successor has lost its data; this Redis is the primary again", "successor", other.Host))
	}
	return true
}

// AfterSwitch decides for a Redis whose own Sentinel has just replaced it by primary. It runs as Sentinel's script and not in the
// next tick, because every write that the old primary acknowledges before its demotion is lost.
func AfterSwitch(c *config.Cluster, r *topology.Redis, primary string) []Action {
	switch {
	case r.IsReplica():
		return []Action{{Kind: Resume}} // A handover may have been interrupted just after the demotion.
	case !r.IsPrimary(), r.IsSuspended() && r.IsLocked:
		return nil
	case c.IsUnit(primary):
		return []Action{{Kind: StepDown, Host: primary}}
	}
	// The agents will replace an external primary. This unit has the most data, so it stays eligible.
	return []Action{{Kind: Follow, Host: primary}}
}

// servingSuccessor returns the other unit that the Sentinels name as the primary, if it confirms that role.
func (t *tick) servingSuccessor(peers *topology.Survey) (host string, exists bool) {
	host, exists = successor(t.Cluster, peers.Sentinels)
	other, m := peers.RedisAt(host), &t.Memory.primary
	if !exists || !other.IsPrimary() {
		return "", false
	}
	// The Sentinel that has just promoted this Redis may be missing from the survey. Stepping down to the old primary would lose
	// the writes since the promotion.
	isFailoverPossible := t.lacksSentinel(peers) || other.Guard == config.FailoverGuard || other.IsHandingOver
	if host == m.predecessor && t.since(m.replicatedAt) < promotionGrace && isFailoverPossible {
		t.wait("watch: most Sentinels still name the former primary; waiting for the failover to end")
		return "", false
	}
	return host, true
}

// yieldIfSlow requests a failover while the local primary is loading a large dataset. The primary is fenced, so it takes no
// new write.
func (t *tick) yieldIfSlow() {
	c, r := t.Cluster, &t.Redis
	took, done := t.since(t.Process.Started), time.Duration(r.LoadedPercent)
	isSlow := took >= loadSampleTime && r.HasLoadedPercent && took*(100-done) > slowLoadTime*done
	if !isSlow || !r.IsMaster() || !r.IsFenced() {
		return
	}
	peers := t.peers()
	if peers == nil {
		return
	}
	isUnsettled := func(s topology.Sentinel) bool { return s.Advertised != c.Host || s.IsFailingOver() || s.ReportsDown() }
	if named, isNamed := topology.MajorityPrimary(c.Peers, peers.Sentinels); isNamed && named != c.Host {
		t.Memory.isSlow = true
		t.restart("another node is primary, and this one would take long to load")
	} else if slices.ContainsFunc(peers.Sentinels, isUnsettled) {
		return
	} else if executors := executorsToYield(c, peers.Sentinels); len(executors) > 0 && !t.outranksReplicas(peers) {
		t.requestFailover(executors, "guarded start: it takes long to load")
	} else {
		t.wait("guarded start: it takes long to load, and no replica can take over")
	}
}
