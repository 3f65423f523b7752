package supervisor

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// A full Redis accepts subscribers only while writes are paused. Sentinel and a standby need a subscription, but cannot send
// it behind a pause as the agent does. Both keep trying, so the agent slows the writes until they have subscribed.

const (
	// admissionTime covers several attempts of Sentinel, which tries once a second, because one can fall between two pauses.
	admissionTime = 5 * time.Second
	// admissionBackoff spares the clients if the pauses have not helped.
	admissionBackoff = time.Minute
)

// waitingSubscriber finds a client that a Redis may have refused. isWaiting is nil if there is none.
type waitingSubscriber func(context.Context, *config.Cluster) (on node.Redis, isWaiting func() bool)

// admit looks for a subscriber at each signal, and lets it in, until exited is closed.
func admit(ctx context.Context, c *config.Cluster, name string, find waitingSubscriber, signal poll.Signal, exited <-chan struct{}) {
	var failures errlog.Log
	for {
		select {
		case <-exited:
			return
		case <-signal:
		}
		c = c.Reload()
		full, isWaiting := find(ctx, c)
		if isWaiting == nil || !full.RefusesSubscribers(ctx) {
			continue
		}
		var err error
		hasEnded := poll.Until(admissionTime, 0, func() bool {
			err = full.SlowWrites(ctx)
			return err != nil || !isWaiting()
		})
		if !hasEnded {
			slog.Warn("memory: the full primary still refuses a subscriber, although writes were slowed", "subscriber", name)
			poll.Wait(exited, admissionBackoff)
		} else if failures.Record(err, "memory: the full primary cannot be paused for a subscriber", "subscriber", name); err == nil {
			slog.Info("memory: writes were slowed, so that the full primary accepts a subscriber", "subscriber", name)
		}
	}
}

// waitingSentinel finds the local Sentinel while it is disconnected from its primary. Sentinel subscribes anew after each
// failover, reset and restart. Until then it sends PING so rarely that it may report the primary down.
func waitingSentinel(ctx context.Context, c *config.Cluster) (node.Redis, func() bool) {
	disconnectedFrom := func() string {
		// The control loop logs an unreachable Sentinel.
		if state, _ := node.LocalSentinel(c).State(ctx); state.IsDisconnected() {
			return state.Recorded
		}
		return ""
	}
	host := disconnectedFrom()
	if host == "" {
		return node.Redis{}, nil
	}
	return node.RedisAt(c, host), func() bool { return disconnectedFrom() == host }
}

// waitingStandby finds a standby whose request for a fence the local Redis has refused. CLIENT LIST is slow with many clients, so
// it looks only if Redis has refused another SUBSCRIBE since the last time.
func waitingStandby() waitingSubscriber {
	refused := 0
	return func(ctx context.Context, c *config.Cluster) (node.Redis, func() bool) {
		own := node.LocalRedis(c)
		isWaiting := func() bool {
			clients, _ := own.Clients(ctx, node.NormalClients) // The control loop logs an unreachable Redis.
			return slices.ContainsFunc(clients, func(each topology.Client) bool {
				return each.User == config.StandbyUser && each.LastCommand == "subscribe"
			})
		}
		before := refused
		info, _ := own.Info(ctx, node.CommandStats) // Likewise.
		if refused = info.RefusedSubscribes; refused == before || !isWaiting() {
			return own, nil
		}
		return own, isWaiting
	}
}
