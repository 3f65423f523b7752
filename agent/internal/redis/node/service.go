package node

import (
	"context"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/poll"
)

const (
	// NodeSkew is how much slower than this Kubernetes node another may be to apply a change that both have begun.
	NodeSkew = 100 * time.Millisecond
	// NodeTick is how much later another node may begin: Cilium applies changes at each node's own tick.
	NodeTick = 500 * time.Millisecond
	// Time for a Service change to reach every Kubernetes node. kube-proxy delays a change by up to 1.2 s if it closely follows
	// another change.
	serviceSettleTime = 1300 * time.Millisecond
)

// ServiceProbe detects when the primary Service has switched to a new primary.
type ServiceProbe struct {
	cluster *config.Cluster
	hosts   []string  // of the Services
	former  string    // run ID of the old primary
	since   time.Time // time when probes began to reach the new primary; reset to zero when a probe does not
}

// ProbeService returns a probe that detects when the primary Service stops routing to this Redis and reaches a new primary. It
// returns nil outside Kubernetes, where there is no Service. The probe also waits for any further Services.
func (r Redis) ProbeService(ctx context.Context, further ...string) (*ServiceProbe, error) {
	host, exists := r.cluster.ServiceHost()
	if !exists {
		return nil, nil
	}
	info, err := r.Info(ctx, General)
	if err != nil {
		return nil, err
	}
	return &ServiceProbe{cluster: r.cluster, hosts: append([]string{host}, further...), former: info.RunID}, nil
}

// reachesSuccessor opens several connections at once, at least one to each Service, and reports whether all of them reach the new
// primary. It returns false if any request fails.
func (p *ServiceProbe) reachesSuccessor(ctx context.Context, connections int) bool {
	misses := poll.Filter(slices.Repeat(p.hosts, max(1, connections/len(p.hosts))), func(host string) bool {
		info, err := RedisAt(p.cluster, host).Info(ctx, DefaultSections)
		return err != nil || !info.IsPrimary() || info.RunID == p.former
	})
	if len(misses) > 0 {
		p.since = time.Time{}
		return false
	}
	if p.since.IsZero() {
		p.since = poll.Now()
	}
	return true
}

// RoutesOnlyToSuccessor reports whether the new primary is the Service's only endpoint. It opens 20 connections and checks that
// all of them reach the new primary. The chance of a false positive is about one in a million, or in a thousand if only one of two
// Services lags. Most calls return false, so the check starts with small batches and stops at the first batch that fails.
func (p *ServiceProbe) RoutesOnlyToSuccessor(ctx context.Context) bool {
	for _, connections := range []int{1, 3, 16} {
		if !p.reachesSuccessor(ctx, connections) {
			return false
		}
	}
	return true
}

// RoutedFor returns how long all probes have reached the new primary. Call it only after a probe that has.
func (p *ServiceProbe) RoutedFor() time.Duration { return poll.Since(p.since) }

// HasSettled reports whether the Service has routed to the new primary for at least serviceSettleTime. By then, kube-proxy should
// have applied the change on every Kubernetes node. Each call opens one test connection.
func (p *ServiceProbe) HasSettled(ctx context.Context) bool {
	return p.reachesSuccessor(ctx, 1) && p.RoutedFor() >= serviceSettleTime
}
