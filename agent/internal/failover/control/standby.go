package control

import (
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// Rules for a standby or read-only application. See docs/contribute/design/standby-protocol.md.

// rejoinDelay is how long a primary that has left the source stays a master. Its replicas can sync only then, and the source is
// checked again meanwhile.
const rejoinDelay = 2 * time.Second

type standbyMemory struct {
	leftAt        time.Time           // when the primary last left the source
	joinedEpoch   config.StandbyEpoch // the epoch in which the primary last joined the source
	reportedEpoch config.StandbyEpoch // the last epoch of which the charm was notified
	hadKeys       bool                // Redis had keys when it was last loaded or in sync
	linkDown      stopwatch           // the primary has no link to the source
}

// syncEpoch brings the latest standby epoch to the volume and to Redis, and reports whether Redis has it. Redis gets it even if it
// cannot be stored, because the application must be able to become read-only when its volume is full.
func (t *tick) syncEpoch() (isSet bool) {
	r := &t.Redis
	epoch := max(t.Memory.StandbyEpoch, r.StandbyEpoch)
	// A replica that was down at the last change has an old epoch, and must not be promoted with it.
	if r.IsReplica() && (epoch.IsReadOnly() || r.Priority != config.Eligible) {
		if primary := t.primary(); primary != nil {
			epoch = max(epoch, primary.StandbyEpoch)
		}
	}
	t.Memory.StandbyEpoch = epoch
	if epoch > t.Volume.StandbyEpoch {
		t.emit(Action{Kind: StoreEpoch, Value: int(epoch)}.info("term: a new term has started", "term", epoch, "holds_writes", epoch.IsReadOnly()))
	}
	if epoch > max(t.Cluster.StandbyEpoch, t.Memory.standby.reportedEpoch) {
		t.Memory.standby.reportedEpoch = epoch
		t.emit(Action{Kind: NotifyCharm})
	}
	switch {
	case epoch == r.StandbyEpoch:
		return true
	case epoch.IsReadOnly() && r.ReplicatesSource:
		t.leaveSource("a new term has started")
	case epoch.IsReadOnly() && r.FailedCommands > 0:
		t.do(Action{Kind: ResetStats})
	default:
		t.do(Action{Kind: SetEpoch, Value: int(epoch)})
	}
	return false
}

// spreadEpoch sends the standby epoch to the replicas that lack it, and reports whether all that answer have it.
func (t *tick) spreadEpoch(peers *topology.Survey) (isSpread bool) {
	isSpread = true
	for i := range peers.Redis {
		if other := &peers.Redis[i]; other.IsReplica() && other.StandbyEpoch < t.Memory.StandbyEpoch {
			t.do(Action{Kind: SendEpoch, Host: other.Host, Value: int(t.Memory.StandbyEpoch)})
			isSpread = false
		}
	}
	return isSpread
}

// joinSource makes the primary of a standby replicate from the source.
func (t *tick) joinSource() {
	r, m, epoch := &t.Redis, &t.Memory.standby, t.Memory.StandbyEpoch
	// A replicated command that has failed would probably fail again. A new epoch or a restart allows another attempt.
	mustWait := m.joinedEpoch == epoch && (r.FailedCommands > 0 || t.since(m.leftAt) < rejoinDelay)
	if r.ReplicatesSource || !t.Cluster.IsStandbyIn(epoch) || !t.Standby.IsAdmitted || mustWait || t.lacksVolume() {
		return
	}
	// Sentinel completes a failover only while the promoted node reports role:master.
	switch peers := t.peers(); {
	case peers == nil || t.checkSentinels(peers) != 0:
	case r.FailedCommands > 0:
		t.do(Action{Kind: ResetStats})
	default:
		m.joinedEpoch, m.linkDown = epoch, stopwatch{}
		t.do(Action{Kind: JoinSource}.info("source: this primary replicates from it", "term", epoch))
	}
}

// superviseSourceLink decides when the primary stops replicating from the source.
func (t *tick) superviseSourceLink() {
	c, r, m := t.Cluster, &t.Redis, &t.Memory
	isDown := r.SyncState() == topology.Disconnected
	switch downFor := m.standby.linkDown.measure(isDown, t.now); {
	case !m.StandbyEpoch.IsReadOnly():
		// A replica with the old epoch would join the source again if it were promoted.
		for _, host := range r.OnlineUnits(c) {
			t.emit(Action{Kind: SendEpoch, Host: host, Value: int(m.StandbyEpoch)})
		}
		m.primary.reached = stopwatch{}
		t.leaveSource("it is promoted")
	case !c.IsStandbyIn(m.StandbyEpoch):
		t.leaveSource("the application is read-only, and not a standby")
	case r.FailedCommands > 0:
		// The data differs from the source's. Leaving changes the replication ID, so the next connection needs a full sync.
		t.leaveSource("a replicated command has failed")
	case r.Link == topology.LinkUp && !r.AOFRewriting && t.lacksVolume():
		t.leaveSource("the volume is full") // A fence does not stop replicated writes.
	case isDown && t.Standby.HasDiverged:
		t.leaveSource("it may lack writes that this application has")
	case downFor > c.Limits.LinkDownTimeout:
		t.leaveSource("there is no link, and replicas get no data meanwhile")
	}
}

func (t *tick) leaveSource(reason string) {
	if t.Redis.Link != topology.LinkUp && !t.Redis.HasKeys && t.Memory.standby.hadKeys {
		// Redis has flushed its data for a full sync that did not finish. As a master, it would pass the empty dataset on to its
		// replicas. A restart recovers the data from the volume or a replica.
		t.restart("Redis has dropped its data, and has not loaded that of the source")
		return
	}
	t.Memory.standby.leftAt = t.now
	t.do(Action{Kind: LeaveSource}.info("source: this primary no longer replicates from it: " + reason))
}

// fenceIfRequested makes this application read-only if its standby, which is being promoted, has asked for that. The request is
// confirmed once every promotable replica is read-only too. Otherwise a failover could make the application writable again.
func (t *tick) fenceIfRequested() {
	m := &t.Memory
	if !t.Redis.IsFenceRequested {
		return
	} else if !m.StandbyEpoch.IsReadOnly() {
		m.StandbyEpoch++
		t.emit(Action{Kind: Log}.warn("term: a standby is being promoted; this application is fenced"))
		t.syncEpoch()
		return
	}
	peers := t.peers()
	if peers == nil || t.Volume.StandbyEpoch != m.StandbyEpoch || !t.spreadEpoch(peers) {
		return
	}
	var unconfirmed []string
	for _, host := range t.otherUnits() {
		if EligibilityOf(host, peers, peers.SentinelAt(t.Cluster.Host)) == MaybePromotable {
			unconfirmed = append(unconfirmed, config.ShortName(host))
		}
	}
	if len(unconfirmed) > 0 {
		t.wait("term: the fence is not confirmed to the standby: no answer as a replica from " + strings.Join(unconfirmed, ", "))
		return
	}
	t.emit(Action{Kind: ConfirmFence, Value: int(m.StandbyEpoch)})
}

// repointReplica points a replica that has missed a failover at the current primary. Sentinel does that only while the primary
// reports role:master, which the primary of a standby does not.
func (t *tick) repointReplica() {
	if !t.Memory.StandbyEpoch.IsReadOnly() || t.Sentinel.Advertised == t.Redis.PrimaryHost {
		return
	}
	peers := t.peers()
	if peers == nil {
		return
	}
	if host, exists := successor(t.Cluster, peers.Sentinels); exists && host != t.Redis.PrimaryHost && peers.RedisAt(host).IsPrimary() {
		t.do(Action{Kind: Follow, Host: host}.
			info("watch: this replica has missed a failover, and replicates from the primary again", "primary", host))
	}
}
