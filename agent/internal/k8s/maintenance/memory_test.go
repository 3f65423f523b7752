package maintenance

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
)

// sizing is a resizer whose API serves fixed lists and applies patches to the StatefulSet.
type sizing struct {
	resizer
	t       *testing.T
	lists   map[string]string
	probes  []probe
	patches []string
}

func newSizing(t *testing.T, letters string, limit int) *sizing {
	s := &sizing{t: t, lists: map[string]string{}}
	s.api = kube.New("db", "http://127.0.0.1/api/v1/namespaces/m/", "", http.Client{Transport: s})
	s.cluster, s.set = &config.Cluster{App: "db", Persistence: "fast"}, setWith(t, limit)
	s.set.Spec.Replicas, s.ignored = len(letters), ignoredClaims{}
	s.setNode("64Gi")
	for _, each := range membersOf(t, letters, limit) {
		s.pods, s.probes = append(s.pods, each.pod), append(s.probes, each.probe)
	}
	s.probe = func(_ context.Context, _ *config.Cluster, _ []kube.Pod, name string) probe {
		return s.probes[slices.Index(podNames(s.cluster, s.set), name)]
	}
	return s
}

func (s *sizing) RoundTrip(request *http.Request) (*http.Response, error) {
	reply := httptest.NewRecorder()
	if strings.Contains(request.URL.RawQuery, "labelSelector") {
		s.t.Errorf("%s misses the claims of imported volumes", request.URL)
	} else if request.Method == "PATCH" {
		s.set.Status.UpdateRevision = "new"
		patch, err := io.ReadAll(request.Body)
		s.patches = append(s.patches, string(patch))
		return reply.Result(), cmp.Or(err, json.Unmarshal(patch, &s.set))
	}
	_, err := fmt.Fprintf(reply, `{"items": %s}`, cmp.Or(s.lists[path.Base(request.URL.Path)], "[]"))
	return reply.Result(), err
}

func (s *sizing) expect(name string, size int, want *Resize) {
	s.t.Helper()
	s.cluster.MemoryBytes = size
	due := slices.DeleteFunc(wantedSettings(s.cluster), func(each setting) bool { return each == applied(s.set, each.resource) })
	found, err := s.syncResources(context.Background(), due)
	if err != nil {
		s.t.Fatal(err)
	}
	expectResize(s.t, name, found, want)
}

func (s *sizing) expectPartition(want int) {
	s.t.Helper()
	found := newObservation(s.cluster, s.set, s.pods, time.Time{}, s.probes).decide().partition
	if s.set.Spec.UpdateStrategy.RollingUpdate.Partition = found; found != want {
		s.t.Errorf("partition %d, want %d", found, want)
	}
}

func (s *sizing) setNode(memory string) {
	s.lists["nodes"] = fmt.Sprintf(`[{"metadata": {"name": "node"}, "status": {"allocatable": {"cpu": "4", "memory": %q}}}]`, memory)
}

// scaledDown returns an application that has lost the one pod that was released for 8 GiB.
func scaledDown(t *testing.T, letters string, limit, left int) *sizing {
	s := newSizing(t, letters, limit)
	s.expect("the node has room", 8*gib, nil)
	s.setNode("4Gi")
	s.expectPartition(len(letters) - 1)
	s.set.Spec.Replicas, s.pods, s.probes = left, s.pods[:left], s.probes[:left]
	s.expectPartition(left)
	return s
}

func TestScalingDownPassesSizeOnOnlyIfNodeHasRoom(t *testing.T) {
	for _, left := range []int{1, 2} {
		s := scaledDown(t, "jjj", gib, left)
		s.expect("small node", 8*gib, &Resize{Cause: NoRoom, Amount: 3*gib + left*(gib+256*mib), Detail: "the emptiest node"})
		s.expectPartition(left)
		s.setNode("32Gi")
		s.expect("large node", 8*gib, nil)
		s.expectPartition(left - 1)
	}
}

func TestScalingDownDoesNotRestartOnlyCopy(t *testing.T) {
	for _, limit := range []int{0, gib} {
		s := scaledDown(t, "jj", limit, 1)
		s.cluster.Persistence = config.NoPersistence
		s.setNode("32Gi")
		s.expect("only copy", 8*gib, &Resize{Cause: OnlyCopy, Pod: "db-0"})
		s.expectPartition(1)
		s.expect("the previous value needs no restart", limit, nil)
	}
}

func TestScalingDownInResetOrVolumeRestartKeepsOnlyCopy(t *testing.T) {
	for name, size := range map[string]int{"reset": 0, "volume restart": gib} {
		s := newSizing(t, "jj", gib)
		s.cluster.Persistence = config.NoPersistence
		if s.expect(name, size, nil); size != 0 {
			if obstacle, err := s.restartPods(t.Context()); obstacle != nil || err != nil {
				t.Fatal(obstacle, err)
			}
		}
		s.expectPartition(1)
		s.set.Spec.Template.Spec = setWith(t, size).Spec.Template.Spec // The mock ignores the nulls of a patch.
		s.set.Spec.Replicas, s.pods, s.probes = 1, s.pods[:1], s.probes[:1]
		s.expect(name, size, &Resize{Cause: OnlyCopy, Pod: "db-0"})
		s.expectPartition(1)
		s.cluster.Persistence = "fast"
		s.expect(name, size, nil)
		s.expectPartition(0)
	}
}

// With partition 0, Kubernetes would replace the last pod as soon as a Pending one is scaled away.
func TestPartitionStaysUntilKubernetesHasSeenNewSize(t *testing.T) {
	for size, want := range map[int]int{gib: 2, 0: 0} {
		s := newSizing(t, "jj", size)
		const patch = `{"metadata": {"generation": 2}, "status": {"observedGeneration": 1},
			"spec": {"updateStrategy": {"rollingUpdate": {"partition": 2}}}}`
		if err := json.Unmarshal([]byte(patch), &s.set); err != nil {
			t.Fatal(err)
		}
		seen := newObservation(s.cluster, s.set, nil, time.Time{}, nil)
		if err := seen.apply(context.Background(), s.api); err != nil || s.set.Partition() != want {
			t.Errorf("%d bytes: partition %d, error %v", size, s.set.Partition(), err)
		}
	}
}

func TestRejectedPodIsReportedWithLatestCause(t *testing.T) {
	s := newSizing(t, "jjj", gib)
	event := func(uid, pod string, hour int, cause string) string {
		text := fmt.Sprintf("create Pod %s in StatefulSet db failed error: pods %q is forbidden: %s", pod, pod, cause)
		return fmt.Sprintf(`{"involvedObject": {"uid": %q}, "lastTimestamp": "2026-01-01T%d:00:00Z", "message": %q}`, uid, hour, text)
	}
	s.set.Metadata.UID = "a"
	s.lists["events"] = fmt.Sprintf("[%s, %s, %s, %s]", event("a", "db-2", 11, "exceeded quota"),
		event("a", "db-2", 10, "earlier"), event("a", "db-20", 12, "other pod"), event("b", "db-2", 12, "other set"))
	s.expect("the pod exists", gib, nil)
	s.pods = s.pods[:2]
	s.expect("rejected", gib, &Resize{Cause: Rejected, Pod: "db-2", Detail: "exceeded quota"})
	delete(s.lists, "events")
	s.expect("about to be created", gib, nil)
}

func TestResetMustFitQuota(t *testing.T) {
	s := newSizing(t, "j", gib)
	s.lists["resourcequotas"] = `[{"metadata": {"name": "a"},
		"status": {"hard": {"limits.memory": "3Gi"}, "used": {"limits.memory": "2Gi"}}}]`
	s.expect("no default", 0, &Resize{Cause: Refused, Detail: "the quota a needs a value for limits.memory"})
	const ranges = `[{"spec": {"limits": [{"type": "Container", "default": {"memory": %q}}]}}]`
	s.lists["limitranges"] = fmt.Sprintf(ranges, "2Gi")
	s.expect("large default", 0, &Resize{Cause: NoRoom, Amount: gib, Detail: "the quota a"})
	s.lists["limitranges"] = fmt.Sprintf(ranges, "1Gi")
	s.expect("small default", 0, nil)
}

func TestFirstLimitIsAppliedIfEveryRedisStaysDown(t *testing.T) {
	waiting := &Resize{Cause: Waiting, Pod: "db-0"}
	for letters, limit := range map[string]int{"ddd": 4 * gib, "dld": 0, "dsd": 0} {
		s := newSizing(t, letters, limit)
		s.waited = time.Hour
		s.expect(letters, 2*gib, waiting)
	}
	s := newSizing(t, "ddd", 0)
	s.expect("a restart", 2*gib, waiting)
	s.waited = time.Hour
	s.expect("an outage", 2*gib, nil)
	s.expectPartition(2)
	// The new pod may be waiting for the data of the others.
	s.pods[2].Metadata.Labels = map[string]string{kube.RevisionLabel: "new"}
	s.expectPartition(onDelete)
}

func TestMemoryThatTheNodesCannotHoldStopsNoPod(t *testing.T) {
	const node = `{"metadata": {"name": %q}, "spec": {"unschedulable": %v}, "status": {"allocatable": {"memory": "8Gi"}}}`
	lacks := func(bytes int) *Resize { return &Resize{Cause: NoRoom, Amount: bytes, Detail: "the emptiest node"} }
	for _, each := range []struct {
		name, placement string // one node for each pod; x is cordoned
		neighbour, size int    // each node has a neighbour
		want            *Resize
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
		s := newSizing(t, "jjj"[:len(each.placement)], gib)
		var nodes []string
		for i, name := range strings.Split(each.placement, "") {
			s.pods[i].Spec.NodeName, nodes = name, append(nodes, fmt.Sprintf(node, name, name == "x"))
		}
		s.lists["nodes"] = "[" + strings.Join(slices.Compact(nodes), ",") + "]"
		s.lists["pods"] = fmt.Sprintf(`[{"metadata": {"uid": "other"},
			"spec": {"containers": [{"resources": {"requests": {"memory": "%d"}}}]}}]`, each.neighbour)
		if s.expect(each.name, each.size, each.want); each.want != nil && applied(s.set, kube.Memory).value != gib {
			t.Errorf("%s: the StatefulSet is changed", each.name)
		}
	}
}

func TestFullCacheEvictsBeforeItTakesLessMemory(t *testing.T) {
	const size, maxMemory = 512 * mib, 512 * mib * 60 / 100
	cache := func(letters string) *sizing {
		s := newSizing(t, letters, 2*gib)
		s.cluster.Host, s.cluster.MaxMemory = "db-0.db-endpoints", config.MaxMemory{Percent: 60}
		for i := range s.probes {
			s.probes[i].evictsAnyKey = true
		}
		return s
	}
	s := cache("jjj")
	s.expect("full", size, &Resize{Cause: Evicting, Pod: "db-0"})
	s.cluster.MaxMemory.Bytes, s.probes[0].info.UsedMemory = maxMemory, maxMemory+mib
	s.expect("the replicas follow", size, &Resize{Cause: Evicting, Pod: "db-1"})
	s.probes[1].info.UsedMemory, s.probes[2].info.UsedMemory = maxMemory, maxMemory
	s.probes[1].info.Loading = true
	s.expect("a replica syncs", size, &Resize{Cause: Waiting, Pod: "db-1", Amount: size})
	s.probes[1].info.Loading = false
	s.expect("evicted", size, nil)
	expectResize(t, "until the pod is replaced", s.acceptance(), &Resize{Cause: Accepted})
	s.pods[0].Spec = s.set.Spec.Template.Spec
	expectResize(t, "replaced", s.acceptance(), nil)

	s = cache("j")
	s.cluster.Persistence = config.NoPersistence
	s.expect("nothing is evicted for a refused size", size, &Resize{Cause: OnlyCopy, Pod: "db-0"})
	s = cache("jj")
	s.cluster.MaxMemory = config.MaxMemory{}
	s.expect("without maxmemory nothing is evicted", size, &Resize{Cause: BelowData, Pod: "db-0", Amount: 896 * mib})
}

func TestVolatilePolicyEvictsAnyKeyOnlyIfAllExpire(t *testing.T) {
	for info, want := range map[string]bool{
		"maxmemory_policy:allkeys-lfu\r\ndb0:keys=5,expires=0,avg_ttl=0\r\n":                                 true,
		"maxmemory_policy:noeviction\r\ndb0:keys=5,expires=5,avg_ttl=9\r\n":                                  false,
		"maxmemory_policy:volatile-lru\r\ndb0:keys=5,expires=5,avg_ttl=9\r\n":                                true,
		"maxmemory_policy:volatile-lru\r\ndb0:keys=5,expires=5,avg_ttl=9\r\ndb1:keys=55,expires=5,avg_ttl=9": false,
	} {
		if evictsAnyKey(info) != want {
			t.Errorf("%q: want %v", info, want)
		}
	}
}
