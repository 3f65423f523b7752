// Package budget limits how many pods a node drain takes down at once.
package budget

import (
	"context"
	"log/slog"
	"reflect"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
)

// maxUnavailable returns how many units can be evicted at once while a majority of Sentinels stays up. The result is at least 1.
func maxUnavailable(units int) int { return max(1, (units-1)/2) }

// Name returns the name of the charm's budget.
func Name(c *config.Cluster) string { return c.App + "-majority" }

// budgetChanges returns the fields that this unit must change in the spec of the application's budget.
//
// The budget selects only the pods that have joined. Kubernetes takes the expected number of pods from the StatefulSet, so it
// counts every other pod as unavailable, ready or not, and lets that pod be evicted.
func budgetChanges(c *config.Cluster, budget kube.Budget) kube.Fields {
	changes := kube.Fields{}
	// Any unit sets the selector, which is constant.
	wanted := service.JoinedPods(c.App)
	if found := budget.Spec.Selector; found == nil || !reflect.DeepEqual(found.MatchExpressions, wanted.MatchExpressions) {
		changes["selector"] = wanted
	}
	// Only one unit sets the limit, because the units learn of a new scale at different times.
	if limit := maxUnavailable(len(c.Peers)); c.IsLowestUnit() && budget.Spec.MaxUnavailable != float64(limit) {
		changes["maxUnavailable"] = limit
	}
	return changes
}

// Other returns the name of a user's own budget that selects one of the pods, or "".
func Other(c *config.Cluster, budgets []kube.Budget, pods []kube.Pod) string {
	for _, budget := range budgets {
		selects := func(pod kube.Pod) bool { return budget.Spec.Selector.Matches(pod.Metadata.Labels) }
		if budget.Metadata.Name != Name(c) && slices.ContainsFunc(pods, selects) {
			return budget.Metadata.Name
		}
	}
	return ""
}

// Reconcile creates or updates the application's PodDisruptionBudget. If a user's own budget selects the same pods, the
// charm's budget is deleted instead, because Kubernetes never evicts a pod that two budgets select.
func Reconcile(ctx context.Context, api *kube.Client, c *config.Cluster, budgets []kube.Budget, pods []kube.Pod) error {
	pod, exists := kube.FindPod(pods, config.PodOf(c.Host))
	if !exists {
		return nil
	}
	name := Name(c)
	own := slices.IndexFunc(budgets, func(budget kube.Budget) bool { return budget.Metadata.Name == name })
	hasOther := Other(c, budgets, pods) != ""
	switch {
	case hasOther && own >= 0:
		slog.Info("nodes: deleting the disruption budget, since another selects the pods", "name", name)
		return api.DeleteBudget(ctx, name)
	case hasOther:
		return nil
	case own < 0:
		// Copy the pod's owner reference (the StatefulSet), so that the budget is deleted with the application.
		metadata := kube.Fields{"name": name, "labels": kube.Fields{kube.NameLabel: c.App}, "ownerReferences": pod.Metadata.OwnerReferences}
		return api.CreateBudget(ctx, metadata, kube.Fields{
			"selector":       service.JoinedPods(c.App),
			"maxUnavailable": maxUnavailable(len(c.Peers)),
			// Allow unready pods to be evicted, so that a broken unit cannot block the drain of its node.
			"unhealthyPodEvictionPolicy": "AlwaysAllow",
		})
	}
	if changes := budgetChanges(c, budgets[own]); len(changes) > 0 {
		return api.PatchBudget(ctx, budgets[own].Metadata, changes)
	}
	return nil
}
