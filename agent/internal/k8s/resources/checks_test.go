package resources

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
	"pod-agent/internal/topology"
)

const mib, gib = 1 << 20, 1 << 30

func specWith(t *testing.T, settings ...sizing.Setting) kube.PodSpec {
	text, err := json.Marshal([]kube.Fields{containerPatch("redis", settings), containerPatch("sentinel", settings)})
	if err != nil {
		t.Fatal(err)
	}
	return parse[kube.PodSpec](t, fmt.Sprintf(`{"nodeName": "node", "containers": %s}`, text))
}

// constrained returns the pod that Juju makes for a constraint.
func constrained(t *testing.T, amounts string) kube.PodSpec {
	const form = `{"containers": [{"name": "redis", "resources": %[1]s}, {"name": "sentinel", "resources": %[1]s}]}`
	return parse[kube.PodSpec](t, fmt.Sprintf(form, fmt.Sprintf(`{"requests": %[1]s, "limits": %[1]s}`, amounts)))
}

func setWith(t *testing.T, size int) (set kube.StatefulSet) {
	set.Spec.Template.Spec = specWith(t, sizing.Setting{Resource: kube.Memory, Value: size})
	if size != 0 {
		set.Metadata.Annotations = map[string]string{"redis-k8s/memory": string(kube.Memory.Quantity(size))}
	}
	return set
}

func memoryChange(size int) change {
	return changeFor(sizing.Setting{Resource: kube.Memory, Value: size}, kube.PodSpec{}, nil)
}

// membersOf builds members from one letter each: j (joined, with 700 MiB), l (loading), d (Redis is down), s (silent), p (Pending),
// u (Pending for lack of memory) or c (Pending, since its node is cordoned).
func membersOf(t *testing.T, letters string, limit int) (members []probe.Member) {
	for index, letter := range letters {
		pod := parse[kube.Pod](t, `{"status": {"containerStatuses": [
			{"name": "redis", "state": {"running": {"startedAt": "2026-01-01T10:00:00Z"}}}]}}`)
		pod.Metadata.Name, pod.Spec = "db-"+strconv.Itoa(index), setWith(t, limit).Spec.Template.Spec
		info := topology.Info{RunID: "id", Role: topology.RolePrimary, HasKeys: true, AOFEnabled: true, UsedMemory: 700 * mib}
		found := probe.Result{WaitPhase: probe.Starting}
		switch letter {
		case 'j':
			found = probe.Result{SentinelAnswers: true, Info: info}
		case 'l':
			info.Loading = true
			found = probe.Result{WaitPhase: probe.Syncing, SentinelAnswers: true, Info: info}
		case 'd':
			found.SentinelAnswers, found.RedisRefuses = true, true
		case 'u', 'c':
			why := map[rune]string{'u': "1 Insufficient memory", 'c': "1 node(s) were unschedulable"}[letter]
			pod.Status.Conditions = kube.Conditions{{Type: "PodScheduled", Status: "False", Message: why}}
			fallthrough
		case 'p':
			pod.Spec.NodeName, pod.Status.ContainerStatuses = "", nil
		}
		members = append(members, probe.Member{Name: pod.Metadata.Name, Pod: pod, Result: found})
	}
	return members
}

func expectResize(t *testing.T, name string, found, want *sizing.Resize) {
	t.Helper()
	if found != nil && want != nil && want.Resource == "" && found.Resource != kube.CPU {
		found.Resource, found.Wanted = "", 0
	}
	if !reflect.DeepEqual(found, want) {
		t.Errorf("%s: %+v, want %+v", name, found, want)
	}
}

func TestQuantities(t *testing.T) {
	for text, want := range map[kube.Quantity]int{
		"": 0, "8Gi": 8 * gib, "1.5Gi": 1536 * mib, "8G": 8e9, "129e6": 129e6, "4096": 4096, "2000m": 2, "8Ei": 1 << 60,
	} {
		if found := kube.Memory.Amount(text); found != want {
			t.Errorf("%q: %d", text, found)
		}
	}
}

func TestAgentDoesNotUndoValueThatItHasNotLearnedYet(t *testing.T) {
	changedByHand := setWith(t, 2*gib)
	changedByHand.Spec = setWith(t, gib).Spec
	var turn turn
	for _, step := range []struct {
		name string
		size int
		uid  string
		set  kube.StatefulSet
		want bool
	}{
		{"empty", 0, "a", setWith(t, 0), false},
		{"another unit learns first", 0, "a", setWith(t, gib), false},
		{"this unit learns first", 2 * gib, "a", setWith(t, gib), true},
		{"not applied yet", 2 * gib, "a", setWith(t, gib), true},
		{"applied", 2 * gib, "a", setWith(t, 2*gib), false},
		{"changed by hand", 2 * gib, "a", changedByHand, true},
		{"another unit resets it", 2 * gib, "a", setWith(t, 0), false},
		{"recreated", 2 * gib, "b", setWith(t, 0), true},
		{"this unit resets it", 0, "b", setWith(t, 2*gib), true},
	} {
		if step.set.Metadata.UID = step.uid; turn.isDue(sizing.Setting{Resource: kube.Memory, Value: step.size}, step.set) != step.want {
			t.Errorf("%s: want %v", step.name, step.want)
		}
	}
}

func TestMemoryIsRefusedBesideConstraint(t *testing.T) {
	r := resizer{Cluster: &config.Cluster{MemoryBytes: gib}}
	r.Set.Spec.Template.Spec = constrained(t, `{"memory": "1Gi"}`)
	found, err := r.syncResources(context.Background(), []sizing.Setting{{Resource: kube.Memory, Value: gib}})
	expectResize(t, fmt.Sprint("error ", err), found, &sizing.Resize{Cause: sizing.Constraint, Amount: gib})
	for _, size := range []int{0, 129 * mib, 256 * mib, 8 * gib} {
		if spec := setWith(t, size).Spec.Template.Spec; constraintOf(spec, kube.Memory) != 0 || !(sizing.Setting{Resource: kube.Memory, Value: size}).IsIn(spec) {
			t.Errorf("the option's own %d bytes are not recognised", size)
		}
	}
}

func TestMemoryMustHoldDataAndMaxMemory(t *testing.T) {
	percent := config.MaxMemory{Percent: 60}
	for _, each := range []struct {
		name, pods  string
		limit, size int
		maxMemory   config.MaxMemory
		want        *sizing.Resize
	}{
		{"first limit", "jj", 0, gib, percent, &sizing.Resize{Cause: sizing.BelowData, Pod: "db-0", Amount: 1344 * mib}},
		{"the reported size", "jj", 0, 1344 * mib, percent, nil},
		{"lowered", "dj", 2 * gib, gib, percent, &sizing.Resize{Cause: sizing.BelowData, Pod: "db-1", Amount: 1344 * mib}},
		{"without maxmemory", "jj", 2 * gib, gib, config.MaxMemory{}, nil},
		{"raised a little", "jj", 900 * mib, gib, percent, nil},
		{"raised without a Redis", "dd", 900 * mib, gib, percent, nil},
		{"lowered without a Redis", "dd", 2 * gib, gib, percent, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0", AwaitsData: true}},
		{"absolute", "jj", 0, gib, config.MaxMemory{Bytes: gib}, &sizing.Resize{Cause: sizing.BelowMaxMemory, Amount: 1152 * mib}},
	} {
		c := &config.Cluster{MemoryBytes: each.size, MaxMemory: each.maxMemory}
		expectResize(t, each.name, whyTooSmall(c, membersOf(t, each.pods, each.limit), 0), each.want)
	}
}

func TestMemoryMustFitQuotaAndLimitRange(t *testing.T) {
	quotas := parse[[]kube.Quota](t, `[
		{"spec": {"scopes": ["Terminating"]}, "status": {"hard": {"memory": "0"}}},
		{"metadata": {"name": "team"}, "status": {
			"hard": {"requests.memory": "9Gi", "limits.memory": "15Gi"}, "used": {"requests.memory": "4Gi", "limits.memory": "9Gi"}}}]`)
	members := membersOf(t, "jjj", gib)
	expectResize(t, "fits", memoryChange(2*gib).exceededQuota(quotas, members), nil)
	expectResize(t, "quota", memoryChange(3*gib).exceededQuota(quotas, members), &sizing.Resize{Cause: sizing.NoRoom, Amount: 6 * gib, Detail: "the quota team"})
	ranges := parse[[]kube.LimitRange](t, `[{"metadata": {"name": "team"}, "spec": {"limits": [
		{"type": "Pod"}, {"type": "Container", "max": {"memory": "2Gi"}}]}}]`)
	expectResize(t, "in range", memoryChange(2*gib).exceededRange(ranges, members), nil)
	expectResize(t, "range", memoryChange(3*gib).exceededRange(ranges, members), &sizing.Resize{Cause: sizing.NoRoom, Amount: gib, Detail: "the LimitRange team"})
}

func TestRewriteThatCannotSucceedIsNotStarted(t *testing.T) {
	const failed = topology.WriteFailed
	for _, each := range []struct {
		info topology.Info
		free int64
		want string
	}{
		{topology.Info{}, gib, ""},
		{topology.Info{}, 100 * mib, "the volume lacks room: raise volume-size"},
		{topology.Info{LastAOFWrite: failed}, gib, "Redis cannot write to its volume"},
		{topology.Info{LastAOFRewrite: failed, AOFRewriteDue: true}, gib, "the last one failed: run BGREWRITEAOF"},
		{topology.Info{LastAOFRewrite: failed, AOFRewriting: true}, 0, ""},
	} {
		each.info.DatasetMemory = 100 * mib
		if found := whyNoRewrite(each.info, 2*gib, each.free); found != each.want {
			t.Errorf("%q, want %q", found, each.want)
		}
	}
}

func TestMemoryMustMeetEveryBoundOfLimitRange(t *testing.T) {
	members := membersOf(t, "j", gib)
	charm := parse[kube.Container](t, `{"name": "charm", "resources": {"requests": {"memory": "64Mi"}, "limits": {"memory": "1Gi"}}}`)
	members[0].Pod.Spec.Containers = append(members[0].Pod.Spec.Containers, charm)
	for _, each := range []struct {
		kind, bound, value string
		want               *sizing.Resize
	}{
		{"Pod", "max", "17Gi", nil},
		{"Pod", "max", "16Gi", &sizing.Resize{Cause: sizing.NoRoom, Amount: gib, Detail: "the LimitRange a"}},
		{"Container", "min", "256Mi", nil},
		{"Container", "min", "1Gi", &sizing.Resize{Cause: sizing.Refused, Detail: "the LimitRange a needs a request of 1Gi, not 256Mi"}},
		{"Container", "maxLimitRequestRatio", "32", nil},
		{"Container", "maxLimitRequestRatio", "31500m",
			&sizing.Resize{Cause: sizing.Refused, Detail: "the LimitRange a allows 31.5 times the request of 256Mi"}},
	} {
		const form = `[{"metadata": {"name": "a"}, "spec": {"limits": [{"type": %q, %q: {"memory": %q}}]}}]`
		text := fmt.Sprintf(form, each.kind, each.bound, each.value)
		expectResize(t, text, memoryChange(8*gib).exceededRange(parse[[]kube.LimitRange](t, text), members), each.want)
	}
}

func TestQuotaCountsIfItsScopesCoverThePods(t *testing.T) {
	const class = `{"scopeSelector": {"matchExpressions": [{"scopeName": "PriorityClass", "operator": %q, "values": ["high"]}]}}`
	for spec, want := range map[string]bool{
		`{"scopes": ["NotTerminating", "NotBestEffort"]}`: true,
		`{"scopes": ["Terminating", "NotBestEffort"]}`:    false,
		fmt.Sprintf(class, "In"):                          false,
		fmt.Sprintf(class, "NotIn"):                       true,
	} {
		quotas := parse[[]kube.Quota](t, `[{"spec": `+spec+`, "status": {"hard": {"memory": "2Gi"}}}]`)
		if found := memoryChange(8*gib).exceededQuota(quotas, membersOf(t, "j", gib)); (found != nil) != want {
			t.Errorf("%s: %+v", spec, found)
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
