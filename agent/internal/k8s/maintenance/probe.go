package maintenance

import (
	"context"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
)

// probe is the health of a pod's Redis and Sentinel.
type probe struct {
	waitPhase                     Phase
	redisRefuses, sentinelRefuses bool // the connection was refused
	isNew                         bool // Redis has just started, so a switchover avoids promoting it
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
	// Errors are reported as the Starting phase.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	if _, sentinelErr := node.SentinelAt(c, host).State(ctx); redisErr != nil || sentinelErr != nil {
		return probe{waitPhase: Starting, redisRefuses: node.IsConnRefused(redisErr), sentinelRefuses: node.IsConnRefused(sentinelErr)}
	}
	if info.SyncState() != topology.HasData {
		return probe{waitPhase: Syncing}
	}
	return probe{isNew: info.Uptime < c.Limits.ReadinessDelay}
}

// hasNoRedis reports whether the pod's Redis is definitely down and no agent is about to restart it. The pod may be deleted as a
// result, so only a stopped container or a refused connection counts as down. A timeout or an error reply does not.
func hasNoRedis(pod kube.Pod, found probe, began time.Time) bool {
	if pod.IsTerminating() {
		return false
	}
	hasRestarted := !pod.IsRunningSince(redisContainer, began)
	return !pod.IsRunning(redisContainer) || found.redisRefuses && (found.sentinelRefuses || hasRestarted)
}
