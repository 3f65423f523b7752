package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// applyAll applies the actions of one tick in order, and logs their results.
func (l *loop) applyAll(ctx context.Context, s *control.Snapshot, actions []control.Action) {
	isOutdated := false // a request has timed out since the snapshot
	for _, a := range actions {
		switch a.Kind {
		case control.Stop:
			l.record(a, nil)
			l.redis.stop()
			return
		case control.Kill:
			l.record(a, nil)
			l.redis.kill()
			return
		case control.KillStalled:
			timeout := s.Cluster.Limits.ReplyTimeout
			a.Fields = append(a.Fields, l.redis.killStalled(ctx, node.LocalRedis(s.Cluster), l.askedAt, timeout)...)
			l.record(a, nil)
		case control.RequestFailover:
			l.isRefused.Store(false)
			go l.requestFailover(ctx, s.Cluster, a)
		case control.HandOver:
			go func() { l.record(a, handover.Execute(ctx, s.Cluster, s.Cluster.Host)) }()
		case control.CreateReserve, control.ReleaseReserve, control.RemoveSnapshot:
			l.changeSpace(a)
		case control.WithdrawReplica, control.SendEpoch, control.ResumePrimary:
			go func() { l.record(a, send(ctx, s.Cluster, node.RedisAt(s.Cluster, a.Host), nil, a)) }()
		case control.Bootstrap, control.Campaign, control.Maintain, control.JoinUnchecked:
			l.voter.Start(ctx, s.Cluster, a, func(err error) { l.record(a, err) })
		case control.ReportReady, control.ReportMemoryFull, control.ReportMemoryFree, control.NotifyCharm, control.Log:
			l.record(a, l.apply(ctx, s, a))
		default:
			if !isOutdated {
				err := l.apply(ctx, s, a)
				l.record(a, err)
				if err != nil && l.redis == nil {
					l.reportStartFailure(err.Error())
				}
				isOutdated = node.IsTimeout(err)
			}
		}
	}
}

func (l *loop) record(a control.Action, err error) {
	if a.Host == "" {
		l.failures.Record(err, "watch: cannot "+string(a.Kind))
	} else {
		l.failures.Record(err, "watch: cannot "+string(a.Kind), "host", a.Host)
	}
	if err == nil && a.Message != "" {
		slog.Log(context.Background(), a.Level, a.Message, a.Fields...)
	}
}

// apply applies an action within this pod.
func (l *loop) apply(ctx context.Context, s *control.Snapshot, a control.Action) (err error) {
	own := node.LocalRedis(s.Cluster)
	switch a.Kind {
	case control.StartPrimary, control.StartFencedPrimary, control.StartReplica, control.StartEmptyReplica:
		return l.startRedis(ctx, a)
	case control.UndoReplicaOf:
		return undoReplicaOf(ctx, own, a.Host)
	case control.EndTransfer:
		if err = own.TakeMasterRole(ctx); err == nil {
			files.Discard(config.Snapshot) // Redis stored the received backup in this file, and the AOF needs the space.
		}
	case control.StoreEpoch:
		if err = volume.StoreStandbyEpoch(config.StandbyEpoch(a.Value)); err == nil {
			l.storedEpoch = config.StandbyEpoch(a.Value)
		}
	case control.Quarantine:
		return l.volume.Quarantine(a.Host)
	case control.ReportUnreadable:
		l.reportUnreadable(a.Host)
	case control.DiscardPermit:
		files.Discard(config.EmptyPrimaryPermit)
	case control.ReportReady:
		if reportEnded(""); l.notifiesCharm {
			notify.Charm(notify.Now)
		}
	case control.ReportMemoryFull, control.ReportMemoryFree:
		status.OfRedis.Update(func(r *status.Redis) { r.IsAtMaxMemory = a.Kind == control.ReportMemoryFull })
		notify.Charm(notify.Now)
	case control.NotifyCharm:
		notify.Charm(notify.Soon)
	case control.Log:
	default:
		return send(ctx, s.Cluster, own, &s.Redis, a)
	}
	return err
}

// send applies an action that is only a request to a Redis. seen is the state of that Redis, if it is the local one.
func send(ctx context.Context, c *config.Cluster, to node.Redis, seen *topology.Redis, a control.Action) error {
	switch a.Kind {
	case control.SetGuard:
		return to.ChangeGuard(ctx, seen, a.Value)
	case control.SetPriority:
		return to.SetPriority(ctx, a.Value)
	case control.WithdrawReplica:
		return to.SetPriority(ctx, config.NotEligible)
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
	case control.Resume, control.ResumePrimary:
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
	return errors.ErrUnsupported
}

// changeSpace takes the place of the next measurement of the volume, so that a slow volume has one request at a time.
func (l *loop) changeSpace(a control.Action) {
	if l.space.result != nil {
		return
	}
	l.space.start(nil, func() control.Space {
		switch a.Kind {
		case control.CreateReserve:
			l.record(a, l.reserve.Create(int64(a.Value)))
		case control.ReleaseReserve:
			l.record(a, os.Remove(config.ReserveFile))
		case control.RemoveSnapshot:
			l.record(a, volume.RemoveSupersededSnapshot())
		}
		return l.measureSpace()
	})
}

// requestFailover asks one Sentinel after the other until one accepts. It stops at a lost reply, because that Sentinel may be
// failing over, and two concurrent failovers can promote two replicas.
func (l *loop) requestFailover(ctx context.Context, c *config.Cluster, a control.Action) {
	for _, host := range a.Hosts {
		err := node.SentinelAt(c, host).FailOver(ctx)
		l.failures.Record(err, a.Message+"; a Sentinel does not fail over", "sentinel", host)
		if err == nil {
			slog.Info(a.Message+"; a Sentinel was asked to fail over", "sentinel", host, "answer", "OK")
		}
		if isRefused := node.IsConnRefused(err) || node.IsErrorReply(err) && !node.HasErrorCode(err, "INPROG"); !isRefused {
			return
		}
	}
	l.isRefused.Store(true)
}

func undoReplicaOf(ctx context.Context, own node.Redis, address string) error {
	before, err := own.Promote(ctx)
	if err != nil {
		return err // Redis refuses while it loads the external data.
	}
	undone := status.UndoneReplicaOf{Time: time.Now().Unix(), Address: address, Copied: !before.LinkNeverUp}
	slog.Warn("external Redis: REPLICAOF was run on the primary, and is undone", "address", address, "copied", undone.Copied)
	status.OfRedis.Update(func(s *status.Redis) { s.ReplicaOf = undone })
	notify.Charm(notify.Now)
	return nil
}
