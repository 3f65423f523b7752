package service

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// A handover announces the promotion to its target's agent, which reads from Kubernetes ahead of time, so that clients wait for
// nothing but the changes. It moves one Service by its selector (selector.go), and several together (together.go).

const (
	// targetFor is how long the target's agent waits for the promotion.
	targetFor = 3 * time.Second
	// headStart is how long the other agents leave the move to that of the new primary.
	headStart = 500 * time.Millisecond

	movesLate = "primary Service: it may move a second later"
)

// preparation is what prepare leaves to the next reconcile.
type preparation struct {
	api        *kube.Client // connected, so that clients do not wait for a TLS handshake
	expiresAt  time.Time
	pods       map[string]kube.Pod // nil if they could not be listed
	narrowable *kube.Service
	syncAt     time.Time   // a change that is sent by then is in kube-proxy's next sync; zero if the pod has not left the reads
	moving     *time.Timer // ends the subscription to node.MovingChannel
}

func (p preparation) awaitsPromotion() bool { return time.Now().Before(p.expiresAt) }

// prepare follows the announcement of this pod's promotion. After a failure, the Services only move later.
func (k *controller) prepare(ctx context.Context, leaveReadsAt time.Time) {
	// The promotion comes about then, and the labels must not wait for this.
	ctx, cancel := context.WithDeadline(ctx, leaveReadsAt.Add(k.cluster.Limits.ReplyTimeout*2/3))
	defer cancel()
	if err := k.tryPrepare(ctx, leaveReadsAt); err != nil {
		slog.Info(movesLate, "reason", err)
	}
	// The next reconcile undoes a request that has timed out, and was applied.
	k.announcedAt, k.reconciledAt = time.Now(), time.Now().Add(targetFor-resyncInterval)
}

func (k *controller) tryPrepare(ctx context.Context, leaveReadsAt time.Time) (err error) {
	if !node.LocalRedis(k.cluster).HasSubscriber(ctx, config.HandoverChannel) {
		return errors.New("no handover is in progress")
	}
	taken, err := k.takePreparation()
	if err != nil {
		return err
	}
	k.prepared = preparation{api: taken.api, expiresAt: leaveReadsAt.Add(targetFor)}
	pods, err := taken.api.PodsByName(ctx)
	if err != nil {
		return err
	} else if k.prepared.pods = pods; k.hasOwnSecond {
		return k.leaveReads(ctx, leaveReadsAt)
	}
	return k.prepareNarrowing(ctx)
}

// takePreparation returns the preparation once. Without a current one it opens a new client, because Kubernetes rotates the token.
func (k *controller) takePreparation() (taken preparation, err error) {
	if taken, k.prepared = k.prepared, (preparation{}); taken.awaitsPromotion() {
		return taken, nil
	} else if taken.api != nil {
		taken.api.CloseIdleConnections()
	}
	api, err := kube.Open(k.cluster.App)
	return preparation{api: api}, err
}

// findPrimary returns the host to route to, which most Sentinels name. A promoted target does not wait for more than one. That
// Sentinel sends its clients here too, and the handover holds their writes until most agree.
func (k *controller) findPrimary(ctx context.Context) (string, error) {
	c := k.cluster
	if time.Since(k.announcedAt) < targetFor && node.LocalRedis(c).IsPrimary(ctx) {
		// Wait only briefly for a silent Sentinel.
		ctx, cancel := context.WithTimeout(ctx, poll.Short)
		defer cancel()
		if slices.ContainsFunc(node.QuerySentinels(ctx, c, c.Peers), func(s topology.Sentinel) bool { return s.Advertised == c.Host }) {
			return c.Host, nil
		}
	}
	return node.FindPrimary(ctx, c)
}

// isHeldTarget reports whether a handover has promoted this pod's Redis, and holds its writes. Such a primary has all that its
// predecessor has acknowledged, so it may answer reads before its election.
func (k *controller) isHeldTarget(ctx context.Context) bool {
	own := node.LocalRedis(k.cluster)
	return k.prepared.awaitsPromotion() && own.IsPrimary(ctx) && own.IsSuspended(ctx)
}

// yieldsToTarget reports whether this agent leaves the labels alone for now, because clients wait for a handover. Its requests
// would slow those of the target's agent, and could move the labels back while most Sentinels still name the old primary.
func (k *controller) yieldsToTarget(ctx context.Context, primary string) bool {
	until := k.reconciledAt.Add(2 * resyncInterval) // The process that hands over may be frozen.
	if primary != k.report.RoutesTo {
		if primary == k.cluster.Host {
			return false
		} else if k.replacedAt.IsZero() {
			k.replacedAt = time.Now()
		}
		until = k.replacedAt.Add(headStart)
	}
	return time.Now().Before(until) && node.LocalRedis(k.cluster).HasSubscriber(ctx, node.PauseChannel)
}
