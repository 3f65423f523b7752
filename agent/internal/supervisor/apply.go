package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Applier carries out the decisions of the control loop. The simulation runs it too, with a Pod of its own.
type Applier struct {
	Pod       Pod
	Voter     *quorum.Elector
	Memory    *control.Memory // of the loop
	IsRefused atomic.Bool     // becomes control.Process.IsFailoverRefused

	failures       errlog.Log
	endReplacement func() // set while this unit replaces its AOF
	endSuspension  func() // set while the suspended AOF of this unit is current
	candidacy      candidacy
	slowing        query[error]
	history        string // the replication ID at the last call of HasNewHistory that returned true
}

// HasNewHistory reports, once, that the local Redis serves or replicates under a new replication ID. Its position is then due at
// once, because positions compare only within one history.
func (p *Applier) HasNewHistory(s *control.Snapshot) bool {
	r := &s.Redis
	isNew := r.SyncState() == topology.HasData && !(r.IsMaster() && s.Quorum.IsClosed) && r.Stream.ReplID != p.history
	if isNew {
		p.history = r.Stream.ReplID
	}
	return isNew
}

// ApplyAll applies the actions of one tick in order, and logs their results.
func (p *Applier) ApplyAll(ctx context.Context, s *control.Snapshot, actions []control.Action) {
	isOutdated := false // a request has timed out since the snapshot
	for _, a := range p.applyToAOF(ctx, s, actions) {
		switch a.Kind {
		case control.Stop, control.Kill:
			p.record(a, nil)
			p.Pod.EndRedis(ctx, a.Kind)
			return
		case control.KillStalled:
			a.Fields = append(a.Fields, p.Pod.EndRedis(ctx, a.Kind)...)
			p.record(a, nil)
		case control.RequestFailover:
			p.IsRefused.Store(false)
			poll.Go(func() { p.requestFailover(ctx, s.Cluster, a) })
		case control.HandOver:
			poll.Go(func() { p.record(a, handover.Execute(ctx, s.Cluster, s.Cluster.Host, a.Hosts...)) })
		case control.SlowWrites:
			if p.record(a, p.slowing.take()); p.slowing.result == nil {
				p.slowing.start(nil, func() error { return node.SlowWrites(ctx, s.Cluster, &s.Redis.Info) })
			}
		case control.CreateReserve, control.ReleaseReserve, control.RemoveSnapshot:
			p.Pod.ChangeSpace(a)
		case control.WithdrawReplica, control.OfferReplica, control.ForgetLink, control.SendEpoch:
			poll.Go(func() { p.record(a, send(ctx, s.Cluster, node.RedisAt(s.Cluster, a.Host), nil, a)) })
		case control.Bootstrap, control.Campaign, control.Maintain, control.JoinUnchecked:
			p.Voter.Start(ctx, s.Cluster, a, func(err error) { p.record(a, err) })
		case control.ReportReady, control.ReportMemoryFull, control.ReportMemoryFree, control.NotifyCharm, control.Log:
			p.record(a, p.Pod.Apply(ctx, a))
		default:
			if !isOutdated {
				err := send(ctx, s.Cluster, node.LocalRedis(s.Cluster), &s.Redis, a)
				if err == errNoRequest {
					err = p.Pod.Apply(ctx, a)
				}
				p.record(a, err)
				isOutdated = node.IsTimeout(err)
			}
		}
	}
}

func (p *Applier) record(a control.Action, err error) {
	if a.Host == "" {
		p.failures.Record(err, "watch: cannot "+string(a.Kind))
	} else {
		p.failures.Record(err, "watch: cannot "+string(a.Kind), "host", a.Host)
	}
	if err == nil && a.Message != "" {
		slog.Log(context.Background(), a.Level, a.Message, a.Fields...)
	}
}

var errNoRequest = errors.New("the action is not a request to Redis")

// send applies an action that is only a request to a Redis. seen is the state of that Redis, if it is the local one.
func send(ctx context.Context, c *config.Cluster, to node.Redis, seen *topology.Redis, a control.Action) error {
	switch a.Kind {
	case control.SetGuard:
		return to.ChangeGuard(ctx, seen, a.Value)
	case control.SetPriority:
		return to.SetPriority(ctx, a.Value)
	case control.WithdrawReplica:
		return to.SetPriority(ctx, config.NotEligible)
	case control.OfferReplica:
		return to.SetPriority(ctx, config.Eligible)
	case control.ForgetLink:
		return to.ForgetLink(ctx, c.Host, c.RedisPort)
	case control.SetEpoch, control.SendEpoch:
		return to.RaiseStandbyEpoch(ctx, config.StandbyEpoch(a.Value))
	case control.ResumePings:
		return to.Set(ctx, config.PingSetting, config.PingSeconds)
	case control.ServeStaleData:
		return to.Set(ctx, config.StaleDataSetting, "yes")
	case control.EnableAOF:
		return to.Set(ctx, "appendonly", "yes")
	case control.RewriteAOF:
		return to.Do(ctx, node.Command{"BGREWRITEAOF"})
	case control.DisableSocketLoad:
		return disableSocketLoad(ctx, to)
	case control.EnableCompression:
		return to.Set(ctx, config.CompressionSetting, "yes")
	case control.DisableCompression:
		return to.Set(ctx, config.CompressionSetting, "no")
	case control.ResetStats:
		return to.Do(ctx, node.Command{"CONFIG", "RESETSTAT"})
	case control.Resume:
		return to.Resume(ctx)
	case control.CloseReplicaLinks:
		return to.Disconnect(ctx, node.ReplicaLinks)
	case control.CloseClient:
		return to.Do(ctx, node.Command{"CLIENT", "KILL", "ID", a.Value})
	case control.Follow:
		return to.Demote(ctx, a.Host)
	case control.StepDown:
		return to.StepDown(ctx, a.Host)
	case control.JoinSource:
		return to.Do(ctx, node.Command{"REPLICAOF", c.Local, config.RelayPort})
	case control.Promote, control.LeaveSource:
		return to.TakeMasterRole(ctx)
	case control.ConfirmFence:
		return to.Do(ctx, node.Command{"PUBLISH", config.FenceChannel, a.Value})
	}
	return errNoRequest
}

func (p *Applier) requestFailover(ctx context.Context, c *config.Cluster, a control.Action) {
	asked, err := node.RequestFailover(ctx, c, a.Hosts...)
	p.failures.Record(err, a.Message+"; no Sentinel fails over")
	if err != nil {
		p.IsRefused.Store(true)
		return
	}
	slog.Info(a.Message+"; a Sentinel was asked to fail over", "sentinel", asked.Sentinel, "answer", asked.Answer())
}
