// Package placement finds a node whose failure would prevent a failover.
package placement

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

// SharedNode is a Kubernetes node that runs a majority of the units. If that node fails, too few Sentinels remain for a failover.
type SharedNode struct {
	Name       string   `json:"name"`
	Pods       []string `json:"pods"`
	IsOnlyNode bool     `json:"isOnlyNode"` // no other node is known
}

// FindSharedNode returns the node that runs a majority of the hosts (at least two), or nil.
func FindSharedNode(pods []kube.Pod, hosts []string) *SharedNode {
	byNode := map[string][]string{}
	for _, host := range hosts {
		if pod, exists := kube.FindPod(pods, config.PodOf(host)); exists && pod.Spec.NodeName != "" {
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

// AllRunOn reports whether no pod is on another node.
func AllRunOn(node string, pods []kube.Pod) bool {
	return !slices.ContainsFunc(pods, func(pod kube.Pod) bool { return pod.Spec.NodeName != "" && pod.Spec.NodeName != node })
}
