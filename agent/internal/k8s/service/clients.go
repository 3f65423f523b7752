package service

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

const probeInterval = 200 * time.Millisecond

// closeClientsAfterSwitch closes all client connections of a former primary once the primary Service routes to the new one,
// however long that takes. An open connection stays with its pod, and a client that only reads or publishes gets no error from a
// replica, so it would not notice the change.
func closeClientsAfterSwitch(ctx context.Context, c *config.Cluster) {
	own := node.LocalRedis(c)
	// An unresponsive Redis gets restarted, which disconnects its clients anyway.
	probe, err := own.ProbeService(ctx)
	if probe == nil {
		errlog.Warn(err, "primary Service: the former primary does not answer; its clients are not disconnected")
		return
	}
	for !probe.HasSettled(ctx) {
		time.Sleep(probeInterval)
		if node.LocalSentinel(c).Advertises(ctx, c.Host) {
			return // This unit is the primary again.
		}
	}
	if own.IsReplica(ctx) {
		errlog.Warn(own.CloseClients(ctx), "primary Service: the clients of the former primary cannot be disconnected")
	}
}
