package supervisor

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// An external Redis is one that is not a unit. It may replicate from the primary, and Sentinel then monitors it
// like any replica. These rules make that harmless:
//
//   - Eligible units have the lowest priority number, so Sentinel promotes an external Redis only if no unit is eligible.
//   - If Sentinel does promote one, the first eligible unit asks for another failover.
//   - An external Redis does not count towards min-replicas-to-write.
//   - No unit keeps replicating from an external Redis after an operator's REPLICAOF.
//   - The agent never authenticates to an external Redis.

// UndoneReplicaOf tells the charm that the agent has undone an operator's REPLICAOF on the primary.
type UndoneReplicaOf struct {
	Time    int64  `json:"time"`    // Unix time in seconds
	Address string `json:"address"` // address given to REPLICAOF
	Copied  bool   `json:"copied"`  // Redis had already synced from Address, which replaced the application's data
}

// reportExternalReplicas logs changes to the set of external replicas and notifies the charm.
func (w *watcher) reportExternalReplicas(info topology.Info) {
	now := info.ExternalReplicas(w.cluster)
	if slices.Equal(now, w.externalReplicas) {
		return
	}
	w.externalReplicas = now
	if len(now) == 0 {
		slog.Info("external Redis: only units replicate from this primary")
	} else {
		slog.Warn("external Redis: these replicas are not units", "addresses", strings.Join(now, ","))
	}
	notify.Charm(notify.Soon)
}

// fenceIfExternalReplicasCount fences a primary that satisfies min-replicas-to-write only because of external replicas.
func (w *watcher) fenceIfExternalReplicasCount(ctx context.Context, info topology.Info) error {
	if w.role.isFenced || len(info.ExternalReplicas(w.cluster)) == 0 {
		return nil
	}
	required, err := w.local().Guard(ctx)
	if err != nil {
		return err
	}
	maxLag, err := w.local().Setting(ctx, config.MaxLagSetting)
	if err != nil {
		return err
	}
	unitsInSync := topology.UnitsInSync(w.cluster, info, maxLag)
	if unitsInSync >= required || info.GoodReplicas < required {
		return nil
	}
	w.fenceUntilAccepted(ctx, "external replicas do not count for this primary", "units", unitsInSync, "required", required)
	// Close the replication links. Otherwise INFO would still list stalled replicas as online, and allowWrites would let the
	// primary accept writes again.
	return w.local().Disconnect(ctx, node.ReplicaLinks)
}

// leaveExternalPrimary handles a local Redis that replicates from an external Redis.
func (w *watcher) leaveExternalPrimary(ctx context.Context, info topology.Info) {
	c := w.cluster
	sentinels := node.QuerySentinels(ctx, c, c.Peers)
	named, isNamed := topology.MajorityPrimary(c.Peers, sentinels)
	if !isNamed || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver) {
		return
	}
	address := net.JoinHostPort(info.PrimaryHost, strconv.Itoa(info.PrimaryPort))
	switch _, hasOtherPrimary := topology.Successor(c, sentinels); {
	case !c.IsUnit(named):
		w.replaceExternalPrimary(ctx, named, sentinels)
	case hasOtherPrimary:
		if w.succeeded(w.local().StepDown(ctx, named), "external Redis: this replica cannot stop replicating from it") {
			slog.Warn("external Redis: this replica replicates from the primary again", "followed", address, "primary", named)
		}
	case named == c.Host:
		w.undoReplicaOf(ctx, address)
	}
}

// replaceExternalPrimary requests another failover after Sentinel has promoted a Redis outside this application. To avoid
// concurrent failovers, only the first unit with a non-zero replica-priority sends the request. If every unit has priority 0,
// nothing happens until the charm makes a unit promotable.
func (w *watcher) replaceExternalPrimary(ctx context.Context, external string, sentinels []topology.Sentinel) {
	c := w.cluster
	eligible := poll.Filter(c.Peers, func(host string) bool {
		info, err := node.RedisAt(c, host).Info(ctx, node.Replication)
		return err == nil && info.IsEligible()
	})
	if len(eligible) == 0 || eligible[0] != c.Host || time.Since(w.lastFailoverRequest) < topology.FailoverRetry {
		return
	}
	executor := topology.WithLatestEpoch(sentinels).Host
	if requestFailover(ctx, c, executor, "external Redis: the Sentinels have promoted "+external, &w.failures) {
		w.lastFailoverRequest = time.Now()
	}
}

// undoReplicaOf runs REPLICAOF NO ONE on a primary that an operator has made a replica of an external Redis. The application's
// data survives if the primary has not yet received the whole RDB file from the external Redis.
func (w *watcher) undoReplicaOf(ctx context.Context, address string) {
	// Block writes first, because a failover may be about to start: Sentinel treats a primary in the replica role as down.
	w.fenceUntilAccepted(ctx, "this primary was made a replica")
	before, err := w.local().Promote(ctx)
	// Redis rejects REPLICAOF NO ONE while it loads the external data.
	if !w.succeeded(err, "external Redis: REPLICAOF cannot be undone yet") {
		return
	}
	undone := UndoneReplicaOf{Time: time.Now().Unix(), Address: address, Copied: !before.LinkNeverUp}
	w.aofComplete = false
	slog.Warn("external Redis: REPLICAOF was run on the primary, and is undone", "address", address, "copied", undone.Copied)
	files.WriteReport(config.ReplicaOfReport, undone)
	notify.Charm(notify.Now)
}
