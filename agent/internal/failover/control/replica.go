package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const (
	// A replica stays eligible for this long without a link to a healthy primary, so that a reconnect changes nothing.
	reconnectGrace = 2 * time.Second
	// A healthy replica queries its primary once in this many check intervals.
	primaryCheckIntervals = 5
	// A replica that lacks more of the stream is not eligible. Redis would drop it by default, but the agent allows a larger buffer.
	maxLagBytes = 256 << 20
)

type replicaMemory struct {
	behind    stopwatch // the replica has no link, although the primary is healthy
	noPrimary stopwatch // the empty replica has no primary to sync from
	checkedAt time.Time // when it last polled the primary
	// catchUpTo is where the primary's stream ended when the replica was otherwise ready to become eligible.
	catchUpTo topology.Position
	// wasPrimary holds until its first link. Sentinel may have demoted it, which leaves it eligible without the writes since.
	wasPrimary bool
	// wasEligibleInSync means that it has had a link since it became eligible.
	wasEligibleInSync bool
}

// superviseReplica decides whether Sentinel may promote the local replica, and reports whether the replica is ready. A missing
// reply never makes it eligible: a wrong priority 0 delays a failover, but a wrong 1 can lose data.
func (t *tick) superviseReplica() (isReady bool) {
	c, r := t.Cluster, &t.Redis
	if !c.IsUnit(r.PrimaryHost) {
		t.leaveExternalPrimary()
		return false
	} else if t.takeRoleBack() || t.stopIfVolumeFails() {
		return false
	}
	t.Memory.standby.joinedEpoch = 0
	t.repointReplica()
	t.pollPrimary()
	hasUsualGuard := t.resetGuard()
	hasWithdrawn := t.withdraw()
	switch {
	case hasWithdrawn || r.Link != topology.LinkUp || !t.isPersisted():
		return false
	case !c.IsPlanned() || r.Priority == config.Eligible:
		return true
	case !hasUsualGuard || t.primary() == nil:
	case t.reasonToStayIneligible() != "":
		t.wait("watch: this replica is in sync, but not eligible: " + t.reasonToStayIneligible())
	case !c.HasGuard() && !t.mayBeEligibleUnguarded(t.primary()):
		t.wait("watch: this replica is in sync; without a write guard, it takes over only in a handover")
		return true
	default:
		t.Memory.waitsFor = ""
		t.do(Action{Kind: SetPriority, Value: config.Eligible}.info("watch: this replica is in sync, and eligible", "primary", r.PrimaryHost))
	}
	return false
}

// reasonToStayIneligible returns why a replica that has all data on its volume must not be promoted yet, or "".
func (t *tick) reasonToStayIneligible() string {
	primary := t.primary()
	mayBeHeld := primary.IsFenced() && !primary.LacksVolume && !primary.HasDiskError && !t.Memory.StandbyEpoch.IsReadOnly()
	switch online := primary.OnlineUnits(t.Cluster); {
	case t.Process.IsStopping:
		return "its pod is stopping"
	case t.lacksVolume() || t.Redis.HasDiskError:
		return "its volume is full or failing"
	case t.Redis.WouldEvictForOldData():
		return "it is still freeing its old data"
	case t.missesPings() || !primary.IsPrimary() || !slices.Contains(online, t.Cluster.Host):
		return "the primary does not confirm the link"
	case primary.IsLocked:
		return "the handover lock is held"
	case mayBeHeld && t.Sentinel.Advertised != primary.Host:
		// Sentinels that do not know of that promotion could promote this replica with the same epoch.
		return "the local Sentinel does not name its fenced primary"
	case primary.Guard < min(len(online), t.Cluster.MinReplicas):
		// It could be promoted across a partition while the old primary still accepts writes.
		return "the write guard of the primary does not count it yet"
	case !t.hasCaughtUp(primary.Stream) || t.isFarBehind() || t.lacksUncountedWrites(primary):
		return "it is still catching up with the primary"
	}
	return ""
}

// hasCaughtUp reports whether the replica has the writes that queued up during its sync. It compares with a fixed position, because
// a replica under constant load never reaches the primary's current one.
func (t *tick) hasCaughtUp(primary topology.Stream) bool {
	end := &t.Memory.replica.catchUpTo
	if end.ReplID != primary.ReplID {
		*end = topology.Position{ReplID: primary.ReplID, Offset: primary.Offset}
	}
	return HasCaughtUp(&t.Redis.Info, end.Offset, t.Memory.StandbyEpoch)
}

// isFarBehind goes by a reply of the primary that another rule has asked for; pollPrimary does so regularly.
func (t *tick) isFarBehind() bool {
	if !t.isCurrent(t.Primary) {
		return false
	}
	own, primary := t.Redis.Stream, t.Primary.RedisAt(t.Redis.PrimaryHost).Stream
	return own.ReplID == primary.ReplID && primary.Offset-own.Offset > maxLagBytes
}

// HasCaughtUp reports whether a replica in sync gets the stream of its primary, and has reached an offset in it.
func HasCaughtUp(replica *topology.Info, offset int64, epoch config.StandbyEpoch) bool {
	return replica.Stream.Offset >= offset && !replica.AwaitsStream(epoch)
}

// withdraw makes the replica ineligible if there is a reason, and reports whether it does.
func (t *tick) withdraw() bool {
	reason := t.reasonToWithdraw()
	if reason != "" {
		t.do(Action{Kind: SetPriority, Value: config.NotEligible}.info("watch: this replica is no longer eligible: " + reason))
	}
	return reason != ""
}

// reasonToWithdraw returns why an eligible replica must no longer be promoted, or "".
func (t *tick) reasonToWithdraw() string {
	r, behind := &t.Redis, &t.Memory.replica.behind
	if r.Link == topology.LinkUp || !r.IsEligible() {
		*behind = stopwatch{}
	}
	switch {
	case !r.IsEligible():
		return ""
	case t.isUncounted():
		return "no write guard counts it"
	case r.Link == topology.LinkUp && !t.Cluster.IsPlanned():
		return "its unit is being removed"
	case r.Link == topology.LinkUp && (t.lacksVolume() || r.HasDiskError):
		// Without a link it may have been made eligible as the only unit that has the data.
		return "its volume is full or failing"
	case t.missesPings() && t.isLeftBehind():
		// Sentinel would promote it with stale data if the primary and the other replica failed.
		return "it gets no data, and another replica does"
	case r.Link == topology.LinkUp && t.isFarBehind():
		return "it is far behind the primary"
	case r.Link == topology.LinkUp:
		return ""
	}
	// It may need a full sync. Once it is ineligible, the primary can lower its guard and need not wait for that.
	if primary := t.primary(); primary != nil {
		isHealthy := primary.IsPrimary() && primary.SyncState() == topology.HasData && !primary.IsLocked
		if behind.measure(isHealthy, t.now) >= reconnectGrace || isHealthy && (!t.Memory.HasServed || t.Memory.replica.wasPrimary) {
			return "it is not in sync"
		}
	}
	return ""
}

func (t *tick) isLeftBehind() bool {
	peers := t.peers()
	return peers != nil && slices.ContainsFunc(peers.Redis, func(other topology.Redis) bool {
		// A replica that stays has the writes even if it is not eligible, as with a full volume.
		stays := !other.IsStopping && slices.Contains(t.Cluster.Peers, other.Host)
		return (stays || other.IsEligible()) && isLeftBehind(t.Redis.Info, other.Info)
	})
}

// isLeftBehind reports whether a replica has received nothing from its primary for several seconds, while another is in sync.
// Their replication IDs differ if the primary has restarted, or was promoted, meanwhile.
func isLeftBehind(own, other topology.Info) bool {
	isCurrent := other.IsInSyncWith(own.PrimaryHost) && other.SilentSeconds <= 1
	return own.IsStale() && isCurrent && (other.Stream.ReplID != own.Stream.ReplID || other.Offset > own.Offset)
}

// missesPings reports whether the primary's replication PINGs are overdue. The primary of a standby sends none of its own, and
// those that it forwards may be much less frequent.
func (t *tick) missesPings() bool { return t.Redis.IsStale() && !t.Memory.StandbyEpoch.IsReadOnly() }

// resetGuard gives the replica the min-replicas-to-write that it needs after a promotion, and reports whether it has that.
func (t *tick) resetGuard() (isSet bool) {
	r, usual := &t.Redis, t.Cluster.MinReplicas
	if t.Memory.StandbyEpoch.IsReadOnly() {
		usual = config.StartGuard
	} else if t.Cluster.FailoverQuorum != "" {
		usual = max(usual, 1) // In a scale-down too, it accepts no write before its election.
	}
	if r.Guard == usual {
		return true
	} else if r.IsFenced() && r.IsLocked && r.IsEligible() {
		return false // It is the target of a handover.
	}
	t.do(Action{Kind: SetGuard, Value: usual})
	return false
}

// pollPrimary queries the primary regularly, so that isFarBehind has a reply to go by.
func (t *tick) pollPrimary() {
	m := &t.Memory.replica
	isDue := t.Redis.Link == topology.LinkUp && t.since(m.checkedAt) >= primaryCheckIntervals*t.Cluster.Limits.CheckInterval
	if isDue && t.primary() != nil {
		m.checkedAt = t.now
	}
}

// awaitFirstSync decides for a Redis that started without loading its AOF. If it finds no primary, it restarts and loads the AOF,
// which may be the only copy of the data.
func (t *tick) awaitFirstSync() {
	r, m := &t.Redis, &t.Memory
	switch hasSynced := r.Link == topology.LinkUp || r.HasKeys; {
	case hasSynced && !r.ServesStaleData:
		t.do(Action{Kind: ServeStaleData})
		t.ensureAOF()
	case hasSynced:
		m.IsEmpty = false
		t.again(urgent)
	case r.IsPrimary():
		t.restart("this node has no data in memory, and was promoted")
	case r.Syncing:
		m.replica.noPrimary = stopwatch{}
	case t.peers() != nil && m.replica.noPrimary.measure(!t.Upstream.AcceptsReplicas, t.now) > t.Cluster.Limits.PrimaryWait:
		t.restart("this node has no data in memory, and finds no primary to sync from")
	default:
		t.superviseReplica()
	}
}
