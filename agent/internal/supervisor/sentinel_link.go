package supervisor

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Sentinel subscribes to the primary anew after each failover, reset and restart. If a full Redis refuses that, Sentinel counts as
// disconnected from it, and sends PING so rarely that it may report the primary down. Redis accepts subscribers while writes are
// paused, and Sentinel tries once a second. So the agent slows the writes until its Sentinel has subscribed.

const (
	// admissionTime covers several attempts of Sentinel, because one can fall between two pauses.
	admissionTime = 5 * time.Second
	// admissionBackoff spares the clients if the pauses have not helped.
	admissionBackoff = time.Minute
)

// admitSentinel does that each time that the local Sentinel is seen disconnected, until exited is closed.
func admitSentinel(ctx context.Context, c *config.Cluster, disconnected poll.Signal, exited <-chan struct{}) {
	var failures errlog.Log
	for {
		select {
		case <-exited:
			return
		case <-disconnected:
		}
		c = c.Reload()
		host := disconnectedFrom(ctx, c)
		if host == "" || !node.RedisAt(c, host).RefusesSubscribers(ctx) {
			continue
		}
		var err error
		hasEnded := poll.Until(admissionTime, 0, func() bool {
			err = node.RedisAt(c, host).SlowWrites(ctx)
			return err != nil || disconnectedFrom(ctx, c) != host
		})
		failures.Record(err, "memory: the full primary refuses this Sentinel's subscription, and cannot be paused for it")
		if !hasEnded {
			slog.Warn("memory: this Sentinel stays disconnected from the full primary", "primary", config.ShortName(host))
			poll.Wait(exited, admissionBackoff)
		} else if err == nil {
			slog.Info("memory: writes were slowed, so that this Sentinel could subscribe to the full primary")
		}
	}
}

// disconnectedFrom returns the primary of the local Sentinel if one of its links to it is down, and otherwise "".
func disconnectedFrom(ctx context.Context, c *config.Cluster) string {
	state, _ := node.LocalSentinel(c).State(ctx) // The control loop logs an unreachable Sentinel.
	if !state.IsDisconnected() {
		return ""
	}
	return state.Recorded
}
