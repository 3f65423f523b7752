package node

import (
	"context"
	"strings"
	"time"

	"pod-agent/internal/config"
)

// A handover has no Kubernetes token, and may run in any container. It and the agents that keep the Services or wake the charm
// learn of each other through subscriptions on each unit's Redis, which end with their process. All use config.StoppingChannel as
// their client name, so that no agent counts them as holders of the handover lock.
const (
	// PromotionChannel always has a subscriber. A message on it tells the pod's agent that a handover is about to promote its Redis.
	PromotionChannel = "redis-k8s:promotion"
	// ServicesChannel has a subscriber if APP-primary is the application's own. A message on it says the same, and asks the agent
	// to leave the Service for reads after that many milliseconds.
	ServicesChannel = "redis-k8s:services"
	// StuckChannel has a subscriber while the pod's agent has tried in vain to route the Services to the primary.
	StuckChannel = "redis-k8s:services-stuck"
	// MovingChannel has a subscriber while the agent of a handover's target knows that some nodes may still route to the old primary.
	MovingChannel = "redis-k8s:services-moving"
	// PauseChannel has a subscriber while clients wait for a handover, and shortly before.
	PauseChannel = "redis-k8s:pause"
)

// HasSubscriber reports whether a channel has a subscriber. It returns false if the request fails.
func (r Redis) HasSubscriber(ctx context.Context, channel string) bool {
	subscribed, err := r.isSubscribed(ctx, channel)
	return err == nil && subscribed
}

// AnnouncePause subscribes to PauseChannel until end is called. Call end even after an error.
func (r Redis) AnnouncePause(ctx context.Context) (end func(), err error) {
	return r.Subscribe(ctx, PauseChannel, config.StoppingChannel)
}

// AnnouncePromotion sends the message of PromotionChannel or ServicesChannel. Only use it on a replica, where it does not enter the
// replication stream.
func (r Redis) AnnouncePromotion(ctx context.Context, channel string, leaveReadsIn time.Duration) error {
	return r.Do(ctx, Command{"PUBLISH", channel, leaveReadsIn.Milliseconds()})
}

// SecondServiceHost returns the DNS name of the Service APP-primary.
func SecondServiceHost(c *config.Cluster) string {
	host, _ := c.ServiceHost()
	return strings.Replace(host, ".", "-primary.", 1)
}
