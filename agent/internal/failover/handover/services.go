package handover

import (
	"context"
	"time"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

const (
	// syncPeriod is the time from a change of endpoints until kube-proxy takes the next ones.
	syncPeriod = 1100 * time.Millisecond
	// deletionSyncs is how long the deletion of the primary's pod keeps that limit running. It changes the endpoints of both
	// Services, and only the first is in the first sync.
	deletionSyncs = 2 * syncPeriod
	// The target leaves the Service for reads when Sentinel's INFO of it has this age. The next INFO shows the promotion, and
	// kube-proxy's next sync is as long after that. Clients wait longer anyway, for node.NodeTick.
	leaveReadsAtMS = 400
	// Its agent needs this long to connect to Kubernetes.
	leaveReadsNoticeMS = 300

	notAnnounced = "handover: the Services may move a second later"
)

// prepareServices announces the promotion to the target's agent; see package service. With trust, that agent starts kube-proxy's
// rate limit at a chosen time, so that it ends when all Services are ready to move. Only the first attempt waits for that time.
func (h *Handover) prepareServices(ctx context.Context, sentinel node.Sentinel, target string) {
	redis := node.RedisAt(h.cluster, target)
	if !redis.HasSubscriber(ctx, node.ServicesChannel) {
		h.failures.Record(redis.AnnouncePromotion(ctx, node.PromotionChannel, 0), notAnnounced)
		return
	}
	second := node.SecondServiceHost(h.cluster)
	if h.services = nil; second != "" && node.RedisAt(h.cluster, second).IsPrimary(ctx) {
		h.services = []string{second}
	}
	if len(h.tried) > 1 {
		return
	}
	poll.Until(deletionSyncs+syncPeriod, poll.Fast, func() bool {
		state, err := sentinel.State(ctx) // The caller checks this Sentinel next.
		known, _ := state.Replica(target)
		if err != nil || known.InfoAgeMS > 2*int(syncPeriod.Milliseconds()) {
			return true // It does not ask every second, as just after its start.
		}
		delay := time.Duration(leaveReadsAtMS-known.InfoAgeMS) * time.Millisecond
		if delay < leaveReadsNoticeMS*time.Millisecond || h.isStopping && poll.Since(h.StoppingSince)+delay < deletionSyncs {
			return false
		}
		h.failures.Record(redis.AnnouncePromotion(ctx, node.ServicesChannel, delay), notAnnounced)
		return true
	})
}
