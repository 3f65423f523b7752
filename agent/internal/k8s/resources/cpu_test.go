package resources

import (
	"fmt"
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

func (s *fixture) expectCPU(name string, size, millicores int, want *sizing.Resize) {
	s.t.Helper()
	if s.Cluster.Millicores = millicores; want != nil && want.Resource == "" {
		want.Resource, want.Wanted = kube.CPU, millicores
	}
	before := len(s.patches)
	if s.expect(name, size, want); want != nil && len(s.patches) > before {
		s.t.Errorf("%s: the StatefulSet is changed", name)
	}
}

func (s *fixture) expectPatch(containers string) {
	s.t.Helper()
	if len(s.patches) != 1 || !strings.Contains(s.patches[0], containers) {
		s.t.Errorf("the patches are %s", s.patches)
	}
	s.patches = nil
}

func TestCPUIsOnlyRequestedAndLeavesMemoryAlone(t *testing.T) {
	const form = `[{"name":"redis","resources":{"requests":{"cpu":%s}}},{"name":"sentinel","resources":{"requests":{"cpu":%s}}}]`
	s := newFixture(t, "jjj", gib)
	s.expectCPU("set", gib, 500, nil)
	s.expectPatch(fmt.Sprintf(form, `"500m"`, `"100m"`))
	s.expectPartition(2)
	if found := sizing.AwaitedOption(s.Set, s.Pods...); found != "cpu" {
		t.Errorf("the rollout is for %q", found)
	}
	s.expectCPU("reset", gib, 0, nil)
	s.expectPatch(fmt.Sprintf(form, "null", "null"))
}

func TestMemoryAndCPUChangeTogetherOrNotAtAll(t *testing.T) {
	s := newFixture(t, "jjj", gib)
	s.expectCPU("too much CPU", 2*gib, 1500, &sizing.Resize{Cause: sizing.NoRoom, Amount: 800, Detail: "the emptiest node"})
	s.expectCPU("too little memory", 256*mib, 1000,
		&sizing.Resize{Resource: kube.Memory, Wanted: 256 * mib, Cause: sizing.BelowData, Pod: "db-0", Amount: 896 * mib})
	s.expectCPU("both fit", 2*gib, 1000, nil)
	s.expectPatch(`{"limits":{"memory":"2048Mi"},"requests":{"cpu":"1000m","memory":"2048Mi"}}`)
}

func TestOneNodeMustHaveBothMemoryAndCPU(t *testing.T) {
	const nodes = `[{"metadata": {"name": "node"}, "status": {"allocatable": {"cpu": "1900m", "memory": "64Gi"}}},
		{"metadata": {"name": "other"}, "status": {"allocatable": {"cpu": "16", "memory": %q}}}]`
	s := newFixture(t, "j", 4*gib)
	s.lists["nodes"] = fmt.Sprintf(nodes, "4Gi")
	s.expectCPU("the other lacks memory", 4*gib, 2000, &sizing.Resize{Cause: sizing.NoRoom, Amount: 200, Detail: "the emptiest node"})
	s.lists["nodes"] = fmt.Sprintf(nodes, "8Gi")
	s.expectCPU("the pod moves", 4*gib, 2000, nil)
}

func TestCPUMustFitQuotaAndLimits(t *testing.T) {
	s := newFixture(t, "jj", 0)
	s.lists["resourcequotas"] = `[{"metadata": {"name": "a"}, "status": {"hard": {"requests.cpu": "3"}, "used": {"requests.cpu": "500m"}}}]`
	s.expectCPU("quota", 0, 1500, &sizing.Resize{Cause: sizing.NoRoom, Amount: 700, Detail: "the quota a"})
	s.lists["limitranges"] = `[{"spec": {"limits": [{"type": "Container", "default": {"cpu": "500m"}}]}}]`
	s.expectCPU("default limit", 0, 1000, &sizing.Resize{Cause: sizing.NoRoom, Amount: 500, Detail: "the limit from a LimitRange or the StatefulSet"})
	s.expectCPU("within that limit", 0, 500, nil)
}

func TestConstraintRefusesOnlyItsOwnOption(t *testing.T) {
	s := newFixture(t, "jj", 0)
	s.Set.Spec.Template.Spec = constrained(t, `{"cpu": "2"}`)
	s.expectCPU("cpu-power", 0, 1000, &sizing.Resize{Cause: sizing.Constraint, Amount: 2000})
	s.expectCPU("memory beside cpu-power", gib, 0, nil)
	s.expectPatch(`"requests":{"memory":"1024Mi"}`)

	s = newFixture(t, "jj", 0)
	s.Set.Spec.Template.Spec = constrained(t, `{"memory": "1Gi"}`)
	s.expectCPU("cpu beside mem", 0, 1000, nil)
	s.expectPatch(`{"requests":{"cpu":"1000m"}}`)
}

func TestCPUKeepsOnlyCopyAlsoAfterScalingDown(t *testing.T) {
	s := newFixture(t, "jj", 0)
	s.Cluster.Persistence = config.NoPersistence
	s.expectCPU("two units", 0, 1000, nil)
	s.expectPartition(1)
	s.Set.Spec.Replicas, s.Pods, s.probes = 1, s.Pods[:1], s.probes[:1]
	s.expectCPU("one unit", 0, 1000, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-0"})
	s.expectPartition(1)
}

func TestPendingPodIsBlamedOnCPU(t *testing.T) {
	s := newFixture(t, "jjp", gib)
	s.expectCPU("set", gib, 1000, nil)
	s.Pods[2].Spec = s.Set.Spec.Template.Spec
	s.Pods[2].Status.Conditions = kube.Conditions{{Type: "PodScheduled", Status: "False", Message: "1 Insufficient cpu"}}
	s.expectCPU("pending", gib, 1000, &sizing.Resize{Cause: sizing.Unschedulable, Pod: "db-2", Detail: "1 Insufficient cpu"})
}

func TestRefusedCPUDoesNotKeepMemoryFromRecreatedStatefulSet(t *testing.T) {
	s := newFixture(t, "jjj", gib)
	s.Set.Metadata.Annotations, s.Set.Spec.Template.Spec = nil, specWith(t)
	s.expectCPU("restored", gib, 9000, nil)
	s.expectPatch(`"requests":{"memory":"1024Mi"}`)
	s.expectCPU("then refused", gib, 9000, &sizing.Resize{Cause: sizing.NoRoom, Amount: 5100, Detail: "the emptiest node"})
}

func TestSizeThatJujuHasDroppedIsRestoredWhileTheHighestPodStarts(t *testing.T) {
	s := newFixture(t, "jjj", gib)
	s.Set.Spec.Template.Spec, s.Pods[2].Spec, s.probes[2] = specWith(t), specWith(t), probe.Result{WaitPhase: probe.Starting}
	s.Pods[2].Spec.NodeName, s.Cluster.MemoryBytes = "node", gib
	if found, err := s.syncResources(t.Context(), new(Turns).Due(s.Cluster, s.Set)); found != nil || err != nil {
		t.Errorf("the size waits: %+v, %v", found, err)
	}
	s.expectPatch(`"requests":{"memory":"1024Mi"}`)
}

func TestCacheDoesNotEvictForMemoryThatCPUHoldsBack(t *testing.T) {
	s, refusal := newFixture(t, "jj", 2*gib), &sizing.Resize{Resource: kube.CPU, Cause: sizing.NoRoom}
	s.Cluster.MemoryBytes = gib
	memory, cpu := s.byOption(refusal)
	expectResize(t, "held back", memory, nil)
	expectResize(t, "cpu", cpu, refusal)
	s.Set = setWith(t, gib)
	memory, _ = s.byOption(refusal)
	expectResize(t, "rolling already", memory, &sizing.Resize{Cause: sizing.Accepted})
}

func TestDefaultsOfLimitRangeAreNoUnfinishedReset(t *testing.T) {
	if found := sizing.AwaitedOption(setWith(t, gib), kube.Pod{Spec: withDefaultCPU(setWith(t, gib).Spec.Template.Spec)}); found != "" {
		t.Errorf("the pod awaits %s", found)
	}
}

func withDefaultCPU(spec kube.PodSpec) kube.PodSpec {
	for _, each := range spec.Containers {
		each.Resources.Requests[kube.CPU] = "100m"
	}
	return spec
}
