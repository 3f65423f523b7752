package maintenance

import (
	"context"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/redis/node"
)

// probe is the health of a pod's Redis and Sentinel.
type probe struct {
	waitPhase                     Phase
	redisRefuses, sentinelRefuses bool // the connection was refused
	sentinelAnswers               bool
	info                          topology.Info // zero if Redis does not answer
}

// hasJoined reports whether a refresh may go on after a pod with this Redis and this stage.
func hasJoined(info topology.Info, stage service.Stage) bool {
	switch {
	case info.SyncState() != topology.HasData:
		return false
	case info.IsPrimary():
		return true
	case stage == "":
		// The pod's agent is of charm version 6 or older, or has not labelled the pod yet.
		return info.IsEligible()
	}
	return stage == service.Joined
}

// probePod queries Redis and Sentinel directly, because Kubernetes marks a new pod ready before Redis has started.
func probePod(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) probe {
	pod, exists := find(pods, name)
	if !exists || pod.IsTerminating() {
		return probe{waitPhase: Starting}
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// If either request fails, treat the pod as still starting.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	_, sentinelErr := node.SentinelAt(c, host).State(ctx)
	found := probe{info: info, sentinelAnswers: sentinelErr == nil}
	if redisErr != nil || sentinelErr != nil {
		found.waitPhase, found.redisRefuses, found.sentinelRefuses = Starting, node.IsConnRefused(redisErr), node.IsConnRefused(sentinelErr)
	} else if !hasJoined(info, service.StageOf(pod.Metadata.Labels)) {
		found.waitPhase = Syncing
	}
	return found
}
