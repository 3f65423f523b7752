package resources

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/refresh"
	"pod-agent/internal/k8s/sizing"
)

// fixture is a resizer whose API serves fixed lists and applies patches to the StatefulSet.
type fixture struct {
	resizer
	t       *testing.T
	lists   map[string]string
	objects map[string]string // by name
	probes  []probe.Result
	patches []string // of the template and the annotations
	deleted []string
}

func newFixture(t *testing.T, letters string, limit int) *fixture {
	s := &fixture{t: t, lists: map[string]string{}}
	s.API = kube.New("db", "http://127.0.0.1/api/v1/namespaces/m/", "", http.Client{Transport: s})
	s.Cluster, s.Set = &config.Cluster{App: "db", Persistence: "fast"}, setWith(t, limit)
	s.Set.Spec.Replicas, s.Cluster.Host = len(letters), "db-0.db-endpoints"
	s.setNode("64Gi")
	for _, each := range membersOf(t, letters, limit) {
		s.Pods, s.probes = append(s.Pods, each.Pod), append(s.probes, each.Result)
	}
	s.Probe = func(_ context.Context, _ *config.Cluster, _ []kube.Pod, name string) probe.Result {
		return s.probes[slices.Index(s.Set.PodNames(s.Cluster.App), name)]
	}
	return s
}

func (s *fixture) RoundTrip(request *http.Request) (*http.Response, error) {
	reply, name := httptest.NewRecorder(), path.Base(request.URL.Path)
	var body any = kube.Fields{"items": json.RawMessage(cmp.Or(s.lists[name], "[]"))}
	switch {
	case request.Method == "PATCH":
		patch, err := io.ReadAll(request.Body)
		if !strings.Contains(string(patch), `{"spec":{"updateStrategy"`) {
			s.Set.Status.UpdateRevision, s.patches = "new", append(s.patches, string(patch))
		}
		return reply.Result(), cmp.Or(err, json.Unmarshal(patch, &s.Set))
	case request.Method == "DELETE":
		s.deleted = append(s.deleted, name)
	case s.objects[name] != "":
		body = json.RawMessage(s.objects[name])
	case name == "db":
		body = s.Set
	case request.URL.Query().Has("labelSelector"):
		body = kube.Fields{"items": s.Pods}
	}
	err := json.NewEncoder(reply).Encode(body)
	return reply.Result(), err
}

func (s *fixture) expect(name string, size int, want *sizing.Resize) {
	s.t.Helper()
	s.Cluster.MemoryBytes = size
	due := slices.DeleteFunc(sizing.WantedSettings(s.Cluster), func(each sizing.Setting) bool { return each == sizing.Applied(s.Set, each.Resource) })
	found, err := s.syncResources(context.Background(), due)
	if err != nil {
		s.t.Fatal(err)
	}
	expectResize(s.t, name, found, want)
}

// reconcile runs one pass of the rollout, in an agent that may always change the strategy.
func (s *fixture) reconcile() {
	s.t.Helper()
	c := &config.Cluster{App: "db", Host: "db-9", Peers: []string{"db-9"}}
	if _, _, err := refresh.Reconcile(s.t.Context(), s.API, c, s.Probe, nil); err != nil {
		s.t.Fatal(err)
	}
}

const onDelete = -1

func (s *fixture) expectPartition(want int) {
	s.t.Helper()
	s.reconcile()
	if found := s.Set.Partition(); s.Set.IsOnDelete() != (want == onDelete) || want != onDelete && found != want {
		s.t.Errorf("%+v, want partition %d", s.Set.Spec.UpdateStrategy, want)
	}
}

func (s *fixture) setNode(memory string) {
	s.lists["nodes"] = fmt.Sprintf(`[{"metadata": {"name": "node"}, "status": {"allocatable": {"cpu": "4", "memory": %q}}}]`, memory)
}

// scaledDown returns an application that has lost the one pod that was released for 8 GiB.
func scaledDown(t *testing.T, letters string, limit, left int) *fixture {
	s := newFixture(t, letters, limit)
	s.expect("the node has room", 8*gib, nil)
	s.setNode("4Gi")
	s.expectPartition(len(letters) - 1)
	s.Set.Spec.Replicas, s.Pods, s.probes = left, s.Pods[:left], s.probes[:left]
	s.expectPartition(left)
	return s
}

func TestScalingDownPassesSizeOnOnlyIfNodeHasRoom(t *testing.T) {
	for _, left := range []int{1, 2} {
		s := scaledDown(t, "jjj", gib, left)
		s.expect("small node", 8*gib, &sizing.Resize{Cause: sizing.NoRoom, Amount: 3*gib + left*(gib+256*mib), Detail: "the emptiest node"})
		s.expectPartition(left)
		s.setNode("32Gi")
		s.expect("large node", 8*gib, nil)
		s.expectPartition(left - 1)
	}
}

func TestScalingDownDoesNotRestartOnlyCopy(t *testing.T) {
	for _, limit := range []int{0, gib} {
		s := scaledDown(t, "jj", limit, 1)
		s.Cluster.Persistence = config.NoPersistence
		s.setNode("32Gi")
		s.expect("only copy", 8*gib, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-0"})
		s.expectPartition(1)
		s.expect("the previous value needs no restart", limit, nil)
	}
}

func TestScalingDownInResetOrVolumeRestartKeepsOnlyCopy(t *testing.T) {
	for name, size := range map[string]int{"reset": 0, "volume restart": gib} {
		s := newFixture(t, "jj", gib)
		s.Cluster.Persistence = config.NoPersistence
		if s.expect(name, size, nil); size != 0 {
			s.Set.Spec.Template.Metadata.Annotations = map[string]string{sizing.RestartAnnotation: "now"}
			s.Set.Metadata.Annotations[sizing.CheckedAnnotation], s.Set.Status.UpdateRevision = "2", "new"
		}
		s.expectPartition(1)
		s.Set.Spec.Template.Spec = setWith(t, size).Spec.Template.Spec // The mock ignores the nulls of a patch.
		s.Set.Spec.Replicas, s.Pods, s.probes = 1, s.Pods[:1], s.probes[:1]
		s.expect(name, size, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-0"})
		s.expectPartition(1)
		s.Cluster.Persistence = "fast"
		s.expect(name, size, nil)
		s.expectPartition(0)
	}
}

func TestRejectedPodIsReportedWithLatestCause(t *testing.T) {
	s := newFixture(t, "jjj", gib)
	event := func(uid, pod string, hour int, cause string) string {
		text := fmt.Sprintf("create Pod %s in StatefulSet db failed error: pods %q is forbidden: %s", pod, pod, cause)
		return fmt.Sprintf(`{"involvedObject": {"uid": %q}, "lastTimestamp": "2026-01-01T%d:00:00Z", "message": %q}`, uid, hour, text)
	}
	s.Set.Metadata.UID = "a"
	s.lists["events"] = fmt.Sprintf("[%s, %s, %s, %s]", event("a", "db-2", 11, "exceeded quota"),
		event("a", "db-2", 10, "earlier"), event("a", "db-20", 12, "other pod"), event("b", "db-2", 12, "other set"))
	s.expect("the pod exists", gib, nil)
	s.Pods = s.Pods[:2]
	s.expect("rejected", gib, &sizing.Resize{Cause: sizing.Rejected, Pod: "db-2", Detail: "exceeded quota"})
	delete(s.lists, "events")
	s.expect("about to be created", gib, nil)
}

func TestResetMustFitQuota(t *testing.T) {
	s := newFixture(t, "j", gib)
	s.lists["resourcequotas"] = `[{"metadata": {"name": "a"},
		"status": {"hard": {"limits.memory": "3Gi"}, "used": {"limits.memory": "2Gi"}}}]`
	s.expect("no default", 0, &sizing.Resize{Cause: sizing.Refused, Detail: "the quota a needs a value for limits.memory"})
	const ranges = `[{"spec": {"limits": [{"type": "Container", "default": {"memory": %q}}]}}]`
	s.lists["limitranges"] = fmt.Sprintf(ranges, "2Gi")
	s.expect("large default", 0, &sizing.Resize{Cause: sizing.NoRoom, Amount: gib, Detail: "the quota a"})
	s.lists["limitranges"] = fmt.Sprintf(ranges, "1Gi")
	s.expect("small default", 0, nil)
}

func TestFirstLimitIsAppliedIfEveryRedisStaysDown(t *testing.T) {
	waiting := &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0", AwaitsData: true}
	for letters, limit := range map[string]int{"ddd": 4 * gib, "dld": 0, "dsd": 0} {
		s := newFixture(t, letters, limit)
		s.waited = time.Hour
		s.expect(letters, 2*gib, waiting)
	}
	s := newFixture(t, "ddd", 0)
	s.expect("a restart", 2*gib, waiting)
	s.waited = time.Hour
	s.expect("an outage", 2*gib, nil)
	s.expectPartition(2)
	// The new pod may be waiting for the data of the others.
	s.Pods[2].Metadata.Labels = map[string]string{kube.RevisionLabel: "new"}
	s.expectPartition(onDelete)
}

func TestWaitForRewriteDoesNotCountAsOutage(t *testing.T) {
	s := newFixture(t, "j", 0)
	s.probes[0].Info.PeakMemory, s.probes[0].Info.AOFRewriting = 4*gib, true
	s.expect("a rewrite", 2*gib, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
	s.probes[0] = membersOf(t, "d", 0)[0].Result
	s.expect("a restart", 2*gib, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0", AwaitsData: true})
}

func TestMemoryThatTheNodesCannotHoldStopsNoPod(t *testing.T) {
	const node = `{"metadata": {"name": %q}, "spec": {"unschedulable": %v}, "status": {"allocatable": {"memory": "8Gi"}}}`
	lacks := func(bytes int) *sizing.Resize {
		return &sizing.Resize{Cause: sizing.NoRoom, Amount: bytes, Detail: "the emptiest node"}
	}
	for _, each := range []struct {
		name, placement string // one node for each pod; x is cordoned
		neighbour, size int    // each node has a neighbour
		want            *sizing.Resize
	}{
		{"one unit", "a", 0, 500 * gib, lacks(492*gib + 256*mib)},
		{"three units", "abc", 0, 500 * gib, lacks(492*gib + 256*mib)},
		{"each in its own place", "abc", 0, 7 * gib, nil},
		{"neighbours", "abc", 2 * gib, 7 * gib, lacks(gib + 256*mib)},
		{"the third pod does not fit", "aaa", 0, 3 * gib, lacks(gib + 768*mib)},
		{"a pod moves", "aab", 0, 3*gib + 512*mib, nil},
		{"a cordoned node", "abx", 0, 7 * gib, lacks(512 * mib)},
		{"less always fits", "abx", 7 * gib, 900 * mib, nil},
	} {
		s := newFixture(t, "jjj"[:len(each.placement)], gib)
		var nodes []string
		for i, name := range strings.Split(each.placement, "") {
			s.Pods[i].Spec.NodeName, nodes = name, append(nodes, fmt.Sprintf(node, name, name == "x"))
		}
		s.lists["nodes"] = "[" + strings.Join(slices.Compact(nodes), ",") + "]"
		s.lists["pods"] = fmt.Sprintf(`[{"metadata": {"uid": "other"},
			"spec": {"containers": [{"resources": {"requests": {"memory": "%d"}}}]}}]`, each.neighbour)
		if s.expect(each.name, each.size, each.want); each.want != nil && sizing.Applied(s.Set, kube.Memory).Value != gib {
			t.Errorf("%s: the StatefulSet is changed", each.name)
		}
	}
}

func TestFullCacheEvictsBeforeItTakesLessMemory(t *testing.T) {
	const size, maxMemory = 512 * mib, 512 * mib * 60 / 100
	cache := func(letters string) *fixture {
		s := newFixture(t, letters, 2*gib)
		s.Cluster.MaxMemory = config.MaxMemory{Percent: 60}
		for i := range s.probes {
			s.probes[i].Info.Policy = "allkeys-lru"
		}
		return s
	}
	s := cache("jjj")
	s.expect("full", size, &sizing.Resize{Cause: sizing.Evicting, Pod: "db-0"})
	s.Cluster.MaxMemory.Bytes, s.probes[0].Info.UsedMemory = maxMemory, maxMemory+mib
	s.expect("the replicas follow", size, &sizing.Resize{Cause: sizing.Evicting, Pod: "db-1"})
	s.probes[1].Info.UsedMemory, s.probes[2].Info.UsedMemory = maxMemory, maxMemory
	s.probes[1].Info.Loading = true
	s.expect("a replica syncs", size, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-1", Amount: size})
	s.probes[1].Info.Loading = false
	s.expect("evicted", size, nil)
	expectResize(t, "until the pod is replaced", s.acceptance(), &sizing.Resize{Cause: sizing.Accepted})
	s.Pods[0].Spec = s.Set.Spec.Template.Spec
	expectResize(t, "replaced", s.acceptance(), nil)

	s = cache("j")
	s.Cluster.Persistence = config.NoPersistence
	s.expect("nothing is evicted for a refused size", size, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-0"})
	defer func(real func() (int64, int64, error)) { volumeSpace = real }(volumeSpace)
	for free, want := range map[int64]*sizing.Resize{
		400 * mib: {Cause: sizing.Evicting, Pod: "db-0"},
		300 * mib: {Cause: sizing.NoRewrite, Detail: "the volume lacks room: raise volume-size"},
	} {
		volumeSpace = func() (int64, int64, error) { return 2 * gib, free, nil }
		s = cache("j")
		s.probes[0].Info.DatasetMemory = 600 * mib
		s.expect("a single unit needs room to rewrite what is left", size, want)
	}
	s = cache("jj")
	s.Cluster.MaxMemory = config.MaxMemory{}
	s.expect("without maxmemory nothing is evicted", size, &sizing.Resize{Cause: sizing.BelowData, Pod: "db-0", Amount: 896 * mib})
}
