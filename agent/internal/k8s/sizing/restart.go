package sizing

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

// RestartForVolumes replaces the pods if the charm has found that their file systems grow only at a restart. It returns why that
// has to wait, or nil.
func (r Check) RestartForVolumes(ctx context.Context) (*Resize, error) {
	before, err := time.Parse(time.RFC3339, r.Set.Metadata.Annotations[config.RestartRequest])
	isOld := func(pod kube.Pod) bool { return !pod.Metadata.CreationTimestamp.After(before) }
	switch {
	case err != nil || !slices.ContainsFunc(r.Pods, isOld):
		return nil, nil
	case r.IsRecheck():
		return WhyNotRoll(r.Cluster, r.Members(ctx), true), nil
	case r.Set.IsUpdating() || LacksRestart(r.Set, r.Pods...):
		// The StatefulSet's status lags behind a change of the template by another agent.
		return nil, nil
	}
	if obstacle := WhyNotRoll(r.Cluster, r.Members(ctx), false); obstacle != nil {
		return obstacle, nil
	}
	annotations := kube.Fields{RestartAnnotation: time.Now().UTC().Format(time.RFC3339)}
	if err := r.Change(ctx, kube.Fields{}, kube.Fields{"metadata": kube.Fields{"annotations": annotations}}); err != nil {
		return AsRefusal(err)
	}
	slog.Info("size: replacing the pods, because their file systems grow only at a restart")
	return nil, nil
}
