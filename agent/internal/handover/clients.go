package handover

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"pod-agent/internal/failure"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
)

const (
	// The old primary is demoted after this long, even if clients are still sent to it. Sentinel would do that after 8 s.
	redirectLimit = 5 * time.Second
	probeInterval = 2 * poll.Fast
)

// redirectClients returns when neither a Sentinel nor the primary Service sends clients to the old primary, which as a replica
// would answer READONLY. The clients need not wait that long: they are disconnected whenever they may find the new primary.
func (h *Handover) redirectClients(ctx context.Context, primary string) {
	var group sync.WaitGroup
	group.Go(func() { h.followService(ctx, node.RedisAt(h.cluster, primary)) })
	for _, host := range h.cluster.PeersAndLeaving() {
		group.Go(func() { h.followSentinel(ctx, node.SentinelAt(h.cluster, host)) })
	}
	group.Wait()
	// A client may have been given the old address just now.
	time.Sleep(poll.Short)
}

// followSentinel waits until a Sentinel records the new primary, which some clients read instead of the advertised one. The
// executor does that only when the other replicas sync with the new primary, which can be a second after the promotion.
func (h *Handover) followSentinel(ctx context.Context, sentinel node.Sentinel) {
	isAdvertised := false
	if !poll.Until(redirectLimit, poll.Fast, func() bool {
		state, err := sentinel.State(ctx)
		if err != nil {
			return true // It sends clients nowhere.
		}
		isRecorded := state.Recorded != h.source
		if isRecorded || !isAdvertised && state.Advertised != h.source {
			isAdvertised = true
			h.disconnectClients(ctx)
		}
		return isRecorded
	}) {
		slog.Warn("handover: a Sentinel has not recorded the new primary yet", "sentinel", sentinel.Host)
	}
}

// followService waits until the primary Service routes only to the new primary. It stops early if the new primary fails: Sentinel
// cannot see that the old one is ineligible until it is demoted, and must not promote it without the latest writes.
func (h *Handover) followService(ctx context.Context, primary node.Redis) {
	probe, err := h.redis.ProbeService(ctx)
	if probe == nil {
		failure.Warn(err, "handover: the primary Service cannot be probed")
		return
	}
	if !poll.Until(redirectLimit, probeInterval, func() bool {
		if !primary.IsPrimary(ctx) {
			slog.Warn("handover: the new primary does not answer as a primary; not waiting for the Service", "primary", primary.Host)
			return true
		}
		if probe.ReachesSuccessor(ctx) {
			h.disconnectClients(ctx)
		}
		return probe.HasMoved()
	}) {
		slog.Warn("handover: the primary Service has not moved yet; its clients may get READONLY")
	}
}

func (h *Handover) disconnectClients(ctx context.Context) {
	h.failures.Note(h.redis.CloseApplications(ctx), "handover: the clients of the old primary cannot be disconnected")
}
