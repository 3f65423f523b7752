package node

import (
	"context"
	"time"
)

const (
	// A Service with two endpoints picks one at random, so it passes this many probes in a row once in a million times.
	serviceSamples = 20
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

// reachesSuccessor opens one connection to the Service, and returns whether it reaches another primary. No reply counts as no.
func (p *ServiceProbe) reachesSuccessor(ctx context.Context) bool {
	info, err := p.service.Info(ctx, DefaultSections)
	if err != nil || !info.IsPrimary() || info.RunID == p.former {
		p.since = time.Time{}
		return false
	}
	if p.since.IsZero() {
		p.since = time.Now()
	}
	return true
}

// RoutesOnlyToSuccessor returns whether the Service, as seen from this node, has another primary as its only endpoint.
func (p *ServiceProbe) RoutesOnlyToSuccessor(ctx context.Context) bool {
	for range serviceSamples {
		if !p.reachesSuccessor(ctx) {
			return false
		}
	}
	return true
}

// HasSettled probes once, and returns whether the probes have reached another primary long enough for all nodes to follow.
func (p *ServiceProbe) HasSettled(ctx context.Context) bool {
	return p.reachesSuccessor(ctx) && time.Since(p.since) >= serviceSettleTime
}
