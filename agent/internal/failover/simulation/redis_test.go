package simulation

import (
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/topology"
)

const maxLag = 2 // min-replicas-max-lag

// redis is one Redis process.
type redis struct {
	*unit
	data    *write
	stream  topology.Stream
	primary *unit // nil on a primary

	guard, priority int
	isPaused        bool // node.Redis.Suspend: CLIENT PAUSE, and min-replicas-max-lag 0
	hasClients      bool
	hasAOF          bool
	servesStaleData bool
	locks           []*lock

	unexplainedFor time.Duration // how long it has refused writes without a named reason

	loadedAt, rewrittenAt, stalledUntil instant

	upstream          *link
	links             [maxUnits]*link
	retryAt, heardAt  instant
	hasSynced         bool // since it started, or it started as the primary
	login, validLogin int  // failover-quorum: the generations of masteruser, and of the user for replicas

	voter
}

// lock is a subscription to the handover channel.
type lock struct {
	id           int
	holder       *task
	pingedAt     instant
	isWithdrawal bool
}

// startRedis loads the AOF, which has neither a replication ID nor an offset [restart].
func (u *unit) startRedis(a control.Action) {
	r := &redis{unit: u, guard: u.cluster.MinReplicas, priority: config.Eligible}
	r.stream.ReplID = strconv.Itoa(u.newID())
	if a.Kind != control.StartEmptyReplica {
		r.data, r.hasAOF, r.servesStaleData, r.loadedAt = u.volume.aof, true, true, u.now+u.copyTime
	}
	if a.Kind == control.StartFencedPrimary {
		r.guard, r.hasSynced = config.StartGuard, true
	} else if a.Host != "" {
		r.primary, r.priority = u.at(a.Host), config.NotEligible
	}
	if u.volume.aof == nil {
		u.volume.record, r.loadedAt = quorum.Record{}, 0
	}
	u.redis, r.record = r, u.volume.record
}

func (w *world) newID() int {
	w.lastID++
	return w.lastID
}

func (r *redis) isRunning() bool      { return r != nil && r.now >= max(r.frozenUntil, r.stalledUntil) }
func (r *redis) isPrimary() bool      { return r != nil && r.primary == nil }
func (r *redis) isLoading() bool      { return r.now < r.loadedAt }
func (r *redis) isPersisted() bool    { return r.hasAOF && r.now >= r.rewrittenAt }
func (r *redis) isLinked() bool       { return r.upstream != nil && r.upstream.isOnline }
func (r *redis) isStreaming() bool    { return r.isLinked() && r.now >= r.upstream.streamsAt }
func (r *redis) hasData() bool        { return !r.isLoading() && (r.isPrimary() || r.isLinked()) }
func (r *redis) follows(u *unit) bool { return r.primary == u && r.isLinked() }
func (r *redis) isHandingOver() bool {
	return slices.ContainsFunc(r.locks, func(l *lock) bool { return !l.isWithdrawal })
}

func (r *redis) run() {
	if r.now == r.loadedAt || r.now == r.rewrittenAt {
		r.log()
	}
	r.dropDeadLinks()
	if !r.isPrimary() && !r.isLoading() {
		r.replicate()
	}
	r.persist()
	// The connection of a lost pod stays open.
	r.locks = slices.DeleteFunc(r.locks, func(l *lock) bool {
		isConnected := l.holder.sendsTo(r.unit)
		if isConnected {
			l.pingedAt = l.holder.ranAt
		}
		return isConnected && l.holder.isDone && r.since(l.pingedAt) < second
	})
}

// log stands for a log line, which starts the agent's next tick.
func (r *redis) log() { r.agent.tickAt = 0 }

// persist leaves the old AOF in place until the rewrite after a full sync has ended [rewrite].
func (r *redis) persist() {
	if r.isPersisted() && !r.isFull() {
		r.volume.aof = r.data
	}
}

// acceptsWrites implements [guard], [pause] and [misconf].
func (r *redis) acceptsWrites() bool {
	return r.isRunning() && r.isPrimary() && !r.isLoading() && !r.isPaused && !r.isFull() && r.goodReplicas() >= r.guard
}

func (r *redis) goodReplicas() (n int) {
	for _, l := range r.links {
		if l != nil && l.isOnline && r.now/second-l.ackedAt/second <= maxLag {
			n++
		}
	}
	return n
}

func (r *redis) suspend()  { r.isPaused, r.guard = true, config.StartGuard }
func (r *redis) withdraw() { r.priority = config.NotEligible }

func (r *redis) changeGuard(seen *topology.Redis, guard int) {
	if r.guard == seen.Guard && r.isPaused == seen.IsSuspended() || r.guard < config.StartGuard {
		r.guard = guard
	}
}

func (r *redis) demote(primary *unit) {
	r.replicaOf(primary)
	r.isPaused, r.locks = false, nil
}

func (r *redis) info() topology.Info {
	i := topology.Info{
		Role: topology.RolePrimary, Stream: r.stream, Offset: int(r.stream.Offset), GoodReplicas: r.goodReplicas(),
		HasKeys: r.data != nil, Loading: r.isLoading(), AOFEnabled: r.hasAOF, AOFRewriting: r.hasAOF && !r.isPersisted(),
	}
	if i.Loading {
		i.HasLoadedPercent, i.LoadedPercent = true, int(100-100*(r.loadedAt-r.now)/r.copyTime)
	}
	for id, l := range r.links {
		if l != nil {
			i.Replicas = append(i.Replicas, topology.Replica{Host: hosts[id], Online: l.isOnline, LagSeconds: int(r.since(l.ackedAt) / second)})
		}
	}
	if !r.isPrimary() {
		i.Role, i.PrimaryHost, i.Priority, i.Link = topology.RoleReplica, r.primary.host, r.priority, topology.LinkDown
		i.Syncing, i.SilentSeconds = r.upstream != nil && !r.isLinked(), int(r.silence()/second)
		if r.isLinked() {
			i.Link = topology.LinkUp
		}
	}
	return i
}

// state is the result of node.Redis.Observe.
func (r *redis) state() topology.Redis {
	s := topology.Redis{
		Host: r.host, Reply: topology.Replied, Info: r.info(), Guard: r.guard, MaxLag: maxLag, PingSeconds: config.PingSeconds,
		ServesStaleData: r.servesStaleData, Compresses: true, LogsNotices: true, HasDiskError: r.isFull(),
		IsStopping: r.agent.process.IsStopping, IsLocked: len(r.locks) > 0, IsHandingOver: r.isHandingOver(),
	}
	if s.Priority = r.priority; r.isPaused {
		s.MaxLag = 0
	}
	for _, l := range r.locks {
		if r.since(l.pingedAt) > 3*second {
			s.StaleLockHolders = append(s.StaleLockHolders, topology.Client{ID: l.id})
		}
	}
	return s
}
