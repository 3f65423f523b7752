package node

import (
	"context"
	"time"
)

// serviceSettleTime is how long every probe must reach the new primary before the primary Service counts as moved. Kubernetes
// applies a second change within a second only after 1.2 s, and until then may route to both pods.
const serviceSettleTime = 1300 * time.Millisecond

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

// ReachesSuccessor opens one connection to the Service, and returns whether it reaches another primary. No reply counts as no.
func (p *ServiceProbe) ReachesSuccessor(ctx context.Context) bool {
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

// HasMoved returns whether the probes so far show that the Service routes only to another primary.
func (p *ServiceProbe) HasMoved() bool {
	return !p.since.IsZero() && time.Since(p.since) >= serviceSettleTime
}
