package supervisor

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/guard"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Checks for a standby or read-only application. See docs/contribute/design/standby-protocol.md.

// initialEpoch returns the latest standby epoch from the volume and cluster.json.
func initialEpoch(c *config.Cluster) config.StandbyEpoch {
	stored, err := volume.StandbyEpoch()
	errlog.Warn(err, "term: it cannot be read from the volume")
	return max(stored, c.StandbyEpoch)
}

// syncEpoch finds the latest standby epoch, persists it and sets it on Redis.
func (w *watcher) syncEpoch(ctx context.Context, info topology.Info) error {
	redisEpoch, err := w.local().StandbyEpoch(ctx)
	if err != nil {
		return err
	}
	epoch := max(w.epoch, w.cluster.StandbyEpoch, redisEpoch)
	// Ask the primary too. This replica may have been away when the standby application was promoted, and must learn the new
	// epoch before Sentinel may fail over to it.
	if info.IsReplica() && (epoch.IsReadOnly() || !info.IsEligible()) {
		other, _ := node.RedisAt(w.cluster, info.PrimaryHost).StandbyEpoch(ctx) // If the primary is unreachable, this replica is not in sync anyway.
		epoch = max(epoch, other)
	}
	if epoch != redisEpoch && epoch.IsReadOnly() {
		// Before entering a new read-only epoch, disconnect from the previous source and reset the count of failed replicated
		// commands.
		if info.ReplicatesSource {
			w.leaveSource(ctx, info, "a new term has started")
			return nil // The next step enters the new epoch, once Redis is a master.
		}
		if err := w.resetFailedCommands(ctx, info); err != nil {
			return err
		}
	}
	return w.enterEpoch(ctx, epoch, redisEpoch)
}

// enterEpoch persists a standby epoch and then sets it on Redis, whose current one is redisEpoch. It continues after a write
// error, so that a full volume cannot prevent fencing.
func (w *watcher) enterEpoch(ctx context.Context, epoch, redisEpoch config.StandbyEpoch) error {
	if epoch > w.storedEpoch && w.succeeded(volume.StoreStandbyEpoch(epoch), "term: it cannot be stored") {
		w.storedEpoch = epoch
	}
	if epoch > w.epoch {
		slog.Info("term: a new term has started", "term", epoch, "holds_writes", epoch.IsReadOnly())
		// The charm already knows the epoch in cluster.json, so notify it only of a later one.
		if epoch > w.cluster.StandbyEpoch {
			notify.Charm(notify.Soon)
		}
		w.epoch = epoch
	}
	if epoch == redisEpoch {
		return nil
	}
	return w.local().RaiseStandbyEpoch(ctx, epoch)
}

// stepReadOnly runs one check of the primary of a read-only application.
func (w *watcher) stepReadOnly(ctx context.Context, info topology.Info) (pause time.Duration, isServing bool) {
	c, own := w.cluster, w.local()
	// Mark the primary as fenced, so that stepPrimary lifts the fence once the application becomes writable.
	w.role.isFenced = true
	w.failures.Record(own.RaiseGuard(ctx, config.StartGuard), "write guard: it cannot be raised")
	if info.ReplicatesSource && info.Link != topology.LinkUp {
		// After a full sync, the AOF is incomplete until it is rewritten.
		w.aofComplete = false
	}
	if info.ReplicatesSource && !c.IsStandbyIn(w.epoch) {
		w.leaveSource(ctx, info, "the application is read-only, and not a standby")
	} else if info.ReplicatesSource && info.FailedCommands > 0 {
		// The data now differs from the source's. REPLICAOF NO ONE changes the replication ID, so the next sync will be a full
		// one.
		w.leaveSource(ctx, info, "a replicated command has failed")
	} else if info.SyncState() == topology.Disconnected && w.standby.HasDiverged(c.Source) {
		w.leaveSource(ctx, info, "it may lack writes that this application has")
	} else if info.SyncState() != topology.Disconnected {
		w.linkDownSince = time.Time{}
	} else if w.linkDownSince.IsZero() {
		w.linkDownSince = time.Now()
	} else if time.Since(w.linkDownSince) >= c.Limits.LinkDownTimeout {
		w.leaveSource(ctx, info, "there is no link, and replicas get no data meanwhile")
	}
	w.failures.Record(own.DropStaleLockHolders(ctx), "watch: the holders of the handover lock cannot be checked")
	if !own.IsLocked(ctx) {
		w.failures.Record(own.SetPriority(ctx, config.Eligible), "watch: the priority cannot be set")
		w.stepDownIfReplaced(ctx)
		// Replicate from the source only once the Sentinels have accepted this primary. A failover to it cannot complete unless
		// Sentinel sees it in the master role.
		if !info.ReplicatesSource && c.IsStandbyIn(w.epoch) && w.standby.Admits(c.Source) && w.isAccepted(ctx) {
			w.joinSource(ctx, info)
		}
	}
	w.failures.Record(w.fenceIfRequested(ctx), "term: a standby cannot be told that this application is fenced")
	w.waitForEpochChange(ctx)
	return 0, true
}

// waitForEpochChange sleeps between steps. It returns early if the standby epoch changes, because clients are waiting during a
// promotion.
func (w *watcher) waitForEpochChange(ctx context.Context) {
	poll.Until(time.Second/2, poll.Short, func() bool {
		redisEpoch, err := w.local().StandbyEpoch(ctx)
		return err == nil && redisEpoch != w.epoch
	})
}

// joinSource makes the primary replicate from the source, through the agent's local relay port. If a replicated command has
// failed, it would probably fail again, so the primary reconnects only in a new standby epoch or after a restart.
func (w *watcher) joinSource(ctx context.Context, info topology.Info) {
	if info.FailedCommands > 0 && w.joinedEpoch == w.epoch {
		return
	}
	err := w.resetFailedCommands(ctx, info)
	if err == nil {
		err = w.local().Do(ctx, node.Command{"REPLICAOF", w.cluster.Local, config.RelayPort})
	}
	if w.succeeded(err, "source: this primary cannot replicate from it") {
		w.joinedEpoch = w.epoch
		slog.Info("source: this primary replicates from it", "term", w.epoch)
	}
}

// resetFailedCommands resets the counter of failed replicated commands before a full sync replaces the data.
func (w *watcher) resetFailedCommands(ctx context.Context, info topology.Info) error {
	if info.FailedCommands == 0 {
		return nil
	}
	return w.local().Do(ctx, node.Command{"CONFIG", "RESETSTAT"})
}

// leaveSource makes a standby's primary stop replicating from the source. The primary still refuses writes.
func (w *watcher) leaveSource(ctx context.Context, info topology.Info, reason string) {
	if info.Link != topology.LinkUp && !info.HasKeys && w.hadKeys {
		// Redis has flushed its data for a full sync that did not finish. As an empty master it would wipe its replicas, so
		// restart it instead: the volume or a replica still has the data.
		w.restart("Redis has dropped its data, and has not loaded that of the source")
		return
	}
	if w.succeeded(w.local().TakeMasterRole(ctx), "source: this primary cannot stop replicating from it") {
		slog.Info("source: this primary no longer replicates from it: " + reason)
	}
}

// stepPromoted detaches a primary that still replicates from the source after a promotion.
func (w *watcher) stepPromoted(ctx context.Context, info topology.Info) (pause time.Duration, isServing bool) {
	c := w.cluster
	// Send the epoch to the replicas, so that none reattaches to the source after a failover. Unreachable ones fetch it when they
	// return.
	poll.Each(info.OnlineUnits(c), func(host string) {
		errlog.Warn(node.RedisAt(c, host).RaiseStandbyEpoch(ctx, w.epoch), "term: it cannot be sent to a replica", "replica", host)
	})
	w.role.isFenced, w.reachedSince = true, time.Time{}
	w.leaveSource(ctx, info, "it is promoted")
	return poll.Fast, false
}

// fenceIfRequested makes this application read-only if one of its standbys is being promoted and has asked for that. It confirms
// to the standby only once every promotable replica is read-only too, so that a failover cannot make the application writable.
func (w *watcher) fenceIfRequested(ctx context.Context) error {
	c := w.cluster
	if isRequested, err := w.local().IsFenceRequested(ctx); err != nil || !isRequested {
		return err
	}
	if !w.epoch.IsReadOnly() {
		slog.Warn("term: a standby is being promoted; this application is fenced")
		if err := w.enterEpoch(ctx, w.epoch+1, w.epoch); err != nil {
			return err
		}
	}
	if w.storedEpoch != w.epoch {
		return fmt.Errorf("term %d is not on the volume", w.epoch)
	}
	others := config.Without(c.PeersAndLeaving(), c.Host)
	unconfirmed := poll.Filter(others, func(host string) bool {
		replica := node.RedisAt(c, host)
		return replica.RaiseStandbyEpoch(ctx, w.epoch) != nil || !replica.IsReplica(ctx)
	})
	if guard.Eligibilities(ctx, c, unconfirmed, c.Host).Count(topology.Unpromotable) < len(unconfirmed) {
		return fmt.Errorf("no answer as a replica from %v", unconfirmed)
	}
	return w.local().Do(ctx, node.Command{"PUBLISH", config.FenceChannel, int(w.epoch)})
}

// repointReplica repoints a replica that has missed a failover. Sentinel does not do that on a standby, whose primary is itself a
// replica.
func (w *watcher) repointReplica(ctx context.Context, info topology.Info) {
	if node.LocalSentinel(w.cluster).Advertises(ctx, info.PrimaryHost) {
		return
	}
	primary, isServing := w.servingSuccessor(ctx)
	if isServing && primary != info.PrimaryHost && w.succeeded(w.local().Demote(ctx, primary), "watch: REPLICAOF failed") {
		slog.Info("watch: this replica has missed a failover, and replicates from the primary again", "primary", primary)
	}
}
