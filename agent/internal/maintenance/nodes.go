package maintenance

import (
	"context"
	"log/slog"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/kube"
)

// SharedNode is a node whose loss would leave no majority of Sentinels.
type SharedNode struct {
	Name       string   `json:"name"`
	Pods       []string `json:"pods"`
	IsOnlyNode bool     `json:"isOnlyNode"` // no other node is known
}

// findSharedNode returns the node with a majority of several hosts; nil: there is none.
func findSharedNode(pods []kube.Pod, hosts []string) *SharedNode {
	byNode := map[string][]string{}
	for _, host := range hosts {
		if pod, exists := find(pods, config.PodOf(host)); exists && pod.Spec.NodeName != "" {
			byNode[pod.Spec.NodeName] = append(byNode[pod.Spec.NodeName], pod.Metadata.Name)
		}
	}
	for name, found := range byNode {
		if len(found) > max(1, len(hosts)/2) {
			return &SharedNode{Name: name, Pods: found}
		}
	}
	return nil
}

func allRunOn(node string, pods []kube.Pod) bool {
	return !slices.ContainsFunc(pods, func(pod kube.Pod) bool { return pod.Spec.NodeName != "" && pod.Spec.NodeName != node })
}

func find(pods []kube.Pod, name string) (pod kube.Pod, exists bool) {
	for _, each := range pods {
		if each.Metadata.Name == name {
			return each, true
		}
	}
	return kube.Pod{}, false
}

// evictable returns how many of so many units may be evicted at once: those that a majority can spare, and at least one.
func evictable(units int) int { return max(1, (units-1)/2) }

func budgetName(c *config.Cluster) string { return c.App + "-majority" }

// keepBudget creates or adjusts the application's PodDisruptionBudget. It gives way to one of the operator, because Kubernetes
// never evicts a pod that two budgets select.
func keepBudget(ctx context.Context, api *kube.Client, c *config.Cluster, pods []kube.Pod) error {
	pod, exists := find(pods, config.PodOf(c.Host))
	if !exists {
		return nil
	}
	budgets, err := api.Budgets(ctx)
	if err != nil {
		return err
	}
	name, limit := budgetName(c), evictable(len(c.Peers))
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
		// With the owner of the pod, it is deleted with the application.
		metadata := kube.Fields{"name": name, "labels": labels, "ownerReferences": pod.Metadata.OwnerReferences}
		return api.CreateBudget(ctx, metadata, kube.Fields{
			"selector":       kube.Fields{"matchLabels": labels},
			"maxUnavailable": limit,
			// Otherwise a broken unit could block the drain of its node.
			"unhealthyPodEvictionPolicy": "AlwaysAllow",
		})
	case budgets[own].Spec.MaxUnavailable != float64(limit):
		return api.PatchBudget(ctx, name, kube.Fields{"maxUnavailable": limit})
	}
	return nil
}
