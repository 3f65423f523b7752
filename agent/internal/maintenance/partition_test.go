package maintenance

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/kube"
)

// podsOf takes a letter for each pod, the lowest first: o(ld), n(ew and healthy), s(tarting) or c(opying).
func podsOf(letters string) (pods []podState) {
	for index, letter := range letters {
		lacks := map[rune]Phase{'s': Starting, 'c': Copying}[letter]
		pods = append(pods, podState{strconv.Itoa(index), letter != 'o', lacks})
	}
	return pods
}

func TestDecide(t *testing.T) {
	const first, all = config.PauseFirst, config.PauseAll
	for _, each := range []struct {
		name, pods string
		given      rollout
		wanted     verdict
	}{
		{"at rest", "nnn", rollout{isFinished: true, staying: 3, partition: 2}, verdict{}},
		{"at rest with a pause", "nnn", rollout{isFinished: true, staying: 3, pause: first}, verdict{partition: 2}},
		{"units are leaving", "nnn", rollout{isFinished: true, staying: 1, pause: all, partition: 2}, verdict{}},
		{"units are coming", "nnn", rollout{isFinished: true, staying: 5, pause: all}, verdict{partition: 2}},
		{"no pods", "", rollout{isFinished: true, pause: all, partition: 2}, verdict{}},
		{"a refresh begins", "ooo", rollout{}, verdict{2, Replacing, "2"}},
		{"of a single unit", "o", rollout{pause: all}, verdict{0, Replacing, "0"}},
		{"it is noticed late", "oos", rollout{}, verdict{2, Starting, "2"}},
		{"the first pod copies", "ooc", rollout{partition: 2}, verdict{2, Copying, "2"}},
		{"it has the data", "oon", rollout{partition: 2}, verdict{1, Replacing, "1"}},
		{"a released pod stays released", "oos", rollout{partition: 1, pause: all}, verdict{1, Replacing, "1"}},
		{"an earlier pod has failed", "onc", rollout{partition: 1}, verdict{1, Copying, "2"}},
		{"pause after the first", "oon", rollout{partition: 2, pause: first}, verdict{2, Paused, "1"}},
		{"new units do not end it", "oonnn", rollout{partition: 2, pause: first}, verdict{2, Paused, "1"}},
		{"resumed", "onn", rollout{partition: 1, pause: first, isResumed: true}, verdict{0, Replacing, "0"}},
		{"pause after all", "onn", rollout{partition: 1, pause: all, isResumed: true}, verdict{1, Paused, "0"}},
		{"the last pod starts", "snn", rollout{staying: 3, pause: all}, verdict{}},
		{"going back midway", "ooo", rollout{partition: 1, pause: all}, verdict{2, Replacing, "2"}},
		{"fewer pods than the partition", "oo", rollout{partition: 4, pause: all}, verdict{1, Replacing, "1"}},
	} {
		each.given.pods = podsOf(each.pods)
		if found := each.given.decide(); found != each.wanted {
			t.Errorf("%s: %+v, not %+v", each.name, found, each.wanted)
		}
	}
}

func TestTheHighestPodEndsAPauseThatIsTurnedOff(t *testing.T) {
	for _, each := range []struct {
		name, pods, own string
		given           rollout
		wanted          bool
	}{
		{"after the first pod", "oon", "2", rollout{partition: 2}, true},
		{"after the second", "onn", "2", rollout{partition: 1}, true},
		{"in another pod", "onn", "1", rollout{partition: 1}, false},
		{"the pause is on", "oon", "2", rollout{partition: 2, pause: config.PauseAll}, false},
		{"a refreshed pod lacks the data", "ocn", "2", rollout{partition: 1}, false},
		{"the next pod is released", "oon", "2", rollout{partition: 1}, false},
		{"its own options may be outdated", "ooo", "2", rollout{partition: 4}, false},
		{"at rest", "nnn", "2", rollout{isFinished: true, partition: 2}, false},
		{"no pods", "", "2", rollout{partition: 2}, false},
	} {
		each.given.pods = podsOf(each.pods)
		if found := each.given.endsPause(each.own); found != each.wanted {
			t.Errorf("%s: %t", each.name, found)
		}
	}
}

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestRefreshFollowsFromTheObjects(t *testing.T) {
	set := parse[kube.StatefulSet](t, `{
		"spec": {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2}}},
		"status": {"currentRevision": "old", "updateRevision": "new"}}`)
	// The pod in the middle is missing, and comes back with the old revision.
	pods := parse[[]kube.Pod](t, `[
		{"metadata": {"name": "db-0", "labels": {"controller-revision-hash": "old", "redis-k8s/resumed-revision": "old"}},
		 "spec": {"containers": [{"name": "charm", "image": "base"}, {"name": "redis", "image": "redis:7.2"}]}},
		{"metadata": {"name": "db-2", "labels": {"controller-revision-hash": "new"}},
		 "spec": {"containers": [{"name": "redis", "image": "redis:8.0"}]}}]`)
	cluster := &config.Cluster{App: "db", PauseAfter: config.PauseFirst}

	wanted := &Refresh{Phase: Paused, Pod: "db-1", Refreshed: []string{"db-2"}, Pods: 3, OldImage: "redis:7.2"}
	if found := newObservation(cluster, set, pods).refresh(); !reflect.DeepEqual(found, wanted) {
		t.Errorf("%+v, not %+v", found, wanted)
	}
	pods[0].Metadata.Labels[resumedLabel], pods[1].Spec = "new", pods[0].Spec
	if found := newObservation(cluster, set, pods).refresh(); found.Phase != Replacing || found.OldImage != "" {
		t.Errorf("resumed, with the same image: %+v", found)
	}
}

func TestNoRefreshIsReportedThatNobodyHolds(t *testing.T) {
	seen := observation{rollout: rollout{pods: podsOf("oon"), pause: config.PauseFirst}}
	if found := seen.refresh(); found != nil {
		t.Errorf("%+v", found)
	}
}
