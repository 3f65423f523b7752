package maintenance

import (
	"fmt"
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestFindSharedNode(t *testing.T) {
	// Each letter is the node of one pod; "-" is an unscheduled pod.
	for nodes, wanted := range map[string]string{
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
		if found != wanted {
			t.Errorf("%s: %q, not %q", nodes, found, wanted)
		}
	}
}

func TestBudgetKeepsAMajorityAndLetsOnePodGo(t *testing.T) {
	for units, wanted := range map[int]int{1: 1, 2: 1, 3: 1, 4: 1, 5: 2, 6: 2, 7: 3} {
		if found := evictable(units); found != wanted {
			t.Errorf("%d units: %d, not %d", units, found, wanted)
		}
	}
}

func TestSelectorsOfOtherBudgets(t *testing.T) {
	for text, wanted := range map[string]bool{
		`null`:                           false,
		`{}`:                             true,
		`{"matchLabels": {"app": "db"}}`: true,
		`{"matchLabels": {"app": "ui"}}`: false,
		`{"matchExpressions": [{"key": "app", "operator": "In", "values": ["ui", "db"]}]}`: true,
		`{"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["db"]}]}`:    false, // codespell:ignore
		`{"matchExpressions": [{"key": "tier", "operator": "Exists"}]}`:                    false,
		`{"matchExpressions": [{"key": "tier", "operator": "DoesNotExist"}]}`:              true,
	} {
		if found := parse[*kube.Selector](t, text).Matches(map[string]string{"app": "db"}); found != wanted {
			t.Errorf("%s: %v", text, found)
		}
	}
}
