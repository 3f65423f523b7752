package simulation

import (
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/topology"
)

const maxLag = 2 // min-replicas-max-lag

// redis is one Redis process.
type redis struct {
	*unit
	data    *write
	stream  topology.Stream
	primary *unit // nil on a primary

	runID                                string
	guard, maxLag, priority, pingSeconds int
	greetedAt                            instant // by a Sentinel's hello
	hasClients, hasAOF, servesStaleData  bool
	writtenAtMS                          int    // config.WrittenAtSetting
	lacksVolume, isShortOfRoom           bool   // config.LacksVolumeSetting and ShortOfRoomSetting
	isRoutineRewrite                     bool   // config.RoutineRewriteSetting
	appended                             *write // the latest data in any file, including the temporary one of a rewrite
	appendedAt                           instant
	baseAt                               instant // the end of the last rewrite that has replaced the files
	baseBytes                            int
	subscriptions                        []*subscription

	startedAt, ranAt, loadedAt, rewrittenAt, pausedUntil, stalledUntil instant

	upstream         *link
	links            [maxUnits]*link
	retryAt, heardAt instant
	hasSynced        bool   // since it started, or it started as the primary
	login            string // masteruser
	users            []any  // those that failover-quorum has created

	history
}

// startRedis loads the AOF, which has neither a replication ID nor an offset [restart].
func (u *unit) startRedis(a control.Action, login string) {
	r := &redis{unit: u, runID: strconv.Itoa(u.newID()), startedAt: u.now, login: login}
	r.guard, r.maxLag, r.priority, r.pingSeconds = u.cluster.MinReplicas, maxLag, config.Eligible, config.PingSeconds
	r.stream.ReplID, r.hasSynced, r.replicatedAt = r.runID, a.Host == "", u.now
	if a.Kind != control.StartEmptyReplica {
		r.data, r.hasAOF, r.servesStaleData, r.loadedAt = u.volume.aof, !u.isVolatile, true, u.now+u.copyTime
	}
	if a.Kind == control.StartFencedPrimary {
		r.guard = config.StartGuard
	} else if a.Host != "" {
		r.primary, r.priority = u.at(a.Host), config.NotEligible
	}
	if u.volume.aof == nil {
		r.loadedAt = 0
	}
	r.appended, r.writtenAtMS = r.data, config.NotWritten
	if a.Host != "" && !u.isVolatile { // supervisor.candidacySettings
		r.writtenAtMS, r.lacksVolume = max(int(u.volume.lastWrite(u.volume.aof, 0)/ms), config.NotWritten), u.isLow()
	}
	if a.Host == "" {
		if u.mayStartEmpty = false; r.data == nil {
			r.startEmpty()
		}
	}
	u.redis = r
}

func (w *world) newID() int {
	w.lastID++
	return w.lastID
}

func (r *redis) isRunning() bool      { return r != nil && r.now >= max(r.frozenUntil, r.stalledUntil) }
func (r *redis) isPrimary() bool      { return r != nil && r.primary == nil }
func (r *redis) isLoading() bool      { return r.now < r.loadedAt }
func (r *redis) isPersisted() bool    { return r.isVolatile || r.hasAOF && r.now >= r.rewrittenAt }
func (r *redis) isLinked() bool       { return r != nil && r.upstream != nil && r.upstream.isOnline }
func (r *redis) isStreaming() bool    { return r.isLinked() && r.now >= r.upstream.streamsAt }
func (r *redis) hasData() bool        { return !r.isLoading() && (r.isPrimary() || r.isLinked()) }
func (r *redis) follows(u *unit) bool { return r.isLinked() && r.primary == u }
func (r *redis) isPaused() bool       { return r.now < r.pausedUntil }
func (r *redis) isOpen() bool         { return r != nil && len(r.users) > 0 }
func (r *redis) isLocked() bool       { return r.hasLockHolder(config.StoppingChannel) }
func (r *redis) isHandingOver() bool  { return r.hasLockHolder(config.WithdrawalName) }

func (r *redis) hasLockHolder(except string) bool {
	return count(r.subscriptions, func(s *subscription) bool {
		return s.channel == config.HandoverChannel && s.name != except && r.since(s.openedAt) <= r.cluster.Limits.LockTTL
	}) > 0
}

func (r *redis) run() {
	if r.wasAccepting && r.since(r.ranAt) > step && !r.isFull() {
		r.acknowledge(r.riskOfQueuedWrite()) // It comes before any other request, and before the guard is checked again [queue].
	}
	r.ranAt = r.now
	if r.now == r.loadedAt || r.now == r.rewrittenAt {
		r.log()
	}
	r.dropDeadLinks()
	if !r.isPrimary() && !r.isLoading() {
		r.replicate()
	}
	if r.isStreaming() && r.isPersisted() {
		r.fitAt = r.now
	}
	r.persist()
	r.expireKeys()
	if r.now%second == 0 && r.isPrimary() && r.stream.Offset > r.stream.BacklogFrom && !r.isPaused() && r.pingSeconds == config.PingSeconds {
		r.stream.Offset += helloBytes
	}
	r.watchSubscriptions()
}

// log stands for a log line, which starts the agent's next tick.
func (r *redis) log() { r.agent.tickAt = 0 }

// persist leaves the old AOF in place until the rewrite after a full sync has ended [rewrite].
func (r *redis) persist() {
	if !r.hasAOF || r.isFull() {
		return
	}
	if r.data != r.appended || r.now == r.rewrittenAt {
		r.appended, r.appendedAt = r.data, r.now
	}
	if v := &r.volume; r.isPersisted() {
		if r.rewrittenAt > r.baseAt {
			v.base, v.synced, r.baseAt, r.baseBytes = v.base+1, r.data, r.rewrittenAt, aofBytes(r.data)
		}
		v.aof, v.isBlank, v.writtenAt, v.isOutdated = r.data, r.data == nil, max(v.writtenAt, r.appendedAt), false
	}
}

// acceptsWrites implements [guard], [pause] and [misconf].
func (r *redis) acceptsWrites() bool {
	return r.isRunning() && r.isPrimary() && !r.isLoading() && !r.isPaused() && !r.isFull() && (r.maxLag == 0 || r.goodReplicas() >= r.guard)
}

func (r *redis) goodReplicas() (n int) {
	for _, l := range r.links {
		if l != nil && l.isOnline && r.now/second-l.ackedAt/second <= maxLag {
			n++
		}
	}
	return n
}

func (r *redis) info() topology.Info {
	i := topology.Info{
		Role: topology.RolePrimary, Stream: r.stream, Offset: int(r.stream.Offset), RunID: r.runID, Uptime: r.since(r.startedAt).Truncate(second),
		HasKeys: r.data != nil, Loading: r.isLoading(), AOFEnabled: r.hasAOF, AOFRewriting: r.hasAOF && !r.isPersisted(),
	}
	if r.hasAOF {
		i.AOFBytes, i.AOFBaseBytes = aofBytes(r.data), r.baseBytes
	}
	if i.HasKeys {
		i.DatasetMemory = datasetBytes
	}
	if r.guard > 0 && r.maxLag > 0 {
		i.GoodReplicas = r.goodReplicas()
	}
	if r.isFull() {
		i.LastAOFWrite = topology.WriteFailed
	}
	if i.Loading {
		i.HasLoadedPercent, i.LoadedPercent = true, int(100*r.since(r.startedAt)/(r.loadedAt-r.startedAt))
	}
	for id, l := range r.links {
		if l != nil {
			i.Replicas = append(i.Replicas, topology.Replica{Host: hosts[id], Online: l.isOnline, LagSeconds: int(r.since(l.ackedAt) / second)})
		}
	}
	if !r.isPrimary() {
		i.Role, i.PrimaryHost, i.Priority, i.Link = topology.RoleReplica, r.primary.host, r.priority, topology.LinkDown
		i.Syncing, i.SilentSeconds, i.ReplicaOffset = r.upstream != nil && !r.isLinked(), int(r.silence()/second), i.Offset
		i.PrimaryPort, i.LinkNeverUp = redisPort, r.heardAt == 0
		if r.isLinked() {
			i.Link = topology.LinkUp
		}
	}
	return i
}

// state is the result of node.Redis.Observe.
func (r *redis) state() topology.Redis {
	s := topology.Redis{
		Host: r.host, Reply: topology.Replied, Info: r.info(), Guard: r.guard, MaxLag: r.maxLag, PingSeconds: r.pingSeconds,
		ServesStaleData: r.servesStaleData, Compresses: true, LogsNotices: true, HasDiskError: r.isFull(),
		IsStopping: count(r.subscriptions, func(s *subscription) bool { return s.channel == config.StoppingChannel }) > 0,
		IsLocked:   r.isLocked(), IsHandingOver: r.isHandingOver(),
	}
	s.Priority, s.LacksVolume, s.IsShortOfRoom = r.priority, r.lacksVolume, r.isShortOfRoom
	if r.writtenAtMS > config.NotWritten {
		s.WrittenAt = time.UnixMilli(int64(r.writtenAtMS))
	}
	for _, each := range r.subscriptions {
		s.HasSuspendedAOF = s.HasSuspendedAOF || !r.hasAOF && each.channel == "redis-k8s:suspend-aof"
		if each.channel == config.HandoverChannel && r.since(each.pingedAt) >= 4*second {
			s.StaleLockHolders = append(s.StaleLockHolders, topology.Client{ID: each.id})
		}
	}
	return s
}
