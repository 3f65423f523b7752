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
	// How long a restarted primary waits for replicas before it checks whether any is promotable. Small datasets sync within this
	// time.
	replicaWait = time.Second
	// sdownGrace is how long a past sdown may still lead to a failover: Sentinel keeps its peers' sdown reports for 5 s.
	sdownGrace = 6 * time.Second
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
		// Keep refusing writes while a handover holds the lock, because the handover relies on that. A restore is the exception:
		// it holds the same lock, but is waiting for the primary to accept writes again.
		if !w.restoring && w.isHandingOver(ctx) {
			return poll.Short, false
		}
		// After a restore with two units, do not wait for the Sentinels. The other unit may be down, and its Sentinel cannot have
		// run a failover on its own.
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
		// reconcilePrimary may wait for other nodes, and would delay the next check.
		return poll.Short, true
	}
	w.reconcilePrimary(ctx, info)
	w.failures.Record(w.fenceIfRequested(ctx), "term: a standby cannot be told that this application is fenced")
	return w.cluster.Limits.CheckInterval, true
}

// isHandingOver reports whether the handover lock is known to be held, other than by a stopping replica.
func (w *watcher) isHandingOver(ctx context.Context) bool {
	holders, err := w.local().LockHolders(ctx, config.WithdrawalName)
	return err == nil && holders > 0
}

// fenceUntilAccepted fences the primary until a majority of Sentinels has reached it again and none is failing over.
func (w *watcher) fenceUntilAccepted(ctx context.Context, reason string, fields ...any) {
	wasFenced := w.role.isFenced
	w.role.isFenced, w.lastDown = true, time.Now()
	// Otherwise, after a restore with two units, stepPrimary would unfence without consulting the Sentinels.
	w.restoring = false
	w.failures.Record(w.local().RaiseGuard(ctx, config.StartGuard), "write guard: it cannot be raised")
	if !wasFenced {
		slog.Warn("write guard: "+reason+"; it refuses writes until most Sentinels reach it", fields...)
	}
}

// fenceIfVolumeFails fences a primary that cannot write to its volume. Such a Redis answers PING with MISCONF, so Sentinel fails
// over. If the volume recovered during that failover, the primary would otherwise accept writes that are then lost.
func (w *watcher) fenceIfVolumeFails(ctx context.Context) {
	if err := w.local().Ping(ctx); node.HasErrorCode(err, "MISCONF") && !w.cluster.IsSingleUnit() {
		w.fenceUntilAccepted(ctx, "this primary cannot write to its volume", "error", err)
	}
}

// fenceIfPartitioned fences a primary that has been cut off from the other units for half of down-after-milliseconds. Otherwise,
// if the partition healed during a failover, it could accept writes that the promoted replica never gets. The result is true if a
// partition may be starting, so that the caller checks again soon.
//
// It also closes the links of replicas that are unresponsive for that long, even if no failover is possible.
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
		// Close the links. Otherwise, when the partition heals, a replica would count towards min-replicas-to-write while the
		// data on its old connection still waits for a TCP retransmission.
		if w.succeeded(w.local().Disconnect(ctx, node.ReplicaLinks), "write guard: the links of unresponsive replicas cannot be closed") {
			slog.Warn("write guard: too many replicas are unresponsive; their links are closed")
		}
	}
	w.hasClosedLinks = hasLost
	// With a limit of 1 ms, any unanswered PING counts as a possible partition and makes the caller check again soon.
	return topology.IsPartitioned(c, own, others, 1) || topology.HasLostReplicas(c, own, 1) && !hasLost
}

// isAccepted reports whether a majority of Sentinels has had a reply from this Redis since lastDown, and no failover is running
// or imminent. If one Sentinel still reports sdown, it also requires sdownGrace to pass, because that Sentinel could start a
// failover based on the others' earlier sdown reports.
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

// allowWrites unfences a restarted primary once MinReplicas replicas are online. If no missing replica is promotable, as after a
// restart of all pods, it lowers min-replicas-to-write instead of waiting for long syncs. An unreachable replica may be
// promotable.
func (w *watcher) allowWrites(ctx context.Context) {
	c := w.cluster
	info, _ := w.local().Info(ctx, node.Replication) // On error, no replica counts as online. The next step logs it.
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

// withdrawReplica sets replica-priority 0 on a replica that has not yet synced from this restarted primary. The replica still has
// its high offset from before the restart, so Sentinel would prefer it in a failover although it lacks all new writes. Its own
// agent restores the priority after the sync.
func (w *watcher) withdrawReplica(ctx context.Context, host string) {
	if replica := node.RedisAt(w.cluster, host); replica.IsReplica(ctx) {
		w.failures.Record(replica.SetPriority(ctx, config.NotEligible), "watch: a replica cannot be made ineligible", "replica", host)
	}
}

// reconcilePrimary corrects a primary's replica-priority, PING interval and min-replicas-to-write, and demotes it if it was
// replaced.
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
		// Another agent fenced this primary and may have died. Take over the fence, so that stepPrimary lifts it when that is
		// safe.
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

// hasEnoughReplicas reports whether MinReplicas replicas are online and not stopping. A stopping replica lowers
// min-replicas-to-write while it is still online, so counting it would make the caller undo that.
func (w *watcher) hasEnoughReplicas(ctx context.Context) bool {
	return len(guard.StayingReplicas(ctx, w.cluster, w.cluster.Host)) >= w.cluster.MinReplicas
}

// stepDownIfReplaced demotes a primary that was replaced, for example while it was stalled. Sentinel would demote it only after 8
// s.
func (w *watcher) stepDownIfReplaced(ctx context.Context) {
	// Normally OnSwitch has done this already.
	successor, isReplaced := w.servingSuccessor(ctx)
	if isReplaced && w.succeeded(w.local().StepDown(ctx, successor), "watch: this replaced primary cannot step down") {
		slog.Warn("watch: another node is the primary; this Redis replicates from it", "primary", successor)
	}
}

// killIfReplaced kills a stalled Redis that was the primary and has been replaced; RunRedis starts it again as a replica. It
// cannot be demoted, and would acknowledge writes as soon as it continues.
func (w *watcher) killIfReplaced(ctx context.Context, askedAt time.Time) {
	// Redis may have been promoted since its last reply.
	w.wasPrimary = w.wasPrimary || node.LocalSentinel(w.cluster).Advertises(ctx, w.cluster.Host)
	if successor, isReplaced := w.servingSuccessor(ctx); isReplaced && w.wasPrimary {
		cause := w.redis.killStalled(ctx, w.local(), askedAt, w.cluster.Limits.ReplyTimeout)
		slog.With("primary", successor).Warn("watch: another node is the primary; this Redis is stalled, and is killed", cause...)
	}
}

// servingSuccessor returns the host that has replaced this one, if it is reachable and a primary.
func (w *watcher) servingSuccessor(ctx context.Context) (host string, isReplaced bool) {
	c := w.cluster
	if node.LocalSentinel(c).Advertises(ctx, c.Host) {
		return "", false
	}
	host, isReplaced = topology.Successor(c, node.QuerySentinels(ctx, c, c.Peers))
	return host, isReplaced && node.RedisAt(c, host).IsPrimary(ctx)
}
