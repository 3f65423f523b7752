package maintenance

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
		if shared := findSharedNode(pods, hosts); shared != nil {
			found = shared.Name
		}
		if found != want {
			t.Errorf("%s: %q, want %q", nodes, found, want)
		}
	}
}

func TestBudgetKeepsMajorityButAllowsOneEviction(t *testing.T) {
	for units, want := range map[int]int{1: 1, 2: 1, 3: 1, 4: 1, 5: 2, 6: 2, 7: 3} {
		if found := maxUnavailable(units); found != want {
			t.Errorf("%d units: %d, want %d", units, found, want)
		}
	}
}

func TestSelectorMatches(t *testing.T) {
	for text, want := range map[string]bool{
		`null`:                           false,
		`{}`:                             true,
		`{"matchLabels": {"app": "db"}}`: true,
		`{"matchLabels": {"app": "ui"}}`: false,
		`{"matchExpressions": [{"key": "app", "operator": "In", "values": ["ui", "db"]}]}`: true,
		`{"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["db"]}]}`:    false, // codespell:ignore
		`{"matchExpressions": [{"key": "tier", "operator": "Exists"}]}`:                    false,
		`{"matchExpressions": [{"key": "tier", "operator": "DoesNotExist"}]}`:              true,
	} {
		if found := parse[*kube.Selector](t, text).Matches(map[string]string{"app": "db"}); found != want {
			t.Errorf("%s: %v", text, found)
		}
	}
}
