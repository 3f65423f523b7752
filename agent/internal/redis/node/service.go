package node

import (
	"context"
	"slices"
	"time"

	"pod-agent/internal/util/poll"
)

const (
	// The kube-proxy of a client's node may apply a change a little later than that of this node.
	nodeSkew = 100 * time.Millisecond
	// Each node applies a second change within a second only after 1.2 s, so another node may be that far behind this one.
	serviceSettleTime = 1300 * time.Millisecond
)

// ServiceProbe observes how the primary Service moves away from a Redis.
type ServiceProbe struct {
	service Redis
	former  string    // run ID
	since   time.Time // of the first probe in a row that reached another primary
}

// ProbeService returns a probe for the move away from this Redis. Without a primary Service it returns nil.
func (r Redis) ProbeService(ctx context.Context) (*ServiceProbe, error) {
	host, exists := r.cluster.ServiceHost()
	if !exists {
		return nil, nil
	}
	info, err := r.Info(ctx, General)
	if err != nil {
		return nil, err
	}
	return &ServiceProbe{service: RedisAt(r.cluster, host), former: info.RunID}, nil
}

// reachesSuccessor opens connections to the Service concurrently, and returns whether all reach another primary. No reply counts
// as no.
func (p *ServiceProbe) reachesSuccessor(ctx context.Context, connections int) bool {
	misses := poll.Filter(slices.Repeat([]string{p.service.Host}, connections), func(string) bool {
		info, err := p.service.Info(ctx, DefaultSections)
		return err != nil || !info.IsPrimary() || info.RunID == p.former
	})
	if len(misses) > 0 {
		p.since = time.Time{}
		return false
	}
	if p.since.IsZero() {
		p.since = time.Now()
	}
	return true
}

// RoutesOnlyToSuccessor returns whether the Service has another primary as its only endpoint. A Service with two endpoints picks
// one at random, so it passes these 20 probes once in a million times. Most checks fail, so the first batches are small.
func (p *ServiceProbe) RoutesOnlyToSuccessor(ctx context.Context) bool {
	for _, connections := range []int{1, 3, 16} {
		if !p.reachesSuccessor(ctx, connections) {
			return false
		}
	}
	time.Sleep(nodeSkew - time.Since(p.since))
	return true
}

// HasSettled probes once, and returns whether the probes have reached another primary long enough for all nodes to follow.
func (p *ServiceProbe) HasSettled(ctx context.Context) bool {
	return p.reachesSuccessor(ctx, 1) && time.Since(p.since) >= serviceSettleTime
}
