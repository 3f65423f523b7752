package maintenance

import (
	"context"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
)

// probe is the health of a pod's Redis and Sentinel.
type probe struct {
	waitPhase                     Phase
	redisRefuses, sentinelRefuses bool // the connection was refused
	isNew                         bool // Redis started too recently to be a preferred switchover target
}

// canTakeOver reports whether the pod could become the primary: its Sentinel is up, and its Redis is in sync and has not just
// started.
func (p probe) canTakeOver() bool { return p.waitPhase == "" && !p.isNew }

// probePod queries Redis and Sentinel directly, because Kubernetes marks a new pod ready before Redis has started.
func probePod(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) probe {
	if pod, exists := find(pods, name); !exists || pod.IsTerminating() {
		return probe{waitPhase: Starting}
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// If either request fails, treat the pod as still starting.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	if _, sentinelErr := node.SentinelAt(c, host).State(ctx); redisErr != nil || sentinelErr != nil {
		return probe{waitPhase: Starting, redisRefuses: node.IsConnRefused(redisErr), sentinelRefuses: node.IsConnRefused(sentinelErr)}
	}
	if info.SyncState() != topology.HasData {
		return probe{waitPhase: Syncing}
	}
	return probe{isNew: info.Uptime < c.Limits.ReadinessDelay}
}
