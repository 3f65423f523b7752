package service

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

const probeInterval = 200 * time.Millisecond

// closeClientsAfterSwitch runs on a former primary. It waits, with no time limit, until the primary Service routes to the new
// primary, and then disconnects all clients so that they reconnect there. Changing a Service does not move open connections. A
// client that only reads or publishes gets no error from a replica, so it would otherwise stay on this pod.
func closeClientsAfterSwitch(ctx context.Context, c *config.Cluster) {
	own := node.LocalRedis(c)
	// It is safe to give up if the local Redis does not reply: an unresponsive Redis is restarted, which disconnects its clients.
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
		err := own.Disconnect(ctx, node.NormalClients, node.Subscribers)
		errlog.Warn(err, "primary Service: the clients of the former primary cannot be disconnected")
	}
}
