package simulation

import (
	"cmp"
	"slices"
	"strconv"

	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/topology"
)

// agent is the state of supervisor.loop.
type agent struct {
	memory         control.Memory
	process        control.Process
	peers, primary *query
	lastSentinel   topology.Sentinel
	election       *task
	tickAt         instant
	snapshot       control.Snapshot

	hasFailedToWrite bool // Redis has exited for that reason
}

func (u *unit) startAgent() {
	a := &agent{}
	u.agent = a
	u.spawn(func(t *task) {
		for {
			t.tick(a)
			for isDue := false; !isDue; isDue = a.hasReply() || t.now >= a.tickAt {
				t.sleep(step)
			}
		}
	})
}

func (a *agent) hasReply() bool {
	hasPeers, hasPrimary := a.peers.poll(), a.primary.poll()
	return hasPeers || hasPrimary
}

func (t *task) tick(a *agent) {
	if t.redis == nil && !a.process.Started.IsZero() {
		a.process = control.Process{HasCrashed: !a.memory.HasLoaded, IsStopping: a.process.IsStopping}
		a.memory, a.hasFailedToWrite = a.memory.AfterExit(a.hasFailedToWrite), false
	}
	if t.redis == nil && a.process.IsStopping {
		return
	}
	s := t.observe(a)
	d := control.Decide(s, a.memory, t.clock())
	t.checkDecision(s, d.Actions)
	a.tickAt = t.now + d.Pause
	t.applyAll(&s.Redis, d.Actions)
	if d.Memory.Reasons != a.memory.Reasons {
		t.note("reasons to refuse writes:", d.Memory.Reasons)
	}
	a.memory = d.Memory

	isDue := func(q *query) bool { return q == nil || q.began.Before(a.memory.ChangedAt) }
	if d.NeedsPeers && isDue(a.peers) {
		a.peers = t.queryPeers()
	}
	if d.NeedsPrimary && isDue(a.primary) {
		a.primary = t.startQuery([]string{s.Redis.PrimaryHost}, nil)
	}
	a.hasReply()
}

func (t *task) observe(a *agent) *control.Snapshot {
	s := &a.snapshot
	*s = control.Snapshot{Cluster: t.cluster, Process: a.process, Quorum: t.observeQuorum()}
	s.Volume.Space = t.space()
	if a.peers.poll() {
		s.Peers, a.peers = a.peers.result, nil
	}
	if a.primary.poll() {
		s.Primary, a.primary = a.primary.result, nil
	}
	if t.redis == nil {
		if s.Peers, s.Volume.Data = t.survey(), topology.NoData; t.volume.aof != nil {
			s.Volume.Data, s.Volume.IsLarge = topology.AOF, t.copyTime > second
		}
		named, _ := topology.MajorityPrimary(t.cluster.Peers, s.Peers.Sentinels)
		s.Upstream = t.observeUpstream(s.Peers.RedisAt(named))
		return s
	}
	if t.sentinel.isRunning() {
		a.lastSentinel = t.sentinel.state()
	} else if t.sentinel == nil || t.since(t.sentinel.ranAt) > replyTimeout {
		a.lastSentinel = topology.Sentinel{}
	}
	t.poll(replyTimeout, func() bool { return t.redisReply(t.unit) != topology.Stalled })
	s.Sentinel, s.Redis = a.lastSentinel, t.readRedis(t.unit)
	if s.Redis.Reply == topology.Stalled {
		s.Peers = t.survey()
	} else if s.Peers != nil && a.memory.IsEmpty {
		s.Upstream = t.observeUpstream(s.Peers.RedisAt(s.Redis.PrimaryHost))
	}
	return s
}

func (t *task) observeUpstream(primary *topology.Redis) control.Upstream {
	return control.Upstream{AcceptsReplicas: primary.IsPrimary() && (!t.hasQuorum || t.at(primary.Host).redis.isOpen())}
}

func (t *task) applyAll(seen *topology.Redis, actions []control.Action) {
	isOutdated := false
	for _, a := range actions {
		switch a.Kind {
		case control.Log, control.ReportReady, control.NotifyCharm:
		case control.StartPrimary, control.StartFencedPrimary, control.StartReplica, control.StartEmptyReplica:
			t.note(string(a.Kind), a.Host)
			t.startRedis(a)
			t.agent.process = control.Process{Started: t.clock(), IsStopping: t.agent.process.IsStopping}
		case control.Stop, control.Kill, control.KillStalled:
			t.note(string(a.Kind))
			t.killRedis()
			return
		case control.RequestFailover:
			t.spawn(func(t *task) { t.requestFailover(a.Hosts) })
		case control.HandOver:
			t.note(string(a.Kind))
			t.spawn(func(t *task) { t.handOver(t.unit) })
		case control.WithdrawReplica, control.ResumePrimary:
			t.spawn(func(t *task) { t.onRedis(t.at(a.Host), func(r *redis) { r.apply(nil, a) }) })
		case control.Bootstrap, control.Campaign, control.Maintain, control.JoinUnchecked:
			t.startElectionTask(a.Kind)
		default:
			isOutdated = isOutdated || !t.onRedis(t.unit, func(r *redis) { r.apply(seen, a) })
		}
	}
}

func (r *redis) apply(seen *topology.Redis, a control.Action) {
	r.note(string(a.Kind), cmp.Or(a.Host, strconv.Itoa(a.Value)))
	switch a.Kind {
	case control.SetGuard:
		r.changeGuard(seen, a.Value)
	case control.SetPriority:
		r.priority = a.Value
	case control.WithdrawReplica:
		r.withdraw()
	case control.ServeStaleData:
		r.servesStaleData = true
	case control.EnableAOF:
		r.hasAOF, r.rewrittenAt = true, r.now+r.copyTime
	case control.Resume, control.ResumePrimary:
		r.isPaused = false
	case control.CloseReplicaLinks:
		r.closeLinks()
	case control.CloseClient:
		r.locks = slices.DeleteFunc(r.locks, func(l *lock) bool { return l.id == a.Value })
	case control.Promote:
		r.promote()
	case control.Follow:
		r.demote(r.at(a.Host))
	case control.StepDown:
		if r.withdraw(); !r.isLoading() {
			r.demote(r.at(a.Host))
		}
	default:
		r.fail("the model cannot %s", a.Kind)
	}
}

func (t *task) requestFailover(executors []string) {
	t.agent.process.IsFailoverRefused = false
	for _, host := range executors {
		u, isAccepted := t.at(host), false
		hasReplied := t.onSentinel(u, func(s *sentinel) { isAccepted = s.force() })
		if isAccepted || !hasReplied && t.sentinelReply(u) != topology.Refused {
			return
		}
	}
	t.agent.process.IsFailoverRefused = true
}

func (u *unit) killRedis() {
	if u.redis != nil {
		u.redis, u.agent.tickAt = nil, 0
	}
}
