package placement

import (
	"fmt"
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestFindSharedNode(t *testing.T) {
	// Each letter is the node of one pod; "-" is an unscheduled pod.
	for nodes, want := range map[string]string{
		"a": "", "ab": "", "aa": "a", "abc": "", "abb": "b", "a--": "", "aabb": "", "aabbc": "", "ababa": "a",
	} {
		var pods []kube.Pod
		var hosts []string
		for index, node := range nodes {
			var pod kube.Pod
			pod.Metadata.Name = fmt.Sprint("db-", index)
			if node != '-' {
				pod.Spec.NodeName = string(node)
			}
			pods, hosts = append(pods, pod), append(hosts, pod.Metadata.Name+".db-endpoints")
		}
		found := ""
		if shared := FindSharedNode(pods, hosts); shared != nil {
			found = shared.Name
		}
		if found != want {
			t.Errorf("%s: %q, want %q", nodes, found, want)
		}
	}
}
