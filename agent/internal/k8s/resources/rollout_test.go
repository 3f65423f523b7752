package resources

import (
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
	"pod-agent/internal/topology"
)

func TestRolloutNamesTheOptionThatPodsLack(t *testing.T) {
	for _, each := range []struct {
		name            string
		before, after   int
		isOwn, restarts bool
		want            string
	}{
		{"first limit", 0, gib, true, false, "memory"},
		{"higher limit", gib, 2 * gib, true, false, "memory"},
		{"reset", gib, 0, true, false, "memory"},
		{"restart for the volume", gib, gib, true, true, "volume-size"},
		{"another change of the pods", gib, gib, true, false, ""},
		{"removed constraint", gib, 0, false, false, ""},
	} {
		set, pod := setWith(t, each.after), kube.Pod{Spec: setWith(t, each.before).Spec.Template.Spec}
		set.Metadata.Annotations = nil
		if each.isOwn {
			set.Metadata.Annotations = map[string]string{sizing.CheckedAnnotation: "3", sizing.AnnotationOf(kube.Memory): string(kube.Memory.Quantity(each.after))}
		}
		if each.restarts {
			set.Spec.Template.Metadata.Annotations = map[string]string{sizing.RestartAnnotation: "now"}
		}
		if found := sizing.AwaitedOption(set, pod); found != each.want {
			t.Errorf("%s: %q", each.name, found)
		}
	}
}

func TestRolloutBeginsOnlyIfFirstPodCanBeSpared(t *testing.T) {
	const none = config.NoPersistence
	for _, each := range []struct {
		pods        string
		persistence config.Persistence
		isUpdating  bool
		want        *sizing.Resize
	}{
		{"jjj", none, false, nil},
		{"j", "fast", false, nil},
		{"j", none, false, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-0"}},
		{"ddj", none, false, &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-2"}},
		{"s", none, false, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"}},
		{"jlj", "fast", true, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-1"}},
		{"sjj", "fast", false, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"}},
		{"dld", "fast", false, nil},
		{"sjp", "fast", true, nil},
		{"jpj", "fast", true, nil},
	} {
		c := &config.Cluster{Persistence: each.persistence}
		expectResize(t, each.pods, sizing.WhyNotRoll(c, membersOf(t, each.pods, gib), each.isUpdating), each.want)
	}
}

func TestCopyThatCannotTakeOverYetIsAwaited(t *testing.T) {
	members, c := membersOf(t, "jj", gib), &config.Cluster{Persistence: config.NoPersistence}
	members[0].WaitPhase = probe.Syncing
	members[0].Info = topology.ParseInfo("run_id:a\nrole:slave\nmaster_link_status:up\nslave_priority:1")
	expectResize(t, "synced", sizing.WhyNotRoll(c, members, false), &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
	members[0].Info = topology.ParseInfo("run_id:a\nrole:slave\nmaster_link_status:up\nslave_priority:0")
	expectResize(t, "one of two", sizing.WhyNotRoll(c, members, false), &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
	c.Peers, c.MinReplicas = make([]string, 3), 1
	expectResize(t, "ineligible", sizing.WhyNotRoll(c, members, false), &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-1"})
}

// Redis schedules the first rewrite while another child runs, and again after each failure, as on a full volume.
func TestOnlyCopyWaitsForItsFirstAppendOnlyFile(t *testing.T) {
	members := membersOf(t, "j", gib)
	members[0].Info.AOFRewriteDue = true
	expectResize(t, "scheduled", sizing.WhyNotRoll(&config.Cluster{Persistence: "fast"}, members, false), &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
}

// The volume is full, and grows only at a restart. AOF off alone proves nothing: a full volume also keeps Redis from turning it on.
func TestOnlyCopyRestartsFromItsSuspendedAppendOnlyFile(t *testing.T) {
	members, c := membersOf(t, "j", gib), &config.Cluster{Persistence: "fast"}
	members[0].Info.AOFEnabled = false
	expectResize(t, "off", sizing.WhyNotRoll(c, members, false), &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
	members[0].HasSuspendedAOF = true
	expectResize(t, "suspended", sizing.WhyNotRoll(c, members, false), nil)
	members[0].Info.MaxMemory = 1
	expectResize(t, "serving deletes", sizing.WhyNotRoll(c, members, false), &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"})
}

func TestRedisThatAnswersIsUpAlthoughPodStatusLags(t *testing.T) {
	members, c := membersOf(t, "ddj", gib), &config.Cluster{Persistence: config.NoPersistence}
	members[2].Pod.Status.ContainerStatuses = nil
	expectResize(t, "only copy", sizing.WhyNotRoll(c, members, true), &sizing.Resize{Cause: sizing.OnlyCopy, Pod: "db-2"})
}

func TestPodsWithoutRedisGetAHelpfulSizeOutOfTurn(t *testing.T) {
	for _, each := range []struct {
		pods string
		size int
		want string
	}{
		{"ddd", 2 * gib, "db-0 db-1"}, {"djl", 2 * gib, "db-0"}, {"sld", 2 * gib, ""}, {"ddp", 2 * gib, ""}, {"ddd", gib, ""}, {"ddd", 0, ""},
		{"ujj", gib / 2, "db-0"}, {"ujj", 0, "db-0"}, {"pjj", gib / 2, ""}, {"uju", gib / 2, ""}, {"cjj", gib / 2, ""},
	} {
		s := newFixture(t, each.pods, gib)
		s.Set = setWith(t, each.size)
		s.Set.Spec.Replicas, s.Set.Status.UpdateRevision = 3, "new"
		s.Pods[2].Metadata.Labels = map[string]string{kube.RevisionLabel: "new"}
		s.reconcile() // This sets OnDelete.
		if s.reconcile(); strings.Join(s.deleted, " ") != each.want {
			t.Errorf("%+v: %q", each, s.deleted)
		}
	}
}

// The size fitted db-2 but not db-1, which the correction has just replaced.
func TestCorrectionStopsNoSecondPodBeforeTheFirstHasJoined(t *testing.T) {
	juju := parse[kube.PodSpec](t, `{"initContainers": [{"args": ["--charm-modified-version", "1"]}]}`).InitContainers
	for _, size := range []int{gib, 0} {
		for letters, want := range map[string]int{"jlj": 3, "jjj": 2, "jlp": 2} {
			s := newFixture(t, letters, 8*gib)
			s.Set = setWith(t, size)
			s.Set.Spec.Template.Spec.InitContainers, s.Set.Spec.UpdateStrategy.Type = juju, "OnDelete"
			s.Set.Spec.Replicas, s.Set.Status.CurrentRevision, s.Set.Status.UpdateRevision = 3, "first", "first"
			for index := range s.Pods {
				if pod := &s.Pods[index]; index < 2 {
					pod.Spec, pod.Metadata.Labels = s.Set.Spec.Template.Spec, map[string]string{kube.RevisionLabel: "first"}
				}
			}
			s.Pods[2].Spec.InitContainers = juju
			s.expectPartition(want)
		}
	}
}

// With partition 0, Kubernetes would replace the last pod as soon as a Pending one is scaled away.
func TestPartitionStaysUntilKubernetesHasSeenNewSize(t *testing.T) {
	for size, want := range map[int]int{gib: 2, 0: 0} {
		s := newFixture(t, "jj", size)
		s.Set.Metadata.Generation, s.Set.Status.ObservedGeneration, s.Set.Spec.UpdateStrategy.RollingUpdate.Partition = 2, 1, 2
		s.expectPartition(want)
	}
}
