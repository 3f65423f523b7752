package maintenance

import (
	"context"
	"log/slog"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

// maxUnavailable returns how many units can be evicted at once while a majority of Sentinels stays up. The result is at least 1.
func maxUnavailable(units int) int { return max(1, (units-1)/2) }

func budgetName(c *config.Cluster) string { return c.App + "-majority" }

// reconcileBudget creates or updates the application's PodDisruptionBudget. If a user's own budget selects the same pods, the
// charm's budget is deleted instead, because Kubernetes never evicts a pod that two budgets select.
func reconcileBudget(ctx context.Context, api *kube.Client, c *config.Cluster, limit int) error {
	pods, err := api.Pods(ctx)
	if err != nil {
		return err
	}
	pod, exists := find(pods, config.PodOf(c.Host))
	if !exists {
		return nil
	}
	budgets, err := api.Budgets(ctx)
	if err != nil {
		return err
	}
	name := budgetName(c)
	own := slices.IndexFunc(budgets, func(budget kube.Budget) bool { return budget.Metadata.Name == name })
	hasOther := slices.ContainsFunc(budgets, func(budget kube.Budget) bool {
		selects := func(pod kube.Pod) bool { return budget.Spec.Selector.Matches(pod.Metadata.Labels) }
		return budget.Metadata.Name != name && slices.ContainsFunc(pods, selects)
	})
	switch {
	case hasOther && own >= 0:
		slog.Info("nodes: deleting the disruption budget, since another selects the pods", "name", name)
		return api.DeleteBudget(ctx, name)
	case hasOther:
		return nil
	case own < 0:
		labels := kube.Fields{kube.NameLabel: c.App}
		// Copy the pod's owner reference (the StatefulSet), so that the budget is deleted with the application.
		metadata := kube.Fields{"name": name, "labels": labels, "ownerReferences": pod.Metadata.OwnerReferences}
		return api.CreateBudget(ctx, metadata, kube.Fields{
			"selector":       kube.Fields{"matchLabels": labels},
			"maxUnavailable": limit,
			// Allow unready pods to be evicted, so that a broken unit cannot block the drain of its node.
			"unhealthyPodEvictionPolicy": "AlwaysAllow",
		})
	case budgets[own].Spec.MaxUnavailable != float64(limit):
		return api.PatchBudget(ctx, name, kube.Fields{"maxUnavailable": limit})
	}
	return nil
}
