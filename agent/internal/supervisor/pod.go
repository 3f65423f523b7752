package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/files"
)

// Pod is what an Applier needs apart from requests: the Redis process, the volume and the reports to the charm.
type Pod interface {
	// Apply starts Redis, changes a file or reports to the charm.
	Apply(ctx context.Context, a control.Action) error
	// EndRedis stops or kills Redis. For KillStalled, it returns log fields with the cause.
	EndRedis(ctx context.Context, how control.Kind) (fields []any)
	// ChangeSpace creates or removes a file in the background, and logs the result.
	ChangeSpace(a control.Action)
	// RemoveData deletes the data files. IsOutdated is then true until a new AOF is complete.
	RemoveData() error
	IsOutdated() bool
	LastWrite() time.Time
	MarkSync(hasBegun bool) error
}

func (l *loop) Apply(ctx context.Context, a control.Action) (err error) {
	own := node.LocalRedis(l.cluster)
	switch a.Kind {
	case control.StartPrimary, control.StartFencedPrimary, control.StartReplica, control.StartEmptyReplica:
		err = l.startRedis(ctx, a)
	case control.UndoReplicaOf:
		err = undoReplicaOf(ctx, own, a.Host)
	case control.EndTransfer:
		if err = own.TakeMasterRole(ctx); err == nil {
			files.Discard(config.Snapshot) // Redis stored the received backup in this file, and the AOF needs the space.
		}
	case control.MeasureData:
		l.measureData(ctx, a)
	case control.StoreEpoch:
		if err = volume.StoreStandbyEpoch(config.StandbyEpoch(a.Value)); err == nil {
			l.storedEpoch = config.StandbyEpoch(a.Value)
		}
	case control.Quarantine:
		err = l.volume.Quarantine(a.Host)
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
		err = errors.ErrUnsupported
	}
	if err != nil && l.redis == nil {
		l.reportStartFailure(err.Error())
	}
	return err
}

func (l *loop) EndRedis(ctx context.Context, how control.Kind) (fields []any) {
	switch how {
	case control.Stop:
		l.redis.stop()
	case control.Kill:
		l.redis.kill()
	case control.KillStalled:
		return l.redis.killStalled(ctx, node.LocalRedis(l.cluster), l.askedAt, l.cluster.Limits.ReplyTimeout)
	}
	return nil
}

// ChangeSpace takes the place of the next measurement of the volume, so that a slow volume has one request at a time.
func (l *loop) ChangeSpace(a control.Action) {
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

func (l *loop) measureData(ctx context.Context, a control.Action) {
	if c := l.cluster; l.dump.result == nil {
		l.dump.start(l.replied, func() int64 {
			bytes, err := replication.Measure(ctx, c)
			if l.record(a, err); err != nil {
				return -1
			}
			slog.Info("volume: the data is measured", "bytes", bytes)
			return bytes
		})
	}
}

func (*loop) RemoveData() error {
	err := volume.MarkOutdated()
	if err == nil {
		volume.RemoveOutdatedFiles()
	}
	return err
}

func (*loop) IsOutdated() bool             { return files.Exists(config.OutdatedMarker) }
func (*loop) LastWrite() time.Time         { return volume.LastWrite() }
func (*loop) MarkSync(hasBegun bool) error { return volume.MarkSync(hasBegun) }

func undoReplicaOf(ctx context.Context, own node.Redis, address string) error {
	before, err := own.Promote(ctx)
	if err != nil {
		return err // Redis refuses while it loads the external data.
	}
	undone := status.UndoneReplicaOf{TimeS: time.Now().Unix(), Address: address, Copied: !before.LinkNeverUp}
	slog.Warn("external Redis: REPLICAOF was run on the primary, and is undone", "address", address, "copied", undone.Copied)
	status.OfRedis.Update(func(s *status.Redis) { s.ReplicaOf = undone })
	notify.Charm(notify.Now)
	return nil
}
