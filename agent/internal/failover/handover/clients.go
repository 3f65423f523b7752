package handover

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	// disconnectLimit is how long clients wait for the primary Service. An outage of the Kubernetes API must not block those that
	// use Sentinel.
	disconnectLimit = 3 * time.Second
	// redirectLimit is how long a handover waits for clients to be routed to the new primary before it demotes the old primary. The
	// limit is below the 8 s after which Sentinel would demote the old primary itself.
	redirectLimit = 5 * time.Second
	// nodePoll is how much later than with kube-proxy alone a node of MicroK8s may learn of a change.
	nodePoll = time.Second
)

// redirect waits for the Sentinels and the primary Service to route clients to the new primary.
type redirect struct {
	*Handover
	primary  node.Redis
	service  *node.ServiceProbe // nil if there is no Service to wait for
	deadline time.Time
}

// redirectClients disconnects the old primary's clients, so that they reconnect to the new primary.
//
// Many clients retry only once. So before disconnecting them, it waits until the Sentinels and every node's Service point to
// the new primary. It waits only for Sentinels on the responsive hosts at this stage, because a timeout would delay every client.
//
// It then waits until no client is routed to the old primary, so that the demotion causes no READONLY errors. All waits share one
// deadline, redirectLimit.
func (h *Handover) redirectClients(ctx context.Context, primary string, responsive []string) {
	service, err := h.redis.ProbeService(ctx, h.services...)
	errlog.Warn(err, "handover: the primary Service cannot be probed")
	r := redirect{h, node.RedisAt(h.cluster, primary), service, poll.Now().Add(redirectLimit)}

	givesUpAt := poll.Now().Add(disconnectLimit)
	isLate := func() bool { return h.hasDisconnected.Load() || poll.Now().After(givesUpAt) }
	r.waitForService(ctx, func(ctx context.Context) bool {
		if isLate() {
			slog.Warn("handover: the primary Service is late; its clients may have to reconnect more than once")
			return true
		} else if !service.RoutesOnlyToSuccessor(ctx) {
			return false
		}
		r.waitForOtherNodes(ctx, isLate)
		return true
	})
	r.waitForSentinels(ctx, responsive)
	h.disconnectClients(ctx)
	h.releaseHooks()

	r.waitForSentinels(ctx, config.Without(h.cluster.PeersAndLeaving(), responsive...))
	r.waitForService(ctx, service.HasSettled)
	closing, cancel := context.WithDeadline(ctx, r.deadline)
	defer cancel()
	if r.service != nil && h.closeClients(closing) {
		// Clients have come back, so some node may lag further.
		polledAt := poll.Now().Add(min(nodePoll, r.deadline.Sub(poll.Now())-poll.Short))
		r.waitForService(ctx, func(context.Context) bool { return poll.Now().After(polledAt) })
	}
	// A client may have been given the old address just now.
	poll.Sleep(poll.Short)
}

// disconnectClients closes the connections of the old primary's clients, unless that has been done.
func (h *Handover) disconnectClients(ctx context.Context) {
	if !h.hasDisconnected.Load() {
		h.closeClients(ctx)
		h.hasDisconnected.Store(true)
		slog.Info("handover: the clients are disconnected", "paused", poll.Since(h.pausedAt).Round(time.Millisecond))
	}
}

func (h *Handover) closeClients(ctx context.Context) (wasUsed bool) {
	wasUsed, err := h.redis.CloseAppClients(ctx, h.workers.spare)
	errlog.Warn(err, "handover: the clients of the old primary cannot be disconnected")
	return wasUsed
}

// waitForOtherNodes waits until every Kubernetes node should route as this one does. That takes a whole tick from now, unless the
// target's agent counts it from its last change.
func (r *redirect) waitForOtherNodes(ctx context.Context, isLate func() bool) {
	skew := node.NodeTick + node.NodeSkew/2
	for !isLate() && r.primary.HasSubscriber(ctx, node.MovingChannel) {
		skew = node.NodeSkew
		poll.Sleep(poll.Fast)
	}
	poll.Sleep(skew - r.service.RoutedFor())
}

// waitForSentinels waits until SENTINEL MASTER shows the new primary on each host. Some clients use that command for discovery.
// On the Sentinel that runs the failover, the reply changes only after the other replicas have been reconfigured.
func (r *redirect) waitForSentinels(ctx context.Context, hosts []string) {
	poll.Each(hosts, func(host string) {
		if !poll.Until(r.deadline.Sub(poll.Now()), poll.Fast, func() bool {
			state, err := node.SentinelAt(r.cluster, host).State(ctx)
			return err != nil || state.Recorded != r.source // An unreachable Sentinel cannot misdirect clients.
		}) {
			slog.Warn("handover: a Sentinel has not recorded the new primary yet", "sentinel", host)
		}
	})
}

// waitForService polls the primary Service until check passes or the deadline expires.
//
// It stops early if the new primary fails, so that the caller can demote the old primary quickly. The old primary lacks the
// latest writes and must not be promoted again. It has replica-priority 0, but Sentinel sees that only after the demotion.
func (r *redirect) waitForService(ctx context.Context, check func(context.Context) bool) {
	probing, cancel := context.WithDeadline(ctx, r.deadline)
	defer cancel()
	for r.service != nil && !check(probing) {
		switch {
		case !r.primary.IsPrimary(ctx):
			slog.Warn("handover: the new primary does not answer as a primary; not waiting for the Service", "primary", r.primary.Host)
			r.service = nil
		case poll.Now().After(r.deadline):
			slog.Warn("handover: the primary Service has not moved yet; its clients may get READONLY")
			r.service = nil
		default:
			poll.Sleep(poll.Fast)
		}
	}
}

// holdHooks keeps the agents on hosts from waking the charm until release is called, which may be repeated. Without a working
// Service it does nothing, because clients then learn of the new primary from a hook.
func (h *Handover) holdHooks(ctx context.Context, hosts []string) (release func()) {
	if h.isServiceStuck(ctx, hosts) {
		return func() {}
	}
	ends := poll.All(hosts, func(host string) func() {
		end, err := node.RedisAt(h.cluster, host).AnnouncePause(ctx)
		h.failures.Record(err, "handover: hooks may run during the pause", "unit", host)
		return end
	})
	return func() {
		for _, end := range ends {
			end()
		}
		ends = nil
	}
}

// isServiceStuck reports whether the agents of all hosts have failed to move the primary Service. Any one could do it.
func (h *Handover) isServiceStuck(ctx context.Context, hosts []string) bool {
	isStuck := func(host string) bool { return node.RedisAt(h.cluster, host).HasSubscriber(ctx, node.StuckChannel) }
	return len(poll.Filter(hosts, isStuck)) == len(hosts)
}
