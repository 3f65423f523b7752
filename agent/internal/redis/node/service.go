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
	// kube-proxy delays the second of two quick changes by up to 1.2 s, so another node may lag this one by that much.
	serviceSettleTime = 1300 * time.Millisecond
)

// ServiceProbe detects when the primary Service has switched to a new primary.
type ServiceProbe struct {
	service Redis
	former  string    // run ID of the old primary
	since   time.Time // start of the current streak of probes that reached the new primary
}

// ProbeService returns a probe that treats this Redis as the old primary, or nil if there is no primary Service.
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

// reachesSuccessor opens connections to the Service concurrently, and reports whether all reach another primary. It returns false
// if the request fails.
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

// RoutesOnlyToSuccessor reports whether the new primary is the Service's only endpoint, by opening 20 connections. If the old
// primary were still an endpoint, the chance of all 20 missing it would be one in a million. Most calls return false, so the
// first batches are small to keep those calls cheap.
func (p *ServiceProbe) RoutesOnlyToSuccessor(ctx context.Context) bool {
	for _, connections := range []int{1, 3, 16} {
		if !p.reachesSuccessor(ctx, connections) {
			return false
		}
	}
	time.Sleep(nodeSkew - time.Since(p.since))
	return true
}

// HasSettled probes once, and reports whether the Service has routed to the new primary long enough for every node's kube-proxy
// to catch up.
func (p *ServiceProbe) HasSettled(ctx context.Context) bool {
	return p.reachesSuccessor(ctx, 1) && time.Since(p.since) >= serviceSettleTime
}
