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

// Checks for a standby or read-only application. See docs/explanation/following.md.

// startTerm returns the latest standby epoch from the volume and cluster.json.
func startTerm(c *config.Cluster) config.Term {
	stored, err := volume.Term()
	errlog.Warn(err, "term: it cannot be read from the volume")
	return max(stored, c.Term)
}

// syncTerm finds the latest standby epoch, persists it and sets it on Redis.
func (w *watch) syncTerm(ctx context.Context, info topology.Info) error {
	told, err := w.own().Term(ctx)
	if err != nil {
		return err
	}
	term := max(w.term, w.cluster.Term, told)
	// Check the primary too: a replica may have missed a promotion, and must know the epoch before it becomes eligible.
	if info.IsReplica() && (term.HoldsWrites() || !info.IsEligible()) {
		theirs, _ := node.RedisAt(w.cluster, info.PrimaryHost).Term(ctx) // If the primary is unreachable, this replica is not in sync anyway.
		term = max(term, theirs)
	}
	if term != told && term.HoldsWrites() {
		// Do not carry the source link or failed commands over from an earlier epoch.
		if info.FollowsSource {
			w.leaveSource(ctx, info, "a new term has started")
			return nil // The next step enters the new epoch, once Redis is a master.
		}
		if err := w.forgetFailedCommands(ctx, info); err != nil {
			return err
		}
	}
	return w.enterTerm(ctx, term, told)
}

// enterTerm persists a standby epoch and then sets it on Redis, whose current one is redisEpoch. It continues after a write
// error, so that a full volume cannot prevent fencing.
func (w *watch) enterTerm(ctx context.Context, term, told config.Term) error {
	if term > w.storedTerm && w.succeeded(volume.StoreTerm(term), "term: it cannot be stored") {
		w.storedTerm = term
	}
	if term > w.term {
		slog.Info("term: a new term has started", "term", term, "holds_writes", term.HoldsWrites())
		// Notify the charm only of epochs that it has not recorded itself.
		if term > w.cluster.Term {
			notify.Charm(notify.Soon)
		}
		w.term = term
	}
	if term == told {
		return nil
	}
	return w.own().RaiseTerm(ctx, term)
}

// stepHeld runs one check of the primary of a read-only application.
func (w *watch) stepHeld(ctx context.Context, info topology.Info) (pause time.Duration, serves bool) {
	c, own := w.cluster, w.own()
	// When the application becomes writable, the primary is unfenced as after a restart.
	w.role.guarded = true
	w.failures.Note(own.RaiseGuard(ctx, config.StartGuard), "write guard: it cannot be raised")
	if info.FollowsSource && info.Link != topology.LinkUp {
		// After a full sync, the AOF is incomplete until it is rewritten.
		w.aofComplete = false
	}
	if info.FollowsSource && !c.FollowsIn(w.term) {
		w.leaveSource(ctx, info, "the application is read-only, and not a standby")
	} else if info.FollowsSource && info.FailedCommands > 0 {
		// Detaching changes the replication ID, which forces a full sync later.
		w.leaveSource(ctx, info, "a replicated command has failed")
	} else if info.Progress() == topology.Waits && w.follower.HasDiverged(c.Source) {
		w.leaveSource(ctx, info, "it may lack writes that this application has")
	} else if info.Progress() != topology.Waits {
		w.linkDownSince = time.Time{}
	} else if w.linkDownSince.IsZero() {
		w.linkDownSince = time.Now()
	} else if time.Since(w.linkDownSince) >= c.Limits.LinkDown {
		w.leaveSource(ctx, info, "there is no link, and replicas get no data meanwhile")
	}
	w.failures.Note(own.DropSilentHolders(ctx), "watch: the holders of the handover lock cannot be checked")
	if !own.IsLocked(ctx) {
		w.failures.Note(own.SetPriority(ctx, config.Eligible), "watch: the priority cannot be set")
		w.followSuccessor(ctx)
		// Sentinel must see this Redis as a master before it can complete a failover.
		if !info.FollowsSource && c.FollowsIn(w.term) && w.follower.Admits(c.Source) && w.isAccepted(ctx) {
			w.joinSource(ctx, info)
		}
	}
	w.failures.Note(w.yieldIfAsked(ctx), "term: a standby cannot be told that this application is fenced")
	w.waitForTerm(ctx)
	return 0, true
}

// waitForTerm sleeps between steps. It returns early if the standby epoch changes, because clients are waiting during a
// promotion.
func (w *watch) waitForTerm(ctx context.Context) {
	poll.Until(time.Second/2, poll.Short, func() bool {
		told, err := w.own().Term(ctx)
		return err == nil && told != w.term
	})
}

// joinSource points the primary at the relay. After a failed replicated command, which would probably recur, it does so only in a
// new standby epoch or after a restart.
func (w *watch) joinSource(ctx context.Context, info topology.Info) {
	if info.FailedCommands > 0 && w.joinedTerm == w.term {
		return
	}
	err := w.forgetFailedCommands(ctx, info)
	if err == nil {
		err = w.own().Do(ctx, node.Command{"REPLICAOF", w.cluster.Local, config.RelayPort})
	}
	if w.succeeded(err, "source: this primary cannot replicate from it") {
		w.joinedTerm = w.term
		slog.Info("source: this primary replicates from it", "term", w.term)
	}
}

// forgetFailedCommands resets the counter of failed replicated commands before a full sync replaces the data.
func (w *watch) forgetFailedCommands(ctx context.Context, info topology.Info) error {
	if info.FailedCommands == 0 {
		return nil
	}
	return w.own().Do(ctx, node.Command{"CONFIG", "RESETSTAT"})
}

// leaveSource detaches the primary from the source. It stays fenced.
func (w *watch) leaveSource(ctx context.Context, info topology.Info, why string) {
	if info.Link != topology.LinkUp && !info.HasKeys && w.hadKeys {
		// An empty master would wipe its replicas. The volume or a replica still has the data.
		w.restart("Redis has dropped its data, and has not loaded that of the source")
		return
	}
	if w.succeeded(w.own().TakeMasterRole(ctx), "source: this primary cannot stop replicating from it") {
		slog.Info("source: this primary no longer replicates from it: " + why)
	}
}

// stepPromoted detaches a primary that still replicates from the source after a promotion.
func (w *watch) stepPromoted(ctx context.Context, info topology.Info) (pause time.Duration, serves bool) {
	c := w.cluster
	// Send the epoch to the replicas, so that none reattaches to the source after a failover. Unreachable ones fetch it when they
	// return.
	poll.Each(info.OnlineUnits(c), func(host string) {
		errlog.Warn(node.RedisAt(c, host).RaiseTerm(ctx, w.term), "term: it cannot be sent to a replica", "replica", host)
	})
	w.role.guarded, w.reachedSince = true, time.Time{}
	w.leaveSource(ctx, info, "it is promoted")
	return poll.Fast, false
}

// yieldIfAsked fences this application for a standby that is being promoted, and confirms that to the standby once no failover
// can undo it.
func (w *watch) yieldIfAsked(ctx context.Context) error {
	c := w.cluster
	if isAsked, err := w.own().IsAskedToYield(ctx); err != nil || !isAsked {
		return err
	}
	if !w.term.HoldsWrites() {
		slog.Warn("term: a standby is being promoted; this application is fenced")
		if err := w.enterTerm(ctx, w.term+1, w.term); err != nil {
			return err
		}
	}
	if w.storedTerm != w.term {
		return fmt.Errorf("term %d is not on the volume", w.term)
	}
	others := config.Without(c.PeersAndLeaving(), c.Host)
	untold := poll.Filter(others, func(host string) bool {
		replica := node.RedisAt(c, host)
		return replica.RaiseTerm(ctx, w.term) != nil || !replica.IsReplica(ctx)
	})
	if guard.Eligibilities(ctx, c, untold, c.Host).Count(topology.Unpromotable) < len(untold) {
		return fmt.Errorf("no answer as a replica from %v", untold)
	}
	return w.own().Do(ctx, node.Command{"PUBLISH", config.YieldChannel, int(w.term)})
}

// turnToPrimary repoints a replica that has missed a failover. Sentinel does not do that on a standby, whose primary is itself a
// replica.
func (w *watch) turnToPrimary(ctx context.Context, info topology.Info) {
	if node.LocalSentinel(w.cluster).Advertises(ctx, info.PrimaryHost) {
		return
	}
	primary, isServing := w.servingSuccessor(ctx)
	if isServing && primary != info.PrimaryHost && w.succeeded(w.own().Demote(ctx, primary), "watch: REPLICAOF failed") {
		slog.Info("watch: this replica has missed a failover, and replicates from the primary again", "primary", primary)
	}
}
