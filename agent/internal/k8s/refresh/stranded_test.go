package refresh

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
)

func TestRefreshIsDerivedFromPodsAlone(t *testing.T) {
	pod := func(version string, hour int) kube.Pod {
		return parse[kube.Pod](t, fmt.Sprintf(`{
			"metadata": {"creationTimestamp": "2026-01-01T%d:00:00Z"},
			"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", %q]}]}}`, hour, version))
	}
	var foreign kube.Pod // has the application's label, but is not from Juju
	pods := []kube.Pod{pod("8", 10), pod("9", 15), pod("10", 13), pod("10", 12), pod("10", 14), foreign}
	if old, began := findOldPods(pods); !reflect.DeepEqual(old, pods[:2]) || began.Hour() != 12 {
		t.Errorf("old pods %+v, since %s", old, began)
	}
	if old, _ := findOldPods(pods[2:]); len(old) > 0 {
		t.Errorf("old pods after the refresh: %+v", old)
	}
}

// The refresh in the following tests begins at 12:00.
const (
	sinceBefore = `{"running": {"startedAt": "2026-01-01T11:00:00Z"}}`
	restarted   = `{"running": {"startedAt": "2026-01-01T13:00:00Z"}}`
	stopped     = `{"waiting": {}}`
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func podWithContainer(t *testing.T, metadata, name, state string) kube.Pod {
	t.Helper()
	const text = `{"metadata": {%s}, "status": {"containerStatuses": [{"name": %q, "state": %s}]}}`
	return parse[kube.Pod](t, fmt.Sprintf(text, metadata, name, state))
}

func TestUniterHasStoppedIfReportedOrRestarted(t *testing.T) {
	for name, each := range map[string]struct {
		metadata, state string
		want            bool
	}{
		"untouched":           {"", sinceBefore, false},
		"reported":            {`"labels": {"redis-k8s/hooks-stopped": "true"}`, sinceBefore, true},
		"container restarted": {"", restarted, true},
		"container stopped":   {"", stopped, true},
	} {
		if got := hasUniterStopped(podWithContainer(t, each.metadata, kube.CharmContainer, each.state), noon); got != each.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestReadinessShowsAMissedFirstHookOnlyInARecentPod(t *testing.T) {
	began := time.Now()
	for name, each := range map[string]struct {
		age           time.Duration
		isReady, want bool
	}{
		"ran no hook":       {time.Minute, false, true},
		"ran its hooks":     {time.Minute, true, false},
		"not probed yet":    {5 * time.Second, false, false},
		"missed some probe": {time.Hour, false, false},
	} {
		state := fmt.Sprintf(`{"running": {"startedAt": %q}}, "ready": %v`, began.Add(-each.age).Format(time.RFC3339), each.isReady)
		if got := expectsNoHook(podWithContainer(t, "", kube.CharmContainer, state), began); got != each.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestRedisCountsAsGoneOnlyIfNothingWillStartIt(t *testing.T) {
	for name, each := range map[string]struct {
		metadata, state string
		found           probe.Result
		want            bool
	}{
		"healthy":                  {"", sinceBefore, probe.Result{}, false},
		"stalled":                  {"", restarted, probe.Result{WaitPhase: probe.Starting}, false},
		"only Sentinel is down":    {"", restarted, probe.Result{SentinelRefuses: true}, false},
		"only the process exited":  {"", sinceBefore, probe.Result{RedisRefuses: true}, false},
		"pod is already deleted":   {`"deletionTimestamp": "2026-01-01T13:00:00Z"`, stopped, probe.Result{}, false},
		"container stopped":        {"", stopped, probe.Result{}, true},
		"container lost its plan":  {"", restarted, probe.Result{RedisRefuses: true}, true},
		"servers were not started": {"", sinceBefore, probe.Result{RedisRefuses: true, SentinelRefuses: true}, true},
	} {
		if got := hasNoRedis(podWithContainer(t, each.metadata, kube.RedisContainer, each.state), each.found, noon); got != each.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
