package notify

import (
	"context"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// podState is what a hook would find in the local Redis and Sentinel.
type podState struct {
	summary       string // for detecting changes
	isHealthy     bool
	isGettingData bool // Redis is receiving or loading its data, or writing the AOF without which it cannot be promoted
}

// observePod checks the local Redis and Sentinel. A healthy Sentinel must know units-1 replicas and units-1 other Sentinels.
func observePod(ctx context.Context, units int) podState {
	cluster, err := config.Load()
	if err != nil {
		return podState{}
	}
	// An unreachable server yields a zero value, which counts as unhealthy.
	redis, _ := node.LocalRedis(cluster).Info(ctx, node.DefaultSections)
	sentinel, _ := node.LocalSentinel(cluster).State(ctx)
	return describePod(redis, sentinel, node.LocalSentinel(cluster).HasQuorum(ctx), units)
}

func describePod(redis topology.Info, sentinel topology.Sentinel, hasQuorum bool, units int) podState {
	writesFirstAOF := redis.IsReplica() && !redis.IsEligible() && (redis.AOFRewriting || redis.AOFRewriteDue)
	// One of two units has priority 0 also when it is healthy.
	isFit := redis.IsEligible() || units < 3 && !writesFirstAOF
	pod := podState{isGettingData: redis.Loading || redis.Syncing || writesFirstAOF}
	pod.summary = fmt.Sprintln(
		redis.Role, redis.PrimaryHost, redis.Link, isFit, len(redis.Replicas), redis.HasGuard, redis.GoodReplicas,
		sentinel.Flags, sentinel.Recorded, sentinel.Quorum, sentinel.NumReplicas, sentinel.NumOtherSentinels, hasQuorum,
		// The charm needs no hook between the phases of a replica's sync.
		redis.IsPrimary() && redis.Loading, redis.IsPrimary() && redis.AOFEnabled, redis.LastAOFWrite,
	)
	lacksReplicas := redis.IsMaster() && redis.HasGuard && redis.GoodReplicas == 0 // It refuses writes, as after a restore.
	serves := !redis.Loading && (redis.IsPrimary() && !lacksReplicas || redis.Link == topology.LinkUp && isFit)
	pod.isHealthy = serves && hasQuorum && sentinel.NumReplicas == units-1 && sentinel.NumOtherSentinels == units-1
	return pod
}
