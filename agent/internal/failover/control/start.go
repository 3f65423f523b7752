package control

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// sentinelRetry is how long Sentinel waits before it repeats an aborted failover: twice its failover-timeout.
const sentinelRetry = 8 * time.Second

// copyWait is how long a single unit without persistence waits for joining or silent departing units, which may have the data.
const copyWait = time.Minute

// comparisonWait is how long a primary waits for a unit that is starting or stalled.
const comparisonWait = 10 * time.Second

// start chooses the role of a Redis that is not running. Normally it becomes the primary only if it has its data and a majority
// of the Sentinels names it. The Sentinels of departing units do not count towards the majority.
func (t *tick) start() {
	peers := t.peers()
	if peers == nil {
		return
	}
	c, sentinels, data := t.Cluster, peers.Sentinels, t.Volume.Data
	if t.Volume.HasEmptyAOF && slices.ContainsFunc(peers.Redis, func(other topology.Redis) bool { return other.HasKeys }) {
		data = topology.NoData // A replica has such a file before its first sync.
	}
	primary, isNamed := topology.MajorityPrimary(c.Peers, sentinels)
	latest := topology.LatestEpoch(sentinels)
	isCurrent := func(s topology.Sentinel) bool {
		return s.Advertised == primary && s.Epoch == latest && slices.Contains(c.Peers, s.Host)
	}
	isDown := slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		return s.Recorded == c.Host && s.ReportsDown() && !s.IsFailingOver()
	})
	t.Memory.reportedDown.measure(isDown, t.now)
	mayBePromoted := t.lacksSentinel(peers) && isYielding(peers.RedisAt(primary), c.Host)
	mayBeMistaken := (data == topology.NoData || peers.RedisAt(primary).IsFenced()) && mayChooseFormerProcess(c.Host, sentinels)
	compared := t.Volume.Comparison
	isStarting := func(host string) bool { return peers.RedisAt(host).Reply == topology.Refused }
	waitsForUnit := t.Memory.uncompared.measure(compared.IsIncomplete || slices.ContainsFunc(compared.Ahead, isStarting), t.now) < comparisonWait
	unsureFor := t.Memory.unsure.measure(mayBePromoted || mayBeMistaken, t.now)

	switch {
	case isNamed && !slices.ContainsFunc(sentinels, isCurrent):
		// That failover may have promoted this unit.
		t.waitToStart("a Sentinel knows of a later failover")
	case mayBePromoted && unsureFor < promotionGrace:
		// As a replica of the old primary, this unit would lose the writes since its promotion.
		t.waitToStart("the primary is being replaced, and a Sentinel that may have promoted this node does not answer")
	case mayBeMistaken && primary != c.Host && unsureFor < promotionGrace:
		// Promoted before its sync, an empty Redis would erase the data of all units.
		t.waitToStart("a Sentinel has not noticed the restart of this node, and could promote it")
	case isNamed && primary != c.Host:
		t.startAsReplica(primary, peers)
	case !isNamed && t.Volume.MayStartEmpty && t.Volume.Data == topology.NoData:
		t.startAsPrimary(StartPrimary, "the first in this application")
	case !isNamed:
		t.waitToStart("no majority of the Sentinels names a primary")
	case IsBeingReplaced(c.Host, sentinels):
		t.waitToStart("a failover from this node is under way")
	case len(compared.Ahead) > 0:
		t.waitToStart("the file of this node may lack writes of " + strings.Join(config.ShortNames(compared.Ahead), ", "))
		// A unit whose own file is damaged never starts.
		isOut := func(host string) bool { return isStarting(host) && !waitsForUnit }
		t.yieldToNewerCopy(slices.DeleteFunc(slices.Clone(compared.Ahead), isOut), peers, isDown)
	case compared.IsIncomplete && waitsForUnit:
		t.waitToStart("another unit has not told how far its data goes")
	case data == topology.AOF || data == topology.Snapshot:
		t.startWithData(peers, isDown)
	default:
		t.startWithoutData(data, peers, isDown)
	}
}

// AbandonedPromotion decides for a starting Sentinel whose saved state names this unit as the primary, with savedEpoch.
//
// If the pod was lost before Sentinel told the others of that promotion, the old primary resumes. The higher epoch would
// replace it, and lose all writes since. In that case AbandonedPromotion returns the primary for Sentinel to monitor instead.
func AbandonedPromotion(c *config.Cluster, savedEpoch int, peers *topology.Survey) (primary string, isAbandoned bool) {
	primary, _ = topology.MajorityPrimary(c.Peers, peers.Sentinels)
	other := peers.RedisAt(primary)
	mayResume := !other.IsFenced() || !other.IsHandingOver && !peers.RedisAt(c.Host).IsPrimary()
	return primary, primary != c.Host && other.IsPrimary() && mayResume && topology.LatestEpoch(peers.Sentinels) <= savedEpoch
}

// isYielding reports whether a primary is paused or fenced for a failover, or already replicates from host.
func isYielding(primary *topology.Redis, host string) bool {
	return primary.IsSuspended() || primary.Guard == config.FailoverGuard || primary.PrimaryHost == host
}

// startWithData decides for a unit that the Sentinels name as the primary, and that can load its data.
func (t *tick) startWithData(peers *topology.Survey, isDown bool) {
	c, m, sentinels := t.Cluster, &t.Memory, peers.Sentinels
	m.yield.writtenAt = t.Volume.WrittenAt
	isReplaceable := slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		return slices.ContainsFunc(s.Replicas, topology.KnownNode.MayBePromoted)
	})
	executors, reason := executorsToYield(c, sentinels), t.reasonToYield()
	yields := reason != "" && t.Volume.Data == topology.AOF && !t.Process.IsFailoverRefused
	failoverWait := c.Limits.FailoverWait
	if c.ContinuousBackup && yields && !m.requestedAt.IsZero() {
		failoverWait += sentinelRetry // The replica that Sentinel chose for that request may have died.
	}
	switch {
	case isDown && isReplaceable && t.since(m.reportedDown.since) <= failoverWait:
		// Sentinel is about to fail over, and would demote this unit.
		t.waitToStart("the Sentinels have noticed the absence of this node")
	case yields && isReplaceable && t.outranksReplicas(peers):
		t.startAsPrimary(StartFencedPrimary, "with writes that its replicas may lack")
	case yields && isReplaceable && m.requestedAt.IsZero() && !isDown && len(executors) > 0:
		// A loading Redis still replies to PING, so Sentinel might never fail over by itself.
		t.requestFailover(executors, "guarded start: the Sentinels name this node, "+reason)
	case yields && t.since(m.requestedAt) < FailoverRetry:
		t.waitToStart("a replica is about to replace this node")
	case t.Volume.Data == topology.AOF && len(t.otherUnits()) == 0 && !t.lacksVolume():
		t.startAsPrimary(StartPrimary, "named by a majority, with its data")
	default:
		// Sentinel may have seen Redis down, and may still fail over. With only a snapshot, new writes would not be persisted yet.
		t.startAsPrimary(StartFencedPrimary, "named by a majority, with its data")
	}
}

// reasonToYield returns why a failover is better than restarting as the primary, or "".
func (t *tick) reasonToYield() string {
	switch {
	case t.lacksVolume():
		return "whose volume is full or failing"
	case t.Process.HasCrashed:
		return "whose Redis exited before it was ready"
	case t.Volume.IsLarge || t.Memory.isSlow:
		return "which has a large dataset to load and sync"
	case t.Cluster.ContinuousBackup:
		// A primary that restarts from its AOF loses the replication ID and offset.
		return "whose restart would leave a gap in continuous backup"
	}
	return ""
}

// yieldToNewerCopy decides for a unit that the Sentinels name as the primary, although others have writes that its file may lack.
func (t *tick) yieldToNewerCopy(ahead []string, peers *topology.Survey, isDown bool) {
	if best := t.bestToOffer(ahead, peers, func(*topology.Redis) bool { return true }); best != "" {
		t.offer(best, peers, "guarded start: a replica with newer data is made eligible")
	}
	isEligible := func(host string) bool { return peers.RedisAt(host).IsEligible() }
	if !isDown && slices.ContainsFunc(ahead, isEligible) {
		t.requestFailover(executorsToYield(t.Cluster, peers.Sentinels), "guarded start: the Sentinels name this node, whose data is older")
	}
}

// startWithoutData decides for a unit that the Sentinels name as the primary, but that would erase the data of its replicas.
func (t *tick) startWithoutData(data topology.Data, peers *topology.Survey, isDown bool) {
	c, sentinels := t.Cluster, peers.Sentinels
	if !c.HasGuard() && !t.Volume.MayStartEmpty {
		t.offerReplica(data, peers)
	}
	isAlone := c.IsSingleUnit() && len(sentinels) == 1
	aloneFor := t.Memory.alone.measure(isAlone, t.now)
	// Sentinel finds a new unit before the hook that lists it has run.
	isJoining := func(r topology.KnownNode) bool { return r.Host != c.Host && c.IsUnit(r.Host) }
	mayHaveCopy := len(c.Leaving) > 0 || isAlone && slices.ContainsFunc(sentinels[0].Replicas, isJoining)
	switch executors := executorsToYield(c, sentinels); {
	case data == topology.NoData && t.Volume.MayStartEmpty:
		t.startAsPrimary(StartPrimary, "the first in this application")
	case data == topology.NoData && !c.Persists() && isAlone && (!mayHaveCopy || aloneFor >= copyWait):
		t.startAsPrimary(StartPrimary, "alone, and without persistence")
	case len(executors) > 0 && !isDown && t.since(t.Memory.requestedAt) >= FailoverRetry:
		t.requestFailover(executors, fmt.Sprintf("guarded start: the Sentinels name this node, which has no data that it can load (%s)", data))
	case data == topology.NoData:
		t.waitToStart("this node is empty and must not be primary")
	case data == topology.Damaged:
		t.waitToStart("the append-only file of this node is damaged")
	default:
		t.emit(Action{Kind: ReportUnreadable})
	}
}

// startAsReplica starts Redis as an ineligible replica of host.
func (t *tick) startAsReplica(host string, peers *topology.Survey) {
	data, upstream := t.Volume.Data, t.Upstream
	isUnloadable := data == topology.Damaged || data == topology.Incompatible
	primary := peers.RedisAt(host)
	canSync := upstream.AcceptsReplicas && primary.SyncState() == topology.HasData
	// Redis cannot skip a snapshot unless that is deleted, and it would be the only copy on this volume.
	isLarge := t.Volume.IsLarge || t.hasLargeDataset(primary) && data != topology.Snapshot
	syncFreesSpace := canSync && t.rewriteFreesSpace(t.Volume.AOFBytes, mostDataBytes(primary))
	needsSocket := canSync && (t.needsReplacement(mostDataBytes(primary)) || t.cacheLacksFile(primary))
	switch {
	case data == topology.Incompatible && (upstream.IsUnreadable || !upstream.AcceptsReplicas):
		t.emit(Action{Kind: ReportUnreadable})
	case upstream.IsUnreadable:
		// Redis would drop its data and repeat the full sync forever.
		t.emit(Action{Kind: ReportUnreadable, Host: host})
	case isUnloadable && !upstream.AcceptsReplicas:
		t.waitToStart("Redis cannot load the data of this node, and the primary does not answer as a primary")
	case isUnloadable:
		t.do(Action{Kind: Quarantine, Host: host})
	case upstream.AcceptsReplicas && (t.isVolumeExhausted() && !syncFreesSpace && !needsSocket || t.awaitsVolumeRetry()):
		t.waitToStart("a full sync would fail, because the volume is full or failing")
	case needsSocket || canSync && (isLarge || t.Memory.isSlow || t.Process.HasCrashed):
		// An AOF stores no replication offset, so a full sync is needed anyway. The AOF stays until the new data is persisted.
		t.launch(Action{Kind: StartEmptyReplica, Host: host}.
			info("guarded start: replica, by full sync without loading local data", "primary", host))
	default:
		t.launch(Action{Kind: StartReplica, Host: host}.info("guarded start: replica", "primary", host))
	}
}

func (t *tick) startAsPrimary(kind Kind, reason string) {
	t.launch(Action{Kind: kind}.info("guarded start: primary, " + reason))
}

// launch emits an action that starts Redis, and resets the memory for the new process.
func (t *tick) launch(a Action) {
	m := t.Memory
	t.Memory = Memory{StandbyEpoch: m.StandbyEpoch, IsEmpty: a.Kind == StartEmptyReplica, volume: m.volume, yield: m.yield}
	a.Value = int(t.Memory.StandbyEpoch)
	t.emit(a)
}

func (t *tick) waitToStart(reason string) { t.wait("guarded start: waiting: " + reason) }
