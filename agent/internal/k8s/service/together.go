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
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// kube-proxy applies one change of one Service at once, and all others a second later. So shortly before the pause of a handover,
// its target leaves the Service for reads. That starts the second on purpose, and it ends just after the labels have moved: all
// Services then change in one sync. See docs/contribute/design/primary-service.md.

const (
	// targetRole is that of a replica that is about to be promoted. No Service selects it, but the disruption budget still does.
	// Nothing has to undo it: any reconcile of the pod's own agent sets the true role.
	targetRole = "target"
	// targetFor is how long that reconcile waits for the promotion.
	targetFor = 3 * time.Second
	// headStart is how long the other agents leave the move to that of the new primary.
	headStart = 500 * time.Millisecond
	// lateSync is how long after a change every node has applied it, if it may have just missed a sync.
	lateSync = 1200 * time.Millisecond
	// minSyncPeriod is kube-proxy's default. It counts from the end of a sync, so no node begins the next one sooner.
	minSyncPeriod = time.Second
)

// preparation is what leaveReads leaves to the next reconcile, so that clients wait for nothing but the two label changes.
type preparation struct {
	api         *kube.Client
	connectedAt time.Time
	pods        map[string]kube.Pod // with the label of the target
	syncAt      time.Time           // a change that is sent by then is in kube-proxy's next sync; zero if the pod has not left
	moving      *time.Timer         // ends the subscription to node.MovingChannel
}

// leaveReads takes this pod out of the Service for reads at a time that a handover has chosen. After a failure, the Services only
// move later.
func (k *controller) leaveReads(ctx context.Context, due time.Time) {
	c := k.cluster
	// The labels must not wait for this.
	ctx, cancel := context.WithDeadline(ctx, due.Add(c.Limits.ReplyTimeout/3))
	defer cancel()
	if err := k.labelAsTarget(ctx, due); err != nil {
		slog.Info("primary Service: this pod stays in the Service for reads until its promotion", "reason", err)
	}
	// A request that has timed out may still have been applied.
	k.leftReadsAt, k.reconciledAt = time.Now(), time.Now().Add(targetFor-resyncInterval)
}

// findPrimary returns the host to route to, which most Sentinels name. A promoted target does not wait for more than one, or the
// labels would miss the sync. That Sentinel sends its clients here too, and the handover holds their writes until most agree.
func (k *controller) findPrimary(ctx context.Context) (string, error) {
	c := k.cluster
	if time.Since(k.leftReadsAt) < targetFor && node.LocalRedis(c).IsPrimary(ctx) {
		// Wait only briefly for a silent Sentinel.
		ctx, cancel := context.WithTimeout(ctx, poll.Short)
		defer cancel()
		if slices.ContainsFunc(node.QuerySentinels(ctx, c, c.Peers), func(s topology.Sentinel) bool { return s.Advertised == c.Host }) {
			return c.Host, nil
		}
	}
	return node.FindPrimary(ctx, c)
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

func (k *controller) labelAsTarget(ctx context.Context, due time.Time) error {
	c, name := k.cluster, config.PodOf(k.cluster.Host)
	if !node.LocalRedis(c).HasSubscriber(ctx, config.HandoverChannel) {
		return errors.New("no handover is in progress")
	}
	api, err := k.takePreparation().openAPI(c)
	if err != nil {
		return err
	}
	k.prepared = preparation{api: api, connectedAt: time.Now()}
	pods, err := api.PodsByName(ctx)
	if err != nil {
		return err
	} else if err := checkMayLeaveReads(pods, name); err != nil {
		return err
	}
	time.Sleep(time.Until(due))
	syncAt := time.Now().Add(minSyncPeriod)
	err = api.Patch(ctx, "pods/"+name, kube.Fields{"metadata": kube.Fields{
		// The version keeps a delayed request from taking the role of the primary away.
		"resourceVersion": pods[name].Metadata.ResourceVersion,
		"labels":          kube.Fields{roleLabel: targetRole},
	}})
	if err == nil {
		pods[name].Metadata.Labels[roleLabel] = targetRole
		k.prepared.pods, k.prepared.syncAt = pods, syncAt
		end, err := node.LocalRedis(c).Subscribe(context.WithoutCancel(ctx), node.MovingChannel, config.StoppingChannel)
		errlog.Warn(err, "primary Service: clients may be disconnected before it has moved on every node")
		k.prepared.moving = time.AfterFunc(targetFor, end)
	}
	return err
}

// labelsMoved lets the handover disconnect the clients once its own node routes to this pod. But labels that came too late for the
// prepared sync may still have made it on some nodes, a second ahead of the others. Then the handover must wait for those too.
func (p preparation) labelsMoved() {
	if p.moving == nil || !p.moving.Stop() {
		return
	}
	slog.Info("primary Service: the labels have moved", "time_to_sync", time.Until(p.syncAt).Round(time.Millisecond))
	if p.isAheadOfSync() {
		p.moving.Reset(0)
	} else {
		p.moving.Reset(lateSync)
	}
}

// checkMayLeaveReads returns an error unless the Service for reads has the named pod, and another that stays.
func checkMayLeaveReads(pods map[string]kube.Pod, name string) error {
	if pods[name].Metadata.Labels[roleLabel] != replicaRole {
		return errors.New("it is not labelled as a replica")
	}
	for other, pod := range pods {
		isReady := pod.Status.Conditions.Find("Ready", "True") != nil && !pod.IsTerminating()
		if other != name && pod.Metadata.Labels[roleLabel] == replicaRole && isReady {
			return nil
		}
	}
	return errors.New("no other replica serves reads")
}

func (k *controller) takePreparation() (taken preparation) {
	taken, k.prepared = k.prepared, preparation{}
	return taken
}

// isAheadOfSync reports whether labels that move now can still be part of the prepared sync.
func (p preparation) isAheadOfSync() bool { return time.Now().Before(p.syncAt) }

// listPods returns the application's pods. Ahead of the sync it spares that request: leaveReads has listed them a second ago.
func (p preparation) listPods(ctx context.Context, api *kube.Client) (map[string]kube.Pod, error) {
	if p.isAheadOfSync() {
		return p.pods, nil
	}
	return api.PodsByName(ctx)
}

// openAPI returns the client that leaveReads has connected, so that clients do not wait for a TLS handshake. Otherwise it creates
// one, because Kubernetes rotates the token.
func (p preparation) openAPI(c *config.Cluster) (*kube.Client, error) {
	if p.api != nil && time.Since(p.connectedAt) < resyncInterval {
		return p.api, nil
	} else if p.api != nil {
		p.api.CloseIdleConnections()
	}
	return kube.Open(c.App)
}
