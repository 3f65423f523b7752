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

// restoreOwners makes the StatefulSet the owner of the charm's Services and budget where they have none. "juju
// application-storage" recreates the StatefulSet, which orphans them, and they would outlive the application.
func restoreOwners(ctx context.Context, api *kube.Client, c *config.Cluster) error {
	orphans, listErr := findOrphans(ctx, api, c)
	if len(orphans) == 0 {
		return listErr
	}
	// Read the StatefulSet last, and from the API rather than from a pod's owner reference, which may be stale. If a deleted
	// StatefulSet became the owner, Kubernetes would garbage-collect the Service, and a load balancer would lose its address.
	owner, err := api.StatefulSet(ctx)
	if err != nil || owner.Metadata.DeletionTimestamp != "" {
		return err
	}
	for _, each := range orphans {
		switch failed := each.adopt(ctx, each.metadata, owner); {
		case failed == nil:
			slog.Info("owner: restored", "name", each.metadata.Name)
		case !kube.HasCode(failed, http.StatusConflict): // On conflict, another agent has done it or the next pass retries.
			err = cmp.Or(err, failed)
		}
	}
	return cmp.Or(listErr, err)
}

// findOrphans lists the charm's Services and budget that have no owner. On error it returns partial results.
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
