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

// probe is what the servers of a pod show.
type probe struct {
	lacks                         Phase
	redisRefuses, sentinelRefuses bool // connections
	isNew                         bool // Redis has just started, so a handover passes over it
}

// canTakeOver returns whether the pod counts for the majority, and would be chosen in a handover.
func (p probe) canTakeOver() bool { return p.lacks == "" && !p.isNew }

// probePod asks Redis and Sentinel themselves, because a new pod is ready for Kubernetes before its Redis has started.
func probePod(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) probe {
	if pod, exists := find(pods, name); !exists || pod.IsTerminating() {
		return probe{lacks: Starting}
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// No answer is a state of the pod, which the report names.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	if _, sentinelErr := node.SentinelAt(c, host).State(ctx); redisErr != nil || sentinelErr != nil {
		return probe{lacks: Starting, redisRefuses: node.IsRefused(redisErr), sentinelRefuses: node.IsRefused(sentinelErr)}
	}
	if info.Progress() != topology.HasData {
		return probe{lacks: Copying}
	}
	return probe{isNew: info.Uptime < c.Limits.Ready}
}

// hasNoRedis returns whether Redis is certain not to run, and no pod agent is about to restart it. A timeout or an error reply is
// no evidence, because the pod is deleted for it.
func hasNoRedis(pod kube.Pod, found probe, began time.Time) bool {
	if pod.IsTerminating() {
		return false
	}
	hasRestarted := !pod.RunsSince(redisContainer, began)
	return !pod.Runs(redisContainer) || found.redisRefuses && (found.sentinelRefuses || hasRestarted)
}
