package maintenance

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/refresh"
)

func TestOnlyPodThatIsAboutToStopDelaysItsNotice(t *testing.T) {
	for _, each := range []struct {
		progress *refresh.Refresh
		want     time.Duration
	}{
		{&refresh.Refresh{Phase: refresh.Replacing, Pod: "db-0"}, signalWait},
		{&refresh.Refresh{Phase: refresh.Replacing, Pod: "db-1"}, 0},
		{&refresh.Refresh{Phase: refresh.Paused, Pod: "db-0"}, 0},
		{nil, 0},
	} {
		if found := (Report{Refresh: each.progress}).noticeDelay(&config.Cluster{Host: "db-0.db-endpoints"}); found != each.want {
			t.Errorf("%+v: %v", each.progress, found)
		}
	}
}

func TestLeaderIsWokenForTrustAndMovedPods(t *testing.T) {
	on := func(node string, isSpread bool) Report {
		return Report{Nodes: map[string]string{"db-0": "a", "db-1": node}, IsModelSpread: isSpread}
	}
	for _, each := range []struct {
		name        string
		before, now Report
		want        bool
	}{
		{"first look without trust", Report{}, on("b", true), false},
		{"new pod on the only node", Report{Nodes: map[string]string{"db-0": "a"}}, on("a", false), false},
		{"pod has moved", on("b", true), on("c", true), true},
		{"all on one node", on("b", true), on("a", false), true},
		{"trust", Report{IsForbidden: true}, Report{StatefulSet: "1"}, true},
		{"recreated", Report{StatefulSet: "1"}, Report{StatefulSet: "2"}, true},
	} {
		if each.now.concernsLeader(each.before) != each.want {
			t.Errorf("%s: want %v", each.name, each.want)
		}
	}
}
