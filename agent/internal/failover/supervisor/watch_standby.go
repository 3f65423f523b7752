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
	// Read the primary's epoch too. If this replica was down when the standby application was promoted, it still has the old,
	// read-only epoch. The replica must have the new epoch before it can safely become the primary.
	if info.IsReplica() && (epoch.IsReadOnly() || !info.IsEligible()) {
		other, _ := node.RedisAt(w.cluster, info.PrimaryHost).StandbyEpoch(ctx) // If the primary is unreachable, this replica is not in sync anyway.
		epoch = max(epoch, other)
	}
	if epoch != redisEpoch && epoch.IsReadOnly() {
		// Before entering a new read-only epoch, disconnect from the previous source and reset the count of failed replicated
		// commands.
		if info.ReplicatesSource {
			w.leaveSource(ctx, info, "a new term has started")
			return nil // The watcher's next iteration applies the new epoch, after Redis has stopped replicating.
		}
		if err := w.resetFailedCommands(ctx, info); err != nil {
			return err
		}
	}
	return w.enterEpoch(ctx, epoch, redisEpoch)
}

// enterEpoch saves a standby epoch on the volume and then sets it on Redis. redisEpoch is the epoch that Redis has now.
//
// The epoch is set on Redis even if saving fails. The application must be able to become read-only when its volume is full.
func (w *watcher) enterEpoch(ctx context.Context, epoch, redisEpoch config.StandbyEpoch) error {
	if epoch > w.storedEpoch && w.succeeded(volume.StoreStandbyEpoch(epoch), "term: it cannot be stored") {
		w.storedEpoch = epoch
	}
	if epoch > w.epoch {
		slog.Info("term: a new term has started", "term", epoch, "holds_writes", epoch.IsReadOnly())
		// Notify the charm only if this epoch is newer than the one that the charm wrote to cluster.json.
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
		// A replicated command failed, so the local data differs from the source's data. REPLICAOF NO ONE changes the replication
		// ID, which forces a full sync on the next connection.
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
		// Wait until the Sentinels accept this node as the primary before replicating from the source deployment. Sentinel
		// completes a failover only when the promoted node reports role:master, and a replicating node reports role:slave.
		if !info.ReplicatesSource && c.IsStandbyIn(w.epoch) && w.standby.Admits(c.Source) && w.isAccepted(ctx) {
			w.joinSource(ctx, info)
		}
	}
	w.failures.Record(w.fenceIfRequested(ctx), "term: a standby cannot be told that this application is fenced")
	w.waitForEpochChange(ctx)
	return 0, true
}

// waitForEpochChange sleeps for half a second, or until the standby epoch in Redis changes. A change may mean that the standby
// has been promoted and clients are waiting to write.
func (w *watcher) waitForEpochChange(ctx context.Context) {
	poll.Until(time.Second/2, poll.Short, func() bool {
		redisEpoch, err := w.local().StandbyEpoch(ctx)
		return err == nil && redisEpoch != w.epoch
	})
}

// joinSource makes the local primary replicate from another Redis deployment, the source. The pod agent relays the connection.
//
// It does nothing if a command replicated from the source has failed, because the command would probably fail again. A new
// standby epoch or a restart of Redis allows another attempt.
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

// leaveSource makes the local primary stop replicating from the source deployment. The primary continues to refuse writes.
func (w *watcher) leaveSource(ctx context.Context, info topology.Info, reason string) {
	if info.Link != topology.LinkUp && !info.HasKeys && w.hadKeys {
		// Redis has flushed its data for a full sync that did not finish. After REPLICAOF NO ONE, its replicas would sync the
		// empty dataset. Restart Redis instead, to recover the data from the volume or a replica.
		w.restart("Redis has dropped its data, and has not loaded that of the source")
		return
	}
	if w.succeeded(w.local().TakeMasterRole(ctx), "source: this primary cannot stop replicating from it") {
		slog.Info("source: this primary no longer replicates from it: " + reason)
	}
}

// stepPromoted makes the primary stop replicating from the source after the standby application has been promoted.
func (w *watcher) stepPromoted(ctx context.Context, info topology.Info) (pause time.Duration, isServing bool) {
	c := w.cluster
	// Send the new, writable epoch to the replicas. A replica with the old epoch would replicate from the source again if it
	// became the primary. Unreachable replicas read the epoch from the primary when they return.
	poll.Each(info.OnlineUnits(c), func(host string) {
		errlog.Warn(node.RedisAt(c, host).RaiseStandbyEpoch(ctx, w.epoch), "term: it cannot be sent to a replica", "replica", host)
	})
	w.role.isFenced, w.reachedSince = true, time.Time{}
	w.leaveSource(ctx, info, "it is promoted")
	return poll.Fast, false
}

// fenceIfRequested makes this application read-only if a standby application has asked for that. A standby replicates from this
// application, and sends the request when it is being promoted.
//
// The request is confirmed only after every promotable replica has been told that the application is read-only. Otherwise a
// failover could make this application writable again.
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

// repointReplica points the local replica at the current primary if the replica has missed a failover.
//
// Sentinel normally does this, but only while the primary reports role:master. In a standby application, the primary replicates
// from another deployment and reports role:slave.
func (w *watcher) repointReplica(ctx context.Context, info topology.Info) {
	if node.LocalSentinel(w.cluster).Advertises(ctx, info.PrimaryHost) {
		return
	}
	primary, isServing := w.servingSuccessor(ctx)
	if isServing && primary != info.PrimaryHost && w.succeeded(w.local().Demote(ctx, primary), "watch: REPLICAOF failed") {
		slog.Info("watch: this replica has missed a failover, and replicates from the primary again", "primary", primary)
	}
}
