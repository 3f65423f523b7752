package service

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/node"
)

const (
	// The Service counts as switched after so many probes in a row reach the primary. For a second it may route to both pods.
	switchedProbes = 6
	probeInterval  = 300 * time.Millisecond
)

// closeClientsAfterSwitch closes all client connections of a former primary once the primary Service routes to the new one,
// however long that takes. An open connection stays with its pod, and a client that only reads or publishes gets no error from a
// replica, so it would not notice the change.
func closeClientsAfterSwitch(ctx context.Context, c *config.Cluster) {
	host, exists := c.ServiceHost()
	if !exists {
		return
	}
	for streak := 0; streak < switchedProbes; {
		time.Sleep(probeInterval)
		if node.RedisAt(c, host).IsPrimary(ctx) {
			streak++
		} else {
			streak = 0
		}
	}
	if own := node.LocalRedis(c); own.IsReplica(ctx) {
		failure.Warn(own.CloseClients(ctx), "primary Service: the clients of the former primary cannot be disconnected")
	}
}
