package budget

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
)

func TestAnyUnitSetsSelectorAndLowestSetsLimit(t *testing.T) {
	joined := service.JoinedPods("db")
	encoded, err := json.Marshal(joined)
	if err != nil {
		t.Fatal(err)
	}
	current, edited := string(encoded), `{"matchLabels": {"app.kubernetes.io/name": "db"}}`
	for _, each := range []struct {
		name, host, peers, selector string
		limit                       int
		want                        kube.Fields
	}{
		{"at rest", "0", "0 1 2", current, 1, kube.Fields{}},
		{"scaled up", "0", "0 1 2 3 4", current, 1, kube.Fields{"maxUnavailable": 2}},
		{"another unit sees the new scale", "1", "0 1 2 3 4", current, 1, kube.Fields{}},
		{"the selector was edited", "2", "0 1 2", edited, 0, kube.Fields{"selector": joined}},
		{"the limit was edited", "0", "0 1 2", current, 0, kube.Fields{"maxUnavailable": 1}},
	} {
		c := &config.Cluster{App: "db", Host: each.host, Peers: strings.Fields(each.peers)}
		budget := parse[kube.Budget](t, fmt.Sprintf(`{"spec": {"maxUnavailable": %d, "selector": %s}}`, each.limit, each.selector))
		if found := budgetChanges(c, budget); !reflect.DeepEqual(found, each.want) {
			t.Errorf("%s: %v", each.name, found)
		}
	}
}

func TestOtherBudgetIsFoundByItsSelector(t *testing.T) {
	pods := []kube.Pod{parse[kube.Pod](t, `{"metadata": {"labels": {"app": "db"}}}`)}
	budget := func(name, app string) kube.Budget {
		return parse[kube.Budget](t, fmt.Sprintf(`{"metadata": {"name": %q}, "spec": {"selector": {"matchLabels": {"app": %q}}}}`, name, app))
	}
	c, budgets := &config.Cluster{App: "db"}, []kube.Budget{budget("db-majority", "db"), budget("web", "web")}
	if found := Other(c, budgets, pods); found != "" {
		t.Errorf("found %q", found)
	}
	if found := Other(c, append(budgets, budget("team", "db")), pods); found != "team" {
		t.Errorf("found %q", found)
	}
}

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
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
