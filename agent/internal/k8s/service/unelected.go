package service

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// A primary that has not won its election may lack acknowledged writes. It refuses writes, but would answer reads without them.
// So it does not get the role label, and loses it if it has to wait.

// StandingOf asks the agent of a primary about its election.
type StandingOf func(ctx context.Context, c *config.Cluster, primary string) topology.Standing

// unelected is the state while the Sentinels name such a primary.
type unelected struct {
	since      time.Time
	isUnrouted bool // no pod has the role
}

// mayBeUnelected reports whether the standing of the current primary must be checked. Only its own agent sees that change.
func (k *controller) mayBeUnelected() bool {
	own, _ := status.OfRedis.Read() // A missing file reports nothing.
	return own.AwaitsQuorum || !k.unelected.since.IsZero()
}

// withhold keeps the Services from a primary that is not elected. If it does, it returns the delay until the next step.
func (k *controller) withhold(ctx context.Context, primary string) (delay time.Duration, isWithheld bool) {
	c, u := k.cluster, &k.unelected
	standing := k.standingOf(ctx, c, primary)
	if standing == topology.Unanswered {
		// Only an elected primary accepts writes, and one that is down answers no read.
		standing = topology.Elected
		if r, _ := node.RedisAt(c, primary).Observe(ctx); r.IsPrimary() && !r.AcceptsWrites(r.Guard) {
			standing = topology.Electing
		}
	}
	if standing == topology.Elected || standing == topology.Electing && primary == k.report.RoutesTo && !u.isUnrouted {
		if u.isUnrouted {
			k.reconciledAt = time.Time{}
		}
		*u = unelected{}
		return 0, false
	} else if u.since.IsZero() {
		u.since = time.Now()
	}
	if standing == topology.Electing && time.Since(u.since) < c.Pause() {
		return poll.Fast, true
	} else if u.isUnrouted && k.stage == k.labelled {
		return poll.Long, true
	}
	err := k.unroute(ctx)
	if k.failures.Record(err, "primary Service: it cannot be taken from a primary that is not elected"); err != nil {
		return checkInterval, true
	} else if !u.isUnrouted {
		slog.Info("primary Service: it routes to no pod until the primary is elected", "pod", config.PodOf(primary))
	}
	u.isUnrouted, k.labelled = true, k.stage
	return poll.Long, true
}

// unroute takes the primary's role from every pod.
func (k *controller) unroute(ctx context.Context) error {
	prepared, err := k.takePreparation()
	if err != nil {
		return err
	}
	api := prepared.api
	defer api.CloseIdleConnections()
	pods, err := api.PodsByName(ctx)
	if err != nil {
		return err
	}
	return relabel(ctx, api, pods, newLabels(pods, "", config.PodOf(k.cluster.Host), k.stage), time.Time{}, "")
}
