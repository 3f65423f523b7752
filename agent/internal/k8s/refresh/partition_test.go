package refresh

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
)

// podsOf builds pod states from one letter per pod, starting with pod 0. Refreshed pods are n (healthy), s (starting), c
// (syncing) or m (missing). Old pods are o (healthy), d (down), t (terminating) or x (unable to start Redis until refreshed).
func podsOf(letters string) (pods []podState) {
	for index, letter := range letters {
		pod := podState{
			name: strconv.Itoa(index), isRefreshed: strings.ContainsRune("nscm", letter),
			isMissing: letter == 'm', isTerminating: letter == 't', isStranded: letter == 'x',
		}
		if strings.ContainsRune("smdtx", letter) {
			pod.waitPhase = probe.Starting
		} else if letter == 'c' {
			pod.waitPhase = probe.Syncing
		}
		pods = append(pods, pod)
	}
	return pods
}

func TestDecideChoosesPartitionForEachRefreshState(t *testing.T) {
	const first, all = config.PauseFirst, config.PauseAll
	for _, each := range []struct {
		name, pods string
		given      rollout
		want       strategy
	}{
		{"no refresh", "nnn", rollout{isFinished: true, staying: 3, partition: 2}, strategy{}},
		{"no refresh, pause configured", "nnn", rollout{isFinished: true, staying: 3, pause: first}, strategy{partition: 2}},
		{"scaling down", "nnn", rollout{isFinished: true, staying: 1, pause: all, partition: 2}, strategy{}},
		{"scaling up", "nnn", rollout{isFinished: true, staying: 5, pause: all}, strategy{partition: 2}},
		{"no pods", "", rollout{isFinished: true, pause: all, partition: 2}, strategy{}},
		{"a refresh begins", "ooo", rollout{}, strategy{2, Replacing, "2"}},
		{"single unit", "o", rollout{pause: all}, strategy{0, Replacing, "0"}},
		{"refresh is detected late", "oos", rollout{}, strategy{2, probe.Starting, "2"}},
		{"first pod is syncing", "ooc", rollout{partition: 2}, strategy{2, probe.Syncing, "2"}},
		{"first pod is in sync", "oon", rollout{partition: 2}, strategy{1, Replacing, "1"}},
		{"a released pod stays released", "oos", rollout{partition: 1, pause: all}, strategy{1, Replacing, "1"}},
		{"an earlier pod has failed", "onc", rollout{partition: 1}, strategy{1, probe.Syncing, "2"}},
		{"pause after the first", "oon", rollout{partition: 2, pause: first}, strategy{2, Paused, "1"}},
		{"new units keep the pause", "oonnn", rollout{partition: 2, pause: first}, strategy{2, Paused, "1"}},
		{"resumed", "onn", rollout{partition: 1, pause: first, isResumed: true}, strategy{0, Replacing, "0"}},
		{"pause after all", "onn", rollout{partition: 1, pause: all, isResumed: true}, strategy{1, Paused, "0"}},
		{"the last pod starts", "snn", rollout{staying: 3, pause: all}, strategy{}},
		{"rollback midway", "ooo", rollout{partition: 1, pause: all}, strategy{2, Replacing, "2"}},
		{"fewer pods than the partition", "oo", rollout{partition: 4, pause: all}, strategy{1, Replacing, "1"}},
		{"a terminating pod stays released", "ots", rollout{}, strategy{1, Replacing, "1"}},
		{"an old pod is down", "don", rollout{partition: 2}, strategy{2, probe.Starting, "0"}},
		{"the next pod is down", "odn", rollout{partition: 2}, strategy{1, Replacing, "1"}},
		{"all old pods are down", "ddn", rollout{partition: 2}, strategy{1, Replacing, "1"}},
		{"a held pod was recreated", "xon", rollout{partition: 2, pause: all}, strategy{onDelete, Replacing, "0"}},
		{"all pods were recreated", "xxs", rollout{partition: 2, pause: all}, strategy{onDelete, Replacing, "0"}},
		{"stranded pod is deleted", "mon", rollout{partition: 3, isOnDelete: true}, strategy{onDelete, Replacing, "0"}},
		{"replacement pod starts", "son", rollout{partition: 3, isOnDelete: true}, strategy{2, probe.Starting, "0"}},
		{"pause continues after replacement", "non", rollout{partition: 2, pause: first}, strategy{2, Paused, "1"}},
		{"a new size begins", "ooo", rollout{partition: 3, holdsHighest: true}, strategy{2, Replacing, "2"}},
		{"a corrected size has replaced a pod", "oso", rollout{partition: 3, holdsHighest: true}, strategy{3, probe.Starting, "1"}},
		{"no old pod is left", "snn", rollout{partition: 3, isOnDelete: true, pause: all}, strategy{}},
	} {
		each.given.pods = podsOf(each.pods)
		if found := each.given.decide(); found != each.want {
			t.Errorf("%s: %+v, want %+v", each.name, found, each.want)
		}
	}
}

func TestMayChangePartition(t *testing.T) {
	for _, each := range []struct {
		name, pods string
		given      rollout
		want       string
	}{
		{"no refresh", "nnn", rollout{isFinished: true, partition: 2}, "0"},
		{"partition not set yet", "oon", rollout{}, "01"},
		{"partition set", "oon", rollout{partition: 2}, "012"},
		{"a pod is stranded", "xon", rollout{partition: 2}, "12"},
		{"the last pod is down", "dss", rollout{}, "0"},
		{"the last pod is stranded", "xss", rollout{}, "12"},
		{"after the last pod was recreated", "nnn", rollout{isFinished: true, isOnDelete: true, partition: 3}, "012"},
	} {
		each.given.pods = podsOf(each.pods)
		found := ""
		for index, pod := range each.given.pods {
			if each.given.mayChange(pod.name, index == 0) {
				found += pod.name
			}
		}
		if found != each.want {
			t.Errorf("%s: %s", each.name, found)
		}
	}
}

func TestRefreshIsDerivedFromStatefulSetAndPods(t *testing.T) {
	set := parse[kube.StatefulSet](t, `{
		"spec": {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2}}},
		"status": {"currentRevision": "old", "updateRevision": "new"}}`)
	// Pod db-1 is missing. It is below the partition, so Kubernetes will recreate it with the old revision.
	pods := parse[[]kube.Pod](t, `[
		{"metadata": {"name": "db-0", "labels": {"controller-revision-hash": "old", "redis-k8s/resumed-revision": "old"}},
		 "spec": {"containers": [{"name": "charm", "image": "base"}, {"name": "redis", "image": "redis:7.2"}]}},
		{"metadata": {"name": "db-2", "labels": {"controller-revision-hash": "new"}},
		 "spec": {"containers": [{"name": "redis", "image": "redis:8.0"}]}}]`)
	cluster := &config.Cluster{App: "db", PauseAfter: config.PauseFirst}

	want := &Refresh{Phase: Paused, Pod: "db-1", Refreshed: []string{"db-2"}, Pods: 3, OldImage: "redis:7.2"}
	if found := newObservation(cluster, set, pods, time.Time{}, nil).refresh(); !reflect.DeepEqual(found, want) {
		t.Errorf("%+v, want %+v", found, want)
	}
	pods[0].Metadata.Labels[resumedLabel] = "new"
	if found := newObservation(cluster, set, pods, time.Time{}, nil).refresh(); found.Phase != Replacing {
		t.Errorf("resumed: %+v", found)
	}
}

func TestRefreshNamesWhatItChangesAlsoBeforeAPodIsRefreshed(t *testing.T) {
	spec := func(base, image string) kube.PodSpec {
		return kube.PodSpec{Containers: []kube.Container{{Name: "charm", Image: base}, {Name: "redis", Image: image}}}
	}
	const noble, resolute = "ghcr.io/juju/charm-base:ubuntu-24.04", "ghcr.io/juju/charm-base:ubuntu-26.04"
	for _, each := range []struct {
		old         kube.PodSpec
		image, base string
	}{
		{spec(resolute, "redis:8.0"), "", ""},
		{spec(resolute, "redis:7.2"), "redis:7.2", ""},
		{spec(noble, "redis:8.0"), "", "ubuntu@24.04"},
		{spec("mirror:5000/charm-base:ubuntu-22.04@sha256:01", "redis:7.2"), "redis:7.2", "ubuntu@22.04"},
		{spec("mirror:5000/charm-base:ubuntu-26.04", "redis:8.0"), "", ""},
	} {
		set := parse[kube.StatefulSet](t, `{
			"spec": {"replicas": 2, "updateStrategy": {"rollingUpdate": {"partition": 1}}},
			"status": {"currentRevision": "old", "updateRevision": "new"}}`)
		set.Spec.Template.Spec = spec(resolute, "redis:8.0")
		pod := func(name, revision string, spec kube.PodSpec) kube.Pod {
			return kube.Pod{Metadata: kube.Metadata{Name: name, Labels: map[string]string{kube.RevisionLabel: revision}}, Spec: spec}
		}
		// The highest pod is still old, then missing, and then refreshed.
		for _, highest := range [][]kube.Pod{{pod("db-1", "old", each.old)}, nil, {pod("db-1", "new", set.Spec.Template.Spec)}} {
			pods := append([]kube.Pod{pod("db-0", "old", each.old)}, highest...)
			found := newObservation(&config.Cluster{App: "db"}, set, pods, time.Time{}, nil).refresh()
			if found.OldImage != each.image || found.OldBase != each.base {
				t.Errorf("%+v, want %q and %q, from %+v", found, each.image, each.base, pods)
			}
		}
	}
}

func TestIdlePartitionReleasesOnlyTheHighestRemainingPod(t *testing.T) {
	for _, each := range []struct {
		name            string
		start, replicas int
		peers           []string
		want            int
	}{
		{"the highest units leave", 0, 5, []string{"db-0", "db-1", "db-2"}, 2},
		{"the lowest units leave", 0, 5, []string{"db-2", "db-3", "db-4"}, 4},
		{"the lowest units have left", 8, 3, []string{"db-8", "db-9", "db-10"}, 2},
		{"units are added", 8, 2, []string{"db-8", "db-9", "db-10"}, 1},
		{"all units leave", 8, 3, nil, 0},
	} {
		var set kube.StatefulSet
		set.Spec.Ordinals.Start, set.Spec.Replicas = each.start, each.replicas
		cluster := &config.Cluster{App: "db", PauseAfter: config.PauseFirst, Peers: each.peers}
		if found := newObservation(cluster, set, nil, time.Time{}, nil).decide().partition; found != each.want {
			t.Errorf("%s: the partition is %d, want %d", each.name, found, each.want)
		}
	}
}

func TestPodIsReplacedEarlyOnlyIfJujuCannotStartIt(t *testing.T) {
	const before, after = `{"running": {"startedAt": "2026-01-01T10:00:00Z"}}`, `{"running": {"startedAt": "2026-01-01T12:00:00Z"}}`
	const justBefore = `{"running": {"startedAt": "2026-01-01T10:59:55Z"}}`
	const unready = justBefore + `, "ready": false` // overrides the default below
	const waiting = `{"waiting": {}}`
	const labelled = before + " " // The trailing space marks the test cases in which the pod has noHooksLabel.
	began := time.Date(2026, 1, 1, 11, 0, 0, 0, time.UTC)
	set := parse[kube.StatefulSet](t, `{
		"spec": {"replicas": 2, "template": {"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", "2"]}]}}},
		"status": {"currentRevision": "old", "updateRevision": "new"}}`)
	silent, noRedis := probe.Result{WaitPhase: probe.Starting}, probe.Result{WaitPhase: probe.Starting, RedisRefuses: true}
	nothing := probe.Result{WaitPhase: probe.Starting, RedisRefuses: true, SentinelRefuses: true}
	// In the other stranded pods, Pebble or a hook could still start a Redis.
	skipsGrace := map[string]bool{"pending": true, "recreated": true, "no hooks, Redis container restarted": true}
	for _, each := range []struct {
		name, revision, version, charm, redis string
		found                                 probe.Result
		lacksHooks, isStranded                bool
	}{
		{"held", "old", "1", before, before, probe.Result{}, false, false},
		{"on a dead node", "old", "1", before, before, silent, false, false},
		{"a hook will start its Redis", "old", "1", before, after, noRedis, false, false},
		{"pending", "old", "1", waiting, waiting, silent, true, true},
		{"recreated", "old", "1", after, after, nothing, true, true},
		{"recreated just before the refresh", "old", "1", after, before, nothing, true, true},
		{"missed its first hook", "old", "1", unready, justBefore, nothing, false, true},
		{"in its first hooks while only the constraints change", "old", "2", unready, justBefore, nothing, false, false},
		{"missed one readiness probe", "old", "1", unready, justBefore, probe.Result{}, false, false},
		{"not ready, and its requests time out", "old", "1", unready, justBefore, silent, false, false},
		{"healthy behind a firewall that rejects", "old", "1", justBefore, justBefore, nothing, false, false},
		{"recreated while only the constraints change", "old", "2", after, after, nothing, false, false},
		{"the charm's container has restarted", "old", "1", after, before, probe.Result{}, true, false},
		{"the controller has restarted", "old", "1", labelled, before, probe.Result{}, true, false},
		{"no hooks, Redis container restarted", "old", "1", labelled, after, noRedis, true, true},
		{"no hooks, Redis process restarted", "old", "1", labelled, before, noRedis, true, false},
		{"no hooks, Sentinel down", "old", "1", after, after, probe.Result{WaitPhase: probe.Starting, SentinelRefuses: true}, true, false},
		{"no hooks, request times out", "old", "1", waiting, after, silent, true, false},
		{"broken revision rolled back", "broken", "1", before, before, nothing, false, true},
		{"unpullable image rolled back", "broken", "1", before, waiting, silent, false, true},
		{"working revision rolled back", "other", "1", before, before, probe.Result{}, false, false},
	} {
		pod := parse[kube.Pod](t, fmt.Sprintf(`{
			"metadata": {"name": "db-0", "labels": {"controller-revision-hash": %q}},
			"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", %q]}]},
			"status": {"containerStatuses": [{"name": "charm", "ready": true, "state": %s}, {"name": "redis", "state": %s}]}}`,
			each.revision, each.version, each.charm, each.redis))
		if each.charm == labelled {
			pod.Metadata.Labels[noHooksLabel] = "true"
		}
		found := newObservation(&config.Cluster{App: "db"}, set, []kube.Pod{pod}, began, []probe.Result{each.found, {}}).pods[0]
		if found.lacksHooks != each.lacksHooks || found.isStranded != each.isStranded || found.skipsGrace != skipsGrace[each.name] {
			t.Errorf("%s: %+v", each.name, found)
		}
	}
}

func TestChangeOfPodResourcesKeepsCharm(t *testing.T) {
	set := parse[kube.StatefulSet](t, `{
		"spec": {"replicas": 2, "updateStrategy": {"rollingUpdate": {"partition": 1}},
			"template": {"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", "2"]}]}}},
		"status": {"currentRevision": "old", "updateRevision": "new"}}`)
	for versions, want := range map[string]bool{"2 2": true, "1 1": false, "1 2": false, "": false} {
		var pods []kube.Pod
		for index, version := range strings.Fields(versions) {
			pods = append(pods, parse[kube.Pod](t, fmt.Sprintf(`{
				"metadata": {"name": "db-%d", "labels": {"controller-revision-hash": "old"}},
				"spec": {"initContainers": [{"args": ["init", "--charm-modified-version", %q]}]}}`, index, version)))
		}
		if found := newObservation(&config.Cluster{App: "db"}, set, pods, time.Time{}, nil).refresh(); found.KeepsCharm != want {
			t.Errorf("old pods with the versions %q: %+v", versions, found)
		}
	}
}

func TestRefreshWithoutPartitionIsNotReported(t *testing.T) {
	seen := observation{pods: podsOf("oon"), pause: config.PauseFirst}
	if found := seen.refresh(); found != nil {
		t.Errorf("%+v", found)
	}
}

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}
