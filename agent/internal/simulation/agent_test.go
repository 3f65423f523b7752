package simulation

import (
	"context"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/shutdown"
	"pod-agent/internal/supervisor"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// agent is the state of supervisor.loop. The model observes, and the real code decides and applies.
type agent struct {
	supervisor.Applier
	memory         control.Memory
	process        control.Process
	peers, primary *query
	lastSentinel   topology.Sentinel
	tickAt         instant
	measuredBytes  int64

	voter    quorum.Elector
	election *task          // a slow call of voter.Observe
	elected  control.Quorum // its result
	handle   quorum.Handler // nil while the port is closed
	status   *quorum.Status // as last announced

	isSuspended      bool     // a script holds back its ticks
	hasFailedToWrite bool     // Redis has exited for that reason
	hasNewHistory    bool     // the next fsync is due at once
	ahead            []string // by the last comparison of positions
}

func (u *unit) startAgent() {
	a := &agent{}
	u.agent, a.Applier = a, supervisor.Applier{Pod: container{u}, Voter: &a.voter, Memory: &a.memory}
	u.spawn(func(t *task) { t.maintainAOF(a) })
	u.spawn(func(t *task) {
		a.voter.Position.Examine(0)
		var tickedAt instant
		isDue := func() bool { return !a.isSuspended && t.now > tickedAt && (a.hasReply() || t.now >= a.tickAt) }
		for {
			t.tick(a)
			tickedAt = t.now
			t.suspend(never, isDue)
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
		a.voter.NoteExit(t.hasShutDown)
		a.IsRefused.Store(false)
		a.memory, a.hasFailedToWrite = a.memory.AfterExit(a.hasFailedToWrite), false
	}
	if t.redis == nil && a.process.IsStopping {
		return
	}
	s := t.observe(a)
	d := control.Decide(s, a.memory, t.clock())
	a.tickAt = t.now + d.Pause
	for _, each := range d.Actions {
		if each.Kind != control.Log && each.Kind != control.Maintain {
			t.note(string(each.Kind), each.Host)
		}
	}
	t.checkDecision(s, d.Actions)
	a.ApplyAll(context.Background(), s, d.Actions)
	if d.Memory.Reasons != a.memory.Reasons {
		t.note("reasons to refuse writes:", d.Memory.Reasons)
	}
	a.memory = d.Memory
	a.PublishCandidacy(context.Background(), s)
	a.hasNewHistory = a.HasNewHistory(s) || a.hasNewHistory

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
	s := &control.Snapshot{Cluster: t.cluster, Process: a.process, Quorum: t.observeQuorum(a)}
	s.Process.IsFailoverRefused = a.IsRefused.Load()
	s.Volume.Space, s.Volume.MayStartEmpty = t.space(), t.mayStartEmpty
	s.Volume.MeasuredBytes, a.measuredBytes = a.measuredBytes, 0
	if a.peers.poll() {
		s.Peers, a.peers = a.peers.result, nil
	}
	if a.primary.poll() {
		s.Primary, a.primary = a.primary.result, nil
	}
	if t.redis == nil {
		t.volume.isOutdated = false
		if s.Peers, s.Volume.Data = t.survey(), topology.NoData; t.volume.aof != nil {
			s.Volume.Data, s.Volume.IsLarge = topology.AOF, t.copyTime > second
		} else if t.volume.isBlank {
			s.Volume.Data, s.Volume.HasEmptyAOF = topology.AOF, true
		}
		named, _ := topology.MajorityPrimary(t.cluster.Peers, s.Peers.Sentinels)
		if a.voter.Position.Examine(0); named == t.host {
			s.Volume.Comparison = a.voter.Position.Compare(context.Background(), t.cluster, s.Peers)
			if t.clock().Sub(s.Peers.Ended) > replyTimeout/4 {
				s.Peers = t.survey()
			}
			if now, _ := topology.MajorityPrimary(t.cluster.Peers, s.Peers.Sentinels); now != named {
				s.Peers = nil
				return s
			}
		}
		a.ahead = s.Volume.Comparison.Ahead
		s.Upstream = t.observeUpstream(s.Peers.RedisAt(named))
		return s
	}
	if t.sentinel.isRunning() {
		a.lastSentinel = t.sentinel.state()
	} else if t.sentinel == nil || t.since(t.sentinel.ranAt) > replyTimeout {
		a.lastSentinel = topology.Sentinel{}
	}
	t.awaitReply(t.unit, (*unit).redisReply, replyTimeout)
	s.Sentinel, s.Redis = a.lastSentinel, t.readRedis(t.unit)
	if s.Redis.Reply == topology.Stalled {
		s.Peers = t.survey()
	} else if s.Peers != nil && a.memory.IsEmpty {
		s.Upstream = t.observeUpstream(s.Peers.RedisAt(s.Redis.PrimaryHost))
	}
	return s
}

func (t *task) observeUpstream(primary *topology.Redis) control.Upstream {
	if !primary.IsPrimary() {
		return control.Upstream{}
	}
	upstream := t.at(primary.Host).redis
	return control.Upstream{AcceptsReplicas: t.cluster.FailoverQuorum == "" || upstream != nil && (upstream.isOpen() || upstream.login == config.ReplicationUser)}
}

// observeQuorum waits for the election state for at most one step.
func (t *task) observeQuorum(a *agent) (state control.Quorum) {
	if t.isVolatile {
		return state
	}
	if a.election == nil {
		a.election = t.fork(func() { a.elected = a.voter.Observe(context.Background()) })
		a.election.run()
	}
	if t.await(step, func() bool { return a.election.isDone }) {
		state, a.election = a.elected, nil
	}
	state.IsClosed, state.IsWaiting = a.voter.IsClosed(), a.voter.IsWaiting()
	return state
}

// container is the supervisor.Pod of a unit.
type container struct{ *unit }

func (c container) Apply(_ context.Context, a control.Action) error {
	switch a.Kind {
	case control.Log, control.ReportReady, control.NotifyCharm:
	case control.StartPrimary, control.StartFencedPrimary, control.StartReplica, control.StartEmptyReplica:
		return c.launch(a)
	case control.MeasureData:
		c.agent.measuredBytes = datasetBytes
	case control.DiscardPermit:
		c.mayStartEmpty = false
	default:
		c.fail("the model cannot %s", a.Kind)
	}
	return nil
}

func (c container) EndRedis(context.Context, control.Kind) []any {
	c.killRedis()
	return nil
}

func (c container) ChangeSpace(a control.Action) { c.fail("the model cannot %s", a.Kind) }

func (u *unit) launch(a control.Action) error {
	settings, err := u.agent.voter.Prepare(u.volume.aof != nil || u.volume.isBlank, a.Kind == control.StartEmptyReplica)
	if err != nil {
		return err
	}
	login := config.ReplicationUser
	for _, line := range settings {
		_, login, _ = strings.Cut(line, " ")
	}
	u.startRedis(a, login)
	u.agent.process = control.Process{Started: u.clock(), IsStopping: u.agent.process.IsStopping}
	return nil
}

// handOver runs the command "pod-agent handover" in this pod.
func (u *unit) handOver(source *unit, wanted ...string) (kill func()) {
	owner, isKilled := u.agent, false
	u.spawnWhile(func() bool { return owner != nil && u.agent == owner && !isKilled }, func(*task) {
		errlog.Warn(handover.Execute(context.Background(), u.cluster, source.host, wanted...), "the handover has failed")
	})
	return func() {
		u.note("FAULT: the handover is killed")
		isKilled = true
	}
}

// stopPod terminates the pod. Kubernetes then recreates it, unless its unit has been removed.
func (u *unit) stopPod() {
	if !u.isUp || u.agent.process.IsStopping {
		return
	}
	u.note("pod stops")
	u.agent.process.IsStopping = true
	u.spawn(func(t *task) {
		stop := func() {
			a := u.agent
			a.voter.Position.PrepareExit(context.Background(), u.cluster, a.voter.IsClosed())
			poll.Sleep(step + u.upTo(2*step))
			r := u.redis
			isClean := r.isRunning() && r.isPersisted() && !r.isFull()
			if isClean {
				r.persist()
				u.volume.synced = u.volume.aof
			}
			u.killRedis()
			u.hasShutDown = isClean
		}
		if r := u.redis; r != nil {
			shutdown.Run(context.Background(), u.cluster, shutdown.Process{IsRunning: func() bool { return u.redis == r }, Stop: stop})
		}
		t.sleep(2 * step) // Sentinel stops after Redis.
		u.killPod()
		u.after(second+u.upTo(4*second), u.startPod)
	})
}

func (u *unit) killRedis() {
	if u.redis != nil {
		u.redis, u.agent.tickAt, u.hasShutDown = nil, 0, false
	}
}
