package maintenance

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/topology"
)

func TestAnyUnitSetsSelectorAndLowestSetsLimit(t *testing.T) {
	joined := service.JoinedPods("db")
	encoded, err := json.Marshal(joined)
	if err != nil {
		t.Fatal(err)
	}
	current, old := string(encoded), `{"matchLabels": {"app.kubernetes.io/name": "db"}}`
	for _, each := range []struct {
		name, host, peers, selector string
		limit                       int
		isRefreshing                bool
		want                        kube.Fields
	}{
		{"at rest", "0", "0 1 2", current, 1, false, kube.Fields{}},
		{"scaled up", "0", "0 1 2 3 4", current, 1, false, kube.Fields{"maxUnavailable": 2}},
		{"another unit sees the new scale", "1", "0 1 2 3 4", current, 1, false, kube.Fields{}},
		{"first refreshed unit", "2", "0 1 2", old, 0, true, kube.Fields{"selector": joined}},
		{"an older agent blocks evictions", "0", "0 1 2", current, 0, true, kube.Fields{}},
		{"an older agent has left them blocked", "0", "0 1 2", current, 0, false, kube.Fields{"maxUnavailable": 1}},
	} {
		c := &config.Cluster{App: "db", Host: each.host, Peers: strings.Fields(each.peers)}
		budget := parse[kube.Budget](t, fmt.Sprintf(`{"spec": {"maxUnavailable": %d, "selector": %s}}`, each.limit, each.selector))
		if found := budgetChanges(c, budget, each.isRefreshing); !reflect.DeepEqual(found, each.want) {
			t.Errorf("%s: %v", each.name, found)
		}
	}
}

func TestRefreshWaitsUntilPodHasJoined(t *testing.T) {
	const linked = "role:slave\nmaster_link_status:up\nslave_priority:"
	for _, each := range []struct {
		name, info string
		stage      service.Stage
		want       bool
	}{
		{"writing its first AOF", linked + "0", "synced", false},
		{"filling its backlog", linked + "1", "synced", false},
		{"ineligible during a handover", linked + "0", service.Joined, true},
		{"without a link", "role:slave\nmaster_link_status:down", service.Joined, false},
		{"older agent, not eligible", linked + "0", "", false},
		{"older agent, eligible", linked + "1", "", true},
		{"primary with an outdated label", "role:master", "no-data", true},
	} {
		if hasJoined(topology.ParseInfo(each.info), each.stage) != each.want {
			t.Errorf("%s: want %v", each.name, each.want)
		}
	}
}

func TestOtherBudgetIsFoundByItsSelector(t *testing.T) {
	pods := []kube.Pod{parse[kube.Pod](t, `{"metadata": {"labels": {"app": "db"}}}`)}
	budget := func(name, app string) kube.Budget {
		return parse[kube.Budget](t, fmt.Sprintf(`{"metadata": {"name": %q}, "spec": {"selector": {"matchLabels": {"app": %q}}}}`, name, app))
	}
	c, budgets := &config.Cluster{App: "db"}, []kube.Budget{budget("db-majority", "db"), budget("web", "web")}
	if found := otherBudget(c, budgets, pods); found != "" {
		t.Errorf("found %q", found)
	}
	if found := otherBudget(c, append(budgets, budget("team", "db")), pods); found != "team" {
		t.Errorf("found %q", found)
	}
}
