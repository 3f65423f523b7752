package service

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

// kube-proxy applies one change of one Service at once, and all others a second later. So shortly before the pause of a handover,
// its target leaves the Service for reads. That starts the second on purpose, and it ends just after the labels have moved: all
// Services then change in one sync. See docs/contribute/design/primary-service.md.

const (
	// targetRole is that of a replica that is about to be promoted. No Service selects it, but the disruption budget still does.
	// Nothing has to undo it: any reconcile of the pod's own agent sets the true role.
	targetRole = "target"
	// lateSync is how long after a change every node has applied it, if it may have just missed a sync.
	lateSync = 1200 * time.Millisecond
	// minSyncPeriod is kube-proxy's default. It counts from the end of a sync, so no node begins the next one sooner.
	minSyncPeriod = time.Second
)

// leaveReads takes this pod out of the Service for reads at a time that a handover has chosen.
func (k *controller) leaveReads(ctx context.Context, due time.Time) error {
	c, name, pods := k.cluster, config.PodOf(k.cluster.Host), k.prepared.pods
	if err := checkMayLeaveReads(pods, name); err != nil {
		return err
	}
	time.Sleep(time.Until(due))
	syncAt := time.Now().Add(minSyncPeriod)
	err := k.prepared.api.Patch(ctx, "pods/"+name, kube.Fields{"metadata": kube.Fields{
		// The version keeps a delayed request from taking the role of the primary away.
		"resourceVersion": pods[name].Metadata.ResourceVersion,
		"labels":          kube.Fields{roleLabel: targetRole},
	}})
	if err == nil {
		pods[name].Metadata.Labels[roleLabel] = targetRole
		k.prepared.syncAt = syncAt
		end, err := node.LocalRedis(c).Subscribe(context.WithoutCancel(ctx), node.MovingChannel, config.StoppingChannel)
		errlog.Warn(err, "primary Service: clients may be disconnected before it has moved on every node")
		k.prepared.moving = time.AfterFunc(targetFor, end)
	}
	return err
}

// labelsMoved lets the handover disconnect the clients once each node has had its tick. But labels that came too late for the
// prepared sync may still have made it on some nodes, a second ahead of the others. Then the handover must wait for those too.
func (p preparation) labelsMoved() {
	if p.moving == nil || !p.moving.Stop() {
		return
	}
	slog.Info("primary Service: the labels have moved", "time_to_sync", time.Until(p.syncAt).Round(time.Millisecond))
	if time.Now().Before(p.syncAt) {
		p.moving.Reset(node.NodeTick + node.NodeSkew)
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
		_, isReady := pod.Status.Conditions.Find("Ready", "True")
		if other != name && pod.Metadata.Labels[roleLabel] == replicaRole && isReady && !pod.IsTerminating() {
			return nil
		}
	}
	return errors.New("no other replica serves reads")
}
