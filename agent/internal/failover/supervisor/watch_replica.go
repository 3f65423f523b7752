package supervisor

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/guard"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

// reconcileReplica sets the local replica's replica-priority: non-zero once the replica is in sync, and 0 if it needs a full
// sync or its unit is being removed. It returns true if the replica is in sync and has the right priority.
func (w *watcher) reconcileReplica(ctx context.Context, info topology.Info) bool {
	// If this replica used to be a fenced primary, reset its min-replicas-to-write, so that it accepts writes when promoted
	// again.
	w.unfence(ctx)
	primary := node.RedisAt(w.cluster, info.PrimaryHost)
	if info.Link != topology.LinkUp {
		// After a full sync, the AOF is incomplete until it is rewritten.
		w.aofComplete = false
	}
	if w.role.skipsLoad {
		w.restartIfNoPrimary(ctx, info, primary)
	} else if !w.ensureAOF(ctx, info) {
		return false
	}
	if w.isLeftBehind(ctx, info) {
		w.makeIneligible(ctx, info, "it gets no data, and another replica does")
		return false
	}
	if info.Link != topology.LinkUp {
		w.withdrawIfBehind(ctx, info, primary)
		return false
	}
	w.behindSince = time.Time{}
	// End a CLIENT PAUSE that an interrupted handover left on the primary. This is normally the job of the primary's agent, but
	// during a refresh that agent may be an older version without this cleanup. Ending the pause is safe, because
	// min-replicas-to-write still blocks writes.
	if primary.IsSuspended(ctx) && !primary.IsLocked(ctx) {
		w.failures.Record(primary.Resume(ctx), "watch: the write pause of an interrupted handover cannot be lifted on the primary")
	}
	if !w.cluster.IsPlanned() {
		return !info.IsEligible() || w.makeIneligible(ctx, info, "its unit is being removed")
	}
	// Compare exactly: an older charm revision may have set a different non-zero priority.
	if info.Priority == config.Eligible {
		w.failures.Record(w.resetGuard(ctx, primary), "write guard: it cannot be set")
		return true
	}
	if w.missesPings(info) || primary.IsLocked(ctx) || w.local().IsStopping(ctx) || !w.raisePrimaryGuard(ctx, primary) {
		return false
	}
	if w.succeeded(w.local().SetPriority(ctx, config.Eligible), "watch: this replica cannot be made eligible") {
		slog.Info("watch: this replica is in sync, and eligible", "primary", primary.Host)
	}
	// Raise the primary's min-replicas-to-write again. Another agent may have lowered it a moment ago, while this replica still
	// had priority 0.
	w.raisePrimaryGuard(ctx, primary)
	return true
}

// resetGuard restores the normal min-replicas-to-write on the local replica, so that the value is right after a promotion.
func (w *watcher) resetGuard(ctx context.Context, primary node.Redis) error {
	required, err := w.local().Guard(ctx)
	if err != nil || required == w.cluster.MinReplicas {
		return err
	}
	if required == 0 && primary.IsLocked(ctx) {
		return nil // A handover is about to promote this replica, and has set min-replicas-to-write 0 on purpose.
	}
	return w.local().SetGuard(ctx, w.cluster.MinReplicas)
}

// makeIneligible sets this replica's priority to 0 and reports whether that succeeded.
func (w *watcher) makeIneligible(ctx context.Context, info topology.Info, reason string) bool {
	isDone := w.succeeded(w.local().SetPriority(ctx, config.NotEligible), "watch: this replica cannot be made ineligible")
	if isDone && info.IsEligible() {
		slog.Info("watch: this replica is no longer eligible: " + reason)
	}
	return isDone
}

// isLeftBehind reports whether the local replica has stopped receiving data while another replica still receives it. Such a
// replica needs priority 0. Otherwise Sentinel would promote it with stale data if the primary and the other replica failed.
func (w *watcher) isLeftBehind(ctx context.Context, info topology.Info) bool {
	if !info.IsEligible() || !w.missesPings(info) {
		return false
	}
	ahead := poll.Filter(w.cluster.Others(w.cluster.Host, info.PrimaryHost), func(host string) bool {
		other, _ := node.RedisAt(w.cluster, host).Info(ctx, node.Replication) // An unreachable replica counts as not in sync.
		return topology.IsLeftBehind(info, other)
	})
	return len(ahead) > 0
}

// missesPings reports whether the primary's replication PINGs are overdue.
//
// It always returns false in a standby application, where the primary replicates from another deployment. Such a primary sends no
// PINGs of its own, and the PINGs that it forwards may be much less frequent.
func (w *watcher) missesPings(info topology.Info) bool {
	return info.IsStale() && !w.epoch.IsReadOnly()
}

// withdrawIfBehind sets replica-priority 0 on the local replica if it stays out of sync although the primary is healthy. That
// happens, for example, when a former primary needs a full sync. If it is safe, the primary's min-replicas-to-write is lowered
// too, so that writes are not refused for the duration of the sync.
func (w *watcher) withdrawIfBehind(ctx context.Context, info topology.Info, primary node.Redis) {
	if !primary.IsPrimary(ctx) || !primary.HasData(ctx) || primary.IsLocked(ctx) {
		w.behindSince = time.Time{}
		return
	}
	if w.behindSince.IsZero() {
		w.behindSince = time.Now()
	}
	if info.IsEligible() && time.Since(w.behindSince) >= 2*time.Second || !w.isServing && !w.relaxed {
		w.relaxed = w.makeIneligible(ctx, info, "it is not in sync")
		w.failures.Record(guard.Relax(ctx, w.cluster, primary.Host), "write guard: it cannot be lowered on the primary")
	}
}

// raisePrimaryGuard raises the primary's min-replicas-to-write to the number of online replicas, up to MinReplicas. It returns
// false if a request fails or the primary does not list the local replica as online.
func (w *watcher) raisePrimaryGuard(ctx context.Context, primary node.Redis) bool {
	info, err := primary.Info(ctx, node.Replication)
	if !w.succeeded(err, "watch: the primary does not report whether this replica is online") {
		return false
	}
	online := info.OnlineUnits(w.cluster)
	if !info.IsPrimary() || !slices.Contains(online, w.cluster.Host) {
		return false
	}
	err = primary.RaiseGuard(ctx, min(len(online), w.cluster.MinReplicas))
	return w.succeeded(err, "write guard: it cannot be raised on the primary")
}

// allowReadsAfterSync turns replica-serve-stale-data back on once a replica that started empty has synced. The replica then
// serves reads even if it has lost the link to its primary.
func (w *watcher) allowReadsAfterSync(ctx context.Context, info topology.Info) error {
	hasSynced := info.Link == topology.LinkUp || info.HasKeys
	if !w.role.skipsLoad || info.Loading || !hasSynced {
		return nil
	}
	if err := w.local().Set(ctx, "replica-serve-stale-data", "yes"); err != nil {
		return err
	}
	w.role.skipsLoad = false
	return nil
}

// restartIfNoPrimary restarts a replica that started without loading its AOF, if it finds no primary to sync from within
// PrimaryWait. The restart loads the AOF, which may be the only copy of the data left.
func (w *watcher) restartIfNoPrimary(ctx context.Context, info topology.Info, primary node.Redis) {
	if info.Syncing || acceptsReplicas(ctx, w.cluster, primary) {
		w.noPrimarySince = time.Time{}
	} else if w.noPrimarySince.IsZero() {
		w.noPrimarySince = time.Now()
	} else if time.Since(w.noPrimarySince) >= w.cluster.Limits.PrimaryWait {
		w.restart("this node has no data in memory, and finds no primary to sync from")
	}
}
