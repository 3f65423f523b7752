package handover

import (
	"context"
	"fmt"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Prepare plans a handover from the primary on host source, without changing anything. It finds the replicas that can take over,
// limited to the hosts in wanted if any are given. If no replica can, the error gives the reason for each replica.
func Prepare(ctx context.Context, c *config.Cluster, source string, wanted ...string) (*Handover, error) {
	sentinels, sentinelErrs := node.SurveySentinels(ctx, c, c.Peers)
	h := &Handover{cluster: c, source: source, redis: sourceRedis(c, source), sentinels: sentinels}
	others := c.Others(source)
	obstacles := poll.All(others, func(host string) error { return h.checkCandidate(ctx, host, sentinels, sentinelErrs[host]) })
	var rejection error
	for i, host := range others {
		if sentinelErrs[host] == nil {
			h.responsive = append(h.responsive, host)
		}
		if obstacles[i] == nil {
			h.candidates = append(h.candidates, host)
		}
		if len(wanted) > 0 && !slices.Contains(wanted, host) {
			continue
		}
		if obstacles[i] == nil {
			h.targets = append(h.targets, host)
		}
		rejection = errlog.Join(rejection, obstacles[i])
	}
	if len(h.targets) > 0 {
		if electable, err := quorum.Electable(ctx, c, h.targets); err == nil {
			h.targets = electable
		} else {
			h.unelectable = err
		}
		h.rankTargets(ctx)
		h.isStopping, h.StoppingSince = h.redis.IsStopping(ctx), poll.Now()
		return h, nil
	}
	for _, host := range config.Without(wanted, others...) {
		rejection = errlog.Join(rejection, fmt.Errorf("%s is not one of the other remaining units", config.ShortName(host)))
	}
	if rejection == nil {
		rejection = fmt.Errorf("%s is the only remaining unit", config.ShortName(source))
	}
	return nil, fmt.Errorf("no replica can take over now: %w", rejection)
}

// CheckFollowers returns an error unless enough other replicas could follow the new primary at once to meet its write guard
// without the old one. It does not wait for units that are stopping themselves.
//
// Only an eligible replica counts: it has the writes that queued up during its sync, and has written its append-only file. Its
// offset must also be within the backlog of each target, which begins at that target's own full sync.
func (h *Handover) CheckFollowers(ctx context.Context) error {
	c := h.cluster
	staying := poll.Filter(c.Others(h.source), func(host string) bool { return !node.RedisAt(c, host).IsStopping(ctx) })
	streams := poll.All(h.candidates, func(host string) topology.Stream {
		info, _ := node.RedisAt(c, host).Info(ctx, node.Replication) // On error, the offset is 0.
		return info.Stream
	})
	needed := min(c.MinReplicas, len(staying)-1)
	for i, target := range h.candidates {
		var followers int
		for j, stream := range streams {
			if j != i && stream.Offset >= streams[i].BacklogFrom {
				followers++
			}
		}
		if followers < needed && slices.Contains(h.targets, target) {
			return fmt.Errorf("too few replicas could follow %s at once: %d of %d", config.ShortName(target), followers, needed)
		}
	}
	return nil
}

// rankTargets puts the best target first. Their data does not differ, because the target catches up while writes are paused.
func (h *Handover) rankTargets(ctx context.Context) {
	if len(h.targets) < 2 {
		return
	}
	// Errors only affect the order; the handover checks its target again.
	own, _ := h.redis.Info(ctx, node.General)
	h.targets = topology.Hosts(topology.Rank(poll.All(h.targets, func(host string) topology.Candidate {
		info, _ := node.RedisAt(h.cluster, host).Info(ctx, node.General)
		return topology.Candidate{Host: host, OtherVersion: info.Server != own.Server}
	})))
}

func sourceRedis(c *config.Cluster, source string) node.Redis {
	if source == c.Host {
		return node.LocalRedis(c)
	}
	return node.RedisAt(c, source)
}

// checkCandidate returns why the Redis on host cannot take over, or nil. sentinelErr is the error from querying its Sentinel.
func (h *Handover) checkCandidate(ctx context.Context, host string, sentinels []topology.Sentinel, sentinelErr error) error {
	name := config.ShortName(host)
	info, infoErr := node.RedisAt(h.cluster, host).Observe(ctx)
	switch verdict := topology.EvaluateTarget(h.cluster, info, h.source, sentinels); verdict {
	case topology.Fit:
		if control.IsBeingReplaced(host, sentinels) {
			// That Sentinel would adopt only the new epoch, and then end its failover by naming the source in that epoch.
			return fmt.Errorf("a Sentinel has not ended its failover from %s", name)
		}
		return nil
	case topology.Unreachable:
		return fmt.Errorf("%s does not answer (%v)", name, errlog.RootCause(infoErr))
	case topology.AlreadyPrimary:
		return fmt.Errorf("%s is a primary", name)
	case topology.HasOtherPrimary:
		return fmt.Errorf("%s replicates from %s", name, config.ShortName(info.PrimaryHost))
	case topology.NotInSync:
		return fmt.Errorf("%s is not in sync", name)
	case topology.NotEligible:
		return fmt.Errorf("%s is not eligible (replica-priority 0)", name)
	case topology.SentinelUnreachable:
		return fmt.Errorf("the Sentinel of %s does not answer (%v)", name, errlog.RootCause(sentinelErr))
	case topology.SentinelDisagrees:
		return fmt.Errorf("the Sentinel of %s does not report %s as a healthy primary", name, config.ShortName(h.source))
	case topology.SentinelBehind:
		return fmt.Errorf("the Sentinel of %s does not know the latest failover", name)
	case topology.Stopping:
		return errStopping(host)
	default:
		return fmt.Errorf("%s: %s", name, verdict)
	}
}

func errStopping(host string) error {
	return fmt.Errorf("the pod of %s is stopping", config.ShortName(host))
}
