package maintenance

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
)

// orphan is a charm-created object without an owner reference.
type orphan struct {
	metadata kube.Metadata
	adopt    func(context.Context, kube.Metadata, kube.StatefulSet) error
}

// restoreOwners adds a missing owner reference to the charm's Services and PodDisruptionBudget, with the StatefulSet as the
// owner. The references are lost when "juju application-storage" recreates the StatefulSet. Without an owner, these objects would
// remain after the application is removed.
func restoreOwners(ctx context.Context, api *kube.Client, c *config.Cluster) error {
	orphans, listErr := findOrphans(ctx, api, c)
	if len(orphans) == 0 {
		return listErr
	}
	// Fetch the StatefulSet just before using it; a pod's owner reference could still point to the deleted StatefulSet.
	// Kubernetes would garbage-collect a Service whose owner is deleted, and the Service's load balancer address would be lost.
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

// findOrphans lists the charm's Services and PodDisruptionBudget that have no owner reference. On error it returns partial
// results.
func findOrphans(ctx context.Context, api *kube.Client, c *config.Cluster) ([]orphan, error) {
	var found []orphan
	services, servicesErr := api.AllServices(ctx)
	for _, each := range services {
		if isOrphan(each.Metadata) && service.IsOwn(c, each.Metadata) {
			found = append(found, orphan{each.Metadata, api.AdoptService})
		}
	}
	budgets, budgetsErr := api.Budgets(ctx)
	for _, each := range budgets {
		if isOrphan(each.Metadata) && each.Metadata.Name == budgetName(c) {
			found = append(found, orphan{each.Metadata, api.AdoptBudget})
		}
	}
	return found, cmp.Or(servicesErr, budgetsErr)
}

func isOrphan(object kube.Metadata) bool {
	return len(object.OwnerReferences) == 0 && object.DeletionTimestamp == ""
}
