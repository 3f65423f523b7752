package maintenance

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// probe is the health of a pod's Redis and Sentinel.
type probe struct {
	waitPhase                     Phase
	redisRefuses, sentinelRefuses bool // the connection was refused
	sentinelAnswers               bool
	evictsAnyKey                  bool
	hasSuspendedAOF               bool          // of a primary; see topology.Redis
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

var keyCounts = regexp.MustCompile(`(?m)^db\d+:keys=(\d+),expires=(\d+)`)

// evictsAnyKey reports whether the maxmemory-policy in an INFO reply may evict every key that Redis has.
func evictsAnyKey(info string) bool {
	hasLastingKey := slices.ContainsFunc(keyCounts.FindAllStringSubmatch(info, -1), func(db []string) bool { return db[1] != db[2] })
	return strings.Contains(info, "maxmemory_policy:allkeys-") || strings.Contains(info, "maxmemory_policy:volatile-") && !hasLastingKey
}

// probePod queries Redis and Sentinel directly, because Kubernetes marks a new pod ready before Redis has started.
func probePod(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) probe {
	pod, exists := find(pods, name)
	if !exists || pod.IsTerminating() {
		return probe{waitPhase: Starting}
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// If either request fails, treat the pod as still starting.
	text := ""
	replies, redisErr := node.RedisAt(c, host).Query(ctx, node.Command{"INFO", string(node.DefaultSections)})
	if redisErr == nil {
		text, _ = replies[0].(string)
	}
	_, sentinelErr := node.SentinelAt(c, host).State(ctx)
	found := probe{sentinelAnswers: sentinelErr == nil}
	if redisErr == nil {
		found.info, found.evictsAnyKey = topology.ParseInfo(text), evictsAnyKey(text)
	}
	if c.Persists() && found.info.IsMaster() && !found.info.AOFEnabled {
		seen, _ := node.RedisAt(c, host).Observe(ctx) // Without a reply, the AOF does not count.
		found.hasSuspendedAOF = seen.HasSuspendedAOF
	}
	if redisErr != nil || sentinelErr != nil {
		found.waitPhase, found.redisRefuses, found.sentinelRefuses = Starting, node.IsConnRefused(redisErr), node.IsConnRefused(sentinelErr)
	} else if !hasJoined(found.info, service.StageOf(pod.Metadata.Labels)) {
		found.waitPhase = Syncing
	}
	return found
}
