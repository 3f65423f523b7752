// Package owner keeps the Services and the PodDisruptionBudget owned by the StatefulSet.
package owner

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/budget"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
)

// orphan is a charm-created object without an owner reference.
type orphan struct {
	metadata kube.Metadata
	adopt    func(context.Context, kube.Metadata, kube.StatefulSet) error
}

// Restore makes the StatefulSet the owner of the charm's Services and PodDisruptionBudget again. These objects lose their
// owner references when "juju application-storage" recreates the StatefulSet. Without an owner, they would remain after the
// application is removed.
func Restore(ctx context.Context, api *kube.Client, c *config.Cluster) error {
	var orphans []orphan
	services, servicesErr := api.AllServices(ctx)
	for _, each := range services {
		if isOrphan(each.Metadata) && service.IsOwn(c, each.Metadata) {
			orphans = append(orphans, orphan{each.Metadata, api.AdoptService})
		}
	}
	budgets, budgetsErr := api.Budgets(ctx)
	for _, each := range budgets {
		if isOrphan(each.Metadata) && each.Metadata.Name == budget.Name(c) {
			orphans = append(orphans, orphan{each.Metadata, api.AdoptBudget})
		}
	}
	listErr := cmp.Or(servicesErr, budgetsErr) // One kind is restored even if the other cannot be listed.
	if len(orphans) == 0 {
		return listErr
	}
	// Fetch the current StatefulSet instead of copying a pod's owner reference, which may point to a deleted StatefulSet. With
	// such a stale reference, Kubernetes would garbage-collect the Service and release its load balancer address.
	owner, err := api.StatefulSet(ctx)
	if err != nil || owner.Metadata.DeletionTimestamp != "" {
		return err
	}
	for _, each := range orphans {
		switch failed := each.adopt(ctx, each.metadata, owner); {
		case failed == nil:
			slog.Info("owner: restored", "name", each.metadata.Name)
		case !kube.HasCode(failed, http.StatusConflict): // Ignore a conflict: the next pass retries if the owner is still missing.
			err = cmp.Or(err, failed)
		}
	}
	return cmp.Or(listErr, err)
}

func isOrphan(object kube.Metadata) bool {
	return len(object.OwnerReferences) == 0 && object.DeletionTimestamp == ""
}
