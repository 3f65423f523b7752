package supervisor

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/guard"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

const (
	// replicaWait is how long a restarted primary waits for its replicas to sync before it considers accepting writes without
	// them. Small datasets sync within this time.
	replicaWait = time.Second
	// sdownGrace is how long a failover can still start after a primary has recovered. A Sentinel keeps counting the sdown
	// reports of other Sentinels for 5 s.
	sdownGrace = 6 * time.Second
	// promotionGrace is how long a promotion may remain unknown to most Sentinels. They undo it themselves after 8 to 10 s.
	promotionGrace = 10 * time.Second
)

// stepPrimary runs one check of a primary that has loaded its data, and decides whether it may accept writes.
func (w *watcher) stepPrimary(ctx context.Context, info topology.Info) (pause time.Duration, isServing bool) {
	if w.role.skipsLoad {
		w.restart("this node has no data in memory, and was promoted")
		return poll.Long, false
	}
	w.hasLoaded.Store(true)
	isPersisted := w.ensureAOF(ctx, info)
	switch {
	case w.epoch.IsReadOnly():
		return w.stepReadOnly(ctx, info)
	case info.ReplicatesSource:
		return w.stepPromoted(ctx, info)
	case !isPersisted:
		w.dropUnwrittenBackup(info)
		return poll.Short, false
	case w.voter.IsWaiting():
		w.fenceUntilAccepted(ctx, "this primary may lack confirmed writes")
		w.stepDownIfReplaced(ctx)
		return poll.Short, false
	}
	w.fenceIfVolumeFails(ctx)
	mayBePartitioned := w.fenceIfPartitioned(ctx)
	w.failures.Record(w.fenceIfExternalReplicasCount(ctx, info), "write guard: external replicas may count for it")
	w.failures.Record(w.local().DropStaleLockHolders(ctx), "watch: the holders of the handover lock cannot be checked")
	if w.role.isFenced {
		// Keep writes blocked while a handover holds the handover lock. Ignore the lock during a restore: the restore itself
		// holds the lock while it waits for writes to be unblocked.
		if !w.restoring && w.isHandingOver(ctx) {
			return poll.Short, false
		}
		// After a restore in a two-unit application, do not wait for a majority of Sentinels, because the other unit may be down.
		// This is safe, because the other unit's Sentinel cannot run a failover alone.
		if (w.restoring && len(w.cluster.Peers) == 2 || w.isAccepted(ctx)) && !w.voter.IsClosed() {
			w.allowWrites(ctx)
		} else {
			w.stepDownIfReplaced(ctx)
		}
		return 50 * time.Millisecond, false
	}
	if w.local().IsLocked(ctx) {
		// A handover is about to change the role.
		return poll.Short, true
	}
	if mayBePartitioned {
		// Skip reconcilePrimary, whose requests to other nodes could time out and delay the next check for a partition.
		return poll.Short, true
	}
	w.reconcilePrimary(ctx, info)
	w.failures.Record(w.fenceIfRequested(ctx), "term: a standby cannot be told that this application is fenced")
	return w.cluster.Limits.CheckInterval, true
}

// isHandingOver reports whether a handover holds the handover lock. It ignores replicas that take the lock during their shutdown,
// and returns false on errors.
func (w *watcher) isHandingOver(ctx context.Context) bool {
	holders, err := w.local().LockHolders(ctx, config.WithdrawalName)
	return err == nil && holders > 0
}

// fenceUntilAccepted makes the primary refuse writes by raising min-replicas-to-write. stepPrimary lowers the setting again once
// a majority of Sentinels has reached the primary and no failover is running.
func (w *watcher) fenceUntilAccepted(ctx context.Context, reason string, fields ...any) {
	wasFenced := w.role.isFenced
	w.role.isFenced, w.lastDown = true, time.Now()
	// Clear restoring. Otherwise, in a two-unit application, stepPrimary would unblock writes without asking the Sentinels.
	w.restoring = false
	w.failures.Record(w.local().RaiseGuard(ctx, config.StartGuard), "write guard: it cannot be raised")
	if !wasFenced {
		slog.Warn("write guard: "+reason+"; it refuses writes until most Sentinels reach it", fields...)
	}
}

// fenceIfVolumeFails blocks writes on a primary that cannot write to its volume. Such a primary answers PING with MISCONF, which
// triggers a failover. The volume may recover during the failover, and any write that the primary then accepted would be lost.
func (w *watcher) fenceIfVolumeFails(ctx context.Context) {
	if err := w.local().Ping(ctx); node.HasErrorCode(err, "MISCONF") && !w.cluster.IsSingleUnit() {
		w.fenceUntilAccepted(ctx, "this primary cannot write to its volume", "error", err)
	}
}

// fenceIfPartitioned blocks writes on a primary that has been cut off from the other units for half of down-after-milliseconds.
// The partition may heal during a failover, and any write that the old primary then accepted would be lost.
//
// It also closes the replication links if too many replicas have been unresponsive for that long. It closes them whether or not a
// failover is possible.
//
// It returns true if a partition may be starting. The caller then checks again soon.
func (w *watcher) fenceIfPartitioned(ctx context.Context) bool {
	c, sentinel := w.cluster, node.LocalSentinel(w.cluster)
	// If the local Sentinel is unreachable, min-replicas-to-write still stops writes, a few seconds later.
	own, stateErr := sentinel.State(ctx)
	others, othersErr := sentinel.OtherSentinels(ctx)
	w.failures.Record(cmp.Or(stateErr, othersErr), "watch: the local Sentinel does not report whether this primary is partitioned")
	if topology.HasLostReplicas(c, own, 1) {
		if required, err := w.local().Guard(ctx); w.succeeded(err, "write guard: it cannot be read") && required == 0 {
			own.Replicas = topology.WithObservedPriorities(own.Replicas)
		}
	}
	if topology.IsPartitioned(c, own, others, own.DownAfterMS/2) {
		w.fenceUntilAccepted(ctx, "this primary is isolated by a network partition")
	}
	hasLost := topology.HasLostReplicas(c, own, own.DownAfterMS/2)
	if hasLost && !w.hasClosedLinks {
		// Force the replicas to open new connections. After a partition heals, an old connection stays stalled until TCP
		// retransmits. A replica on a stalled connection receives no writes, but still counts towards min-replicas-to-write.
		if w.succeeded(w.local().Disconnect(ctx, node.ReplicaLinks), "write guard: the links of unresponsive replicas cannot be closed") {
			slog.Warn("write guard: too many replicas are unresponsive; their links are closed")
		}
	}
	w.hasClosedLinks = hasLost
	// Repeat both checks with a 1 ms threshold, to detect the first unanswered PING of a possible partition.
	return topology.IsPartitioned(c, own, others, 1) || topology.HasLostReplicas(c, own, 1) && !hasLost
}

// isAccepted reports whether the Sentinels accept the local Redis as the primary. A majority of them must have had a reply from
// Redis since w.lastDown, and no failover may be running or imminent.
//
// A Sentinel that still reports sdown could start a failover using old sdown reports from the other Sentinels. In that case
// isAccepted returns false until those reports have expired (sdownGrace).
func (w *watcher) isAccepted(ctx context.Context) bool {
	c := w.cluster
	upMS := int(time.Since(w.lastDown).Milliseconds())
	standing := topology.AcceptanceOf(c, node.QuerySentinels(ctx, c, c.PeersAndLeaving()), upMS)
	if standing == topology.Unreached {
		w.reachedSince = time.Time{}
	} else if w.reachedSince.IsZero() {
		w.reachedSince = time.Now()
	}
	return standing == topology.Accepted || standing == topology.ReportedDown && time.Since(w.reachedSince) >= sdownGrace
}

// allowWrites lets a fenced primary accept writes once MinReplicas replicas are online.
//
// Fewer replicas are enough if Sentinel cannot promote any of the missing ones, for example after all pods have restarted. In
// that case allowWrites lowers min-replicas-to-write, so that clients need not wait for long syncs. A replica that is merely
// unreachable may still be promotable.
func (w *watcher) allowWrites(ctx context.Context) {
	c := w.cluster
	// On error, no replica counts as online. The watcher's next iteration logs an unreachable Redis.
	info, _ := w.local().Info(ctx, node.Replication)
	online := info.OnlineUnits(c)
	missing := config.Without(c.Others(c.Host), online...)
	if len(online) >= c.MinReplicas {
		poll.Each(missing, func(host string) { w.withdrawReplica(ctx, host) })
		if w.unfence(ctx) {
			slog.Info("write guard: lifted; this primary accepts writes", "online", len(online))
		}
		return
	}
	if time.Since(w.reachedSince) < replicaWait {
		return
	}
	if guard.Eligibilities(ctx, c, missing, c.Host).Count(topology.Unpromotable) < len(missing) {
		return
	}
	if w.succeeded(guard.Lower(ctx, c, c.Local, len(online), c.MinReplicas, missing), "write guard: it cannot be lowered") {
		w.role.isFenced = false
		slog.Info("write guard: this primary accepts writes, since no more replicas could replace it", "online", len(online))
	}
}

// unfence restores the normal min-replicas-to-write on a fenced Redis, and reports whether it is now unfenced.
func (w *watcher) unfence(ctx context.Context) bool {
	if w.role.isFenced {
		w.role.isFenced = !w.succeeded(w.local().SetGuard(ctx, w.cluster.MinReplicas), "write guard: it cannot be lifted")
	}
	return !w.role.isFenced
}

// withdrawReplica sets replica-priority 0 on a replica that has not yet synced from this restarted primary. Such a replica lacks
// all new writes, but still has its high replication offset from before the restart, so Sentinel would prefer it in a failover.
// The replica's agent restores the priority after the sync.
func (w *watcher) withdrawReplica(ctx context.Context, host string) {
	if replica := node.RedisAt(w.cluster, host); replica.IsReplica(ctx) {
		w.failures.Record(replica.SetPriority(ctx, config.NotEligible), "watch: a replica cannot be made ineligible", "replica", host)
	}
}

// reconcilePrimary corrects the local primary's replica-priority, PING interval and min-replicas-to-write. It demotes the local
// Redis if Sentinel has promoted another node.
func (w *watcher) reconcilePrimary(ctx context.Context, info topology.Info) {
	c, own := w.cluster, w.local()
	w.failures.Record(w.makePrimaryEligible(ctx), "watch: the priority cannot be set")
	w.failures.Record(own.Set(ctx, config.PingSetting, config.PingSeconds), "watch: the PING interval cannot be set")
	required, err := own.Guard(ctx)
	if !w.succeeded(err, "write guard: it cannot be read") {
		return
	}
	switch online := len(info.OnlineUnits(c)); {
	case required >= config.StartGuard:
		// Another agent raised min-replicas-to-write to block writes, and may have died before restoring it. Set isFenced, so
		// that stepPrimary restores the setting once writes are safe.
		slog.Info("write guard: it is raised, and no handover is in progress; it is lifted as after a start", "guard", required)
		w.role.isFenced = true
		return
	case required > c.MinReplicas || required < c.MinReplicas && online >= c.MinReplicas && w.hasEnoughReplicas(ctx):
		// Raise min-replicas-to-write only once enough replicas are online, so that writes do not fail during a scale-up.
		w.failures.Record(own.SetGuard(ctx, c.MinReplicas), "write guard: it cannot be set")
	case required > online:
		w.failures.Record(guard.RelaxLocal(ctx, c), "write guard: it cannot be lowered")
	}
	w.reportExternalReplicas(info)
	w.stepDownIfReplaced(ctx)
}

// makePrimaryEligible restores a primary's replica-priority. It rechecks the role after reading the priority: a Redis that has
// just been demoted lacks the new primary's writes, and must keep priority 0.
func (w *watcher) makePrimaryEligible(ctx context.Context) error {
	priority, err := w.local().Priority(ctx)
	if err != nil || priority == config.Eligible || !w.local().IsPrimary(ctx) {
		return err
	}
	return w.local().SetPriority(ctx, config.Eligible)
}

// hasEnoughReplicas reports whether at least MinReplicas replicas are online and not stopping. The agent of a stopping replica
// lowers the primary's min-replicas-to-write before the replica disconnects. If that replica were counted, the caller would
// raise the setting again.
func (w *watcher) hasEnoughReplicas(ctx context.Context) bool {
	return len(guard.StayingReplicas(ctx, w.cluster, w.cluster.Host)) >= w.cluster.MinReplicas
}

// stepDownIfReplaced demotes the local primary if Sentinel has promoted another node, for example during a stall. Sentinel
// itself would wait 8 s before demoting the old primary.
func (w *watcher) stepDownIfReplaced(ctx context.Context) {
	// This is a fallback. Normally Sentinel's client-reconfig-script, OnSwitch, has already demoted the local Redis.
	successor, isReplaced := w.servingSuccessor(ctx)
	if isReplaced && w.succeeded(w.local().StepDown(ctx, successor), "watch: this replaced primary cannot step down") {
		slog.Warn("watch: another node is the primary; this Redis replicates from it", "primary", successor)
	}
}

// killIfReplaced kills a stalled primary once Sentinel has promoted another node. A stalled Redis cannot process REPLICAOF, and
// on resuming would acknowledge writes that are then lost. RunRedis restarts the killed Redis as a replica.
func (w *watcher) killIfReplaced(ctx context.Context, askedAt time.Time) {
	// Redis may have been promoted since its last reply.
	w.wasPrimary = w.wasPrimary || node.LocalSentinel(w.cluster).Advertises(ctx, w.cluster.Host)
	if successor, isReplaced := w.servingSuccessor(ctx); isReplaced && w.wasPrimary {
		cause := w.redis.killStalled(ctx, w.local(), askedAt, w.cluster.Limits.ReplyTimeout)
		slog.With("primary", successor).Warn("watch: another node is the primary; this Redis is stalled, and is killed", cause...)
	}
}

// servingSuccessor returns the primary that the Sentinels report. isReplaced is true only if that primary is another unit and
// confirms its role when asked.
func (w *watcher) servingSuccessor(ctx context.Context) (host string, isReplaced bool) {
	c := w.cluster
	if node.LocalSentinel(c).Advertises(ctx, c.Host) {
		return "", false
	}
	hosts := c.PeersAndLeaving()
	sentinels := node.QuerySentinels(ctx, c, hosts)
	host, isReplaced = topology.Successor(c, sentinels)
	// Right after a promotion, only the Sentinel that runs the failover knows of it, and that may be the one that has not replied.
	// Stepping down to the old primary would lose the writes since the promotion.
	if len(sentinels) < len(hosts) && host == w.lastPrimary && time.Since(w.lastReplicated) < promotionGrace {
		return "", false
	}
	return host, isReplaced && node.RedisAt(c, host).IsPrimary(ctx)
}
