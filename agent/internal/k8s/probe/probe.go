// Package probe asks the servers of a pod whether a rollout may go on.
package probe

import (
	"context"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// Phase is the current stage of a rollout.
type Phase string

const (
	Starting Phase = "starting" // the pod's Redis or Sentinel is unreachable
	Syncing  Phase = "copying"  // the pod cannot take over yet
)

// Func is Pod, except in tests.
type Func func(context.Context, *config.Cluster, []kube.Pod, string) Result

// Result is the health of a pod's Redis and Sentinel.
type Result struct {
	WaitPhase                     Phase
	RedisRefuses, SentinelRefuses bool // the connection was refused
	SentinelAnswers               bool
	HasSuspendedAOF               bool          // of a primary; see topology.Redis
	Info                          topology.Info // zero if Redis does not answer
}

// Member is a pod of the StatefulSet with the state of its servers.
type Member struct {
	Name string
	Pod  kube.Pod // zero if it is missing
	Result
}

func (m Member) HasData() bool {
	state := m.Info.SyncState()
	return state == topology.HasData || state == topology.Disconnected && m.Info.HasKeys
}

func (m Member) IsRedisDown() bool {
	return m.RedisRefuses || m.Info.RunID == "" && !m.Pod.IsRunning(kube.RedisContainer)
}

// EvictsAnyKey reports whether the maxmemory-policy may evict every key that Redis has.
func (r Result) EvictsAnyKey() bool {
	return strings.HasPrefix(r.Info.Policy, "allkeys-") || strings.HasPrefix(r.Info.Policy, "volatile-") && !r.Info.HasLastingKeys
}

// hasJoined reports whether a refresh may go on after a pod with this Redis and this stage.
func hasJoined(c *config.Cluster, info topology.Info, stage service.Stage) bool {
	switch {
	case info.SyncState() != topology.HasData:
		return false
	case info.IsPrimary():
		return true
	case stage == "":
		// The pod's agent has not labelled the pod yet.
		return (&topology.Redis{Info: info}).MayBeHandedOverTo(c)
	}
	return stage == service.Joined
}

// Pod queries Redis and Sentinel directly, because Kubernetes marks a new pod ready before Redis has started.
func Pod(ctx context.Context, c *config.Cluster, pods []kube.Pod, name string) Result {
	pod, exists := kube.FindPod(pods, name)
	if !exists || pod.IsTerminating() {
		return Result{WaitPhase: Starting}
	}
	host := name + strings.TrimPrefix(c.Host, config.PodOf(c.Host))
	// If either request fails, treat the pod as still starting.
	info, redisErr := node.RedisAt(c, host).Info(ctx, node.DefaultSections)
	_, sentinelErr := node.SentinelAt(c, host).State(ctx)
	found := Result{Info: info, SentinelAnswers: sentinelErr == nil}
	if c.Persists() && found.Info.IsMaster() && !found.Info.AOFEnabled {
		seen, _ := node.RedisAt(c, host).Observe(ctx) // Without a reply, the AOF does not count.
		found.HasSuspendedAOF = seen.HasSuspendedAOF
	}
	if redisErr != nil || sentinelErr != nil {
		found.WaitPhase, found.RedisRefuses, found.SentinelRefuses = Starting, node.IsConnRefused(redisErr), node.IsConnRefused(sentinelErr)
	} else if !hasJoined(c, found.Info, service.StageOf(pod.Metadata.Labels)) {
		found.WaitPhase = Syncing
	}
	return found
}
