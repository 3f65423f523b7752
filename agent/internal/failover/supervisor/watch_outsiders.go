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

// An outsider is an external Redis, not one of the units. It may replicate from the primary, and Sentinel then monitors it
// like any replica. These rules keep it from mattering:
//
//   - Eligible units have the lowest priority number, so Sentinel promotes an outsider only if no unit is eligible.
//   - If Sentinel does promote one, the first eligible unit asks for another failover.
//   - An outsider does not count for the write guard.
//   - No unit keeps replicating from an outsider after an operator's REPLICAOF.
//   - The agent never logs in to one.

// UndoneReplicaOf tells the charm that the agent has undone an operator's REPLICAOF on the primary.
type UndoneReplicaOf struct {
	Time    int64  `json:"time"`    // in seconds since 1970
	Address string `json:"address"` // of the Redis that the primary replicated from
	Copied  bool   `json:"copied"`  // the data of that Redis have replaced those of the application
}

// reportOutsiders logs which outsiders replicate from the primary and wakes the charm, when that changes.
func (w *watch) reportOutsiders(info topology.Info) {
	now := info.Outsiders(w.cluster)
	if slices.Equal(now, w.outsiders) {
		return
	}
	w.outsiders = now
	if len(now) == 0 {
		slog.Info("external Redis: only units replicate from this primary")
	} else {
		slog.Warn("external Redis: these replicas are not units", "addresses", strings.Join(now, ","))
	}
	notify.Charm(notify.Soon)
}

// guardIfOutsidersCount guards a primary that accepts writes only because Redis counts outsiders for its write guard.
func (w *watch) guardIfOutsidersCount(ctx context.Context, info topology.Info) error {
	if w.role.guarded || len(info.Outsiders(w.cluster)) == 0 {
		return nil
	}
	needs, err := w.own().Guard(ctx)
	if err != nil {
		return err
	}
	maxLag, err := w.own().Setting(ctx, config.MaxLagSetting)
	if err != nil {
		return err
	}
	unitsInSync := topology.UnitsInSync(w.cluster, info, maxLag)
	if unitsInSync >= needs || info.GoodReplicas < needs {
		return nil
	}
	w.guardAsRestarted(ctx, "external replicas do not count for this primary", "units", unitsInSync, "required", needs)
	// The guard is lifted when enough units are online, and a unit with a stalled link still counts as online.
	return w.own().Disconnect(ctx, node.ReplicaLinks)
}

// leaveOutsider is step for a Redis that replicates from an outsider.
func (w *watch) leaveOutsider(ctx context.Context, info topology.Info) {
	c := w.cluster
	sentinels := node.AskSentinels(ctx, c, c.Peers)
	named, isNamed := topology.MajorityPrimary(c.Peers, sentinels)
	if !isNamed || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver) {
		return
	}
	address := net.JoinHostPort(info.PrimaryHost, strconv.Itoa(info.PrimaryPort))
	switch _, hasOtherPrimary := topology.Successor(c, sentinels); {
	case !c.IsUnit(named):
		w.replaceOutsider(ctx, named, sentinels)
	case hasOtherPrimary:
		if w.succeeded(w.own().StepDown(ctx, named), "external Redis: this replica cannot stop replicating from it") {
			slog.Warn("external Redis: this replica replicates from the primary again", "followed", address, "primary", named)
		}
	case named == c.Host:
		w.undoReplicaOf(ctx, address)
	}
}

// replaceOutsider asks for a failover from an outsider that Sentinel has promoted. Only the first eligible unit asks, because two
// Sentinels would each run a failover. If no unit is eligible, the charm chooses one.
func (w *watch) replaceOutsider(ctx context.Context, outsider string, sentinels []topology.Sentinel) {
	c := w.cluster
	eligible := poll.Filter(c.Peers, func(host string) bool {
		info, err := node.RedisAt(c, host).Info(ctx, node.Replication)
		return err == nil && info.IsEligible()
	})
	if len(eligible) == 0 || eligible[0] != c.Host || time.Since(w.lastFailoverRequest) < topology.FailoverRetry {
		return
	}
	executor := topology.WithLatestEpoch(sentinels).Host
	if requestFailover(ctx, c, executor, "external Redis: the Sentinels have promoted "+outsider, &w.failures) {
		w.lastFailoverRequest = time.Now()
	}
}

// undoReplicaOf makes the primary a primary again after an operator's REPLICAOF. Until Redis has received all data of the
// outsider, it still has its own.
func (w *watch) undoReplicaOf(ctx context.Context, address string) {
	// Sentinel reports a primary that has become a replica as down, and may be about to replace it.
	w.guardAsRestarted(ctx, "this primary was made a replica")
	before, err := w.own().Promote(ctx)
	// Redis refuses while it loads the data of the outsider.
	if !w.succeeded(err, "external Redis: REPLICAOF cannot be undone yet") {
		return
	}
	undone := UndoneReplicaOf{Time: time.Now().Unix(), Address: address, Copied: !before.LinkNeverUp}
	w.aofComplete = false
	slog.Warn("external Redis: REPLICAOF was run on the primary, and is undone", "address", address, "copied", undone.Copied)
	files.WriteReport(config.ReplicaOfReport, undone)
	notify.Charm(notify.Now)
}
