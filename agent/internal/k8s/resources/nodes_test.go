package resources

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/sizing"
)

func TestOnlyNodesThatThePodCanUseCount(t *testing.T) {
	term := func(kind, key, operator, value string) string {
		return fmt.Sprintf(`{"nodeSelectorTerms": [{%q: [{"key": %q, "operator": %q, "values": [%q]}]}]}`, kind, key, operator, value)
	}
	affinity := func(terms string) string {
		return `{"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": ` + terms + `}}}`
	}
	const taint = `{"taints": [{"key": "gpu", "value": "yes", "effect": "NoSchedule"}]}`
	for _, each := range []struct {
		name, large, template, volume string
		fits                          bool
	}{
		{"no rule", `{}`, `{}`, `null`, true},
		{"cordoned", `{"unschedulable": true}`, `{}`, `null`, false},
		{"volume bound to its node", `{}`, `{}`, term("matchExpressions", "zone", "In", "a"), false},
		{"volume in the other's zone", `{}`, `{}`, term("matchExpressions", "zone", "In", "b"), true},
		{"volume bound by name", `{}`, `{}`, term("matchFields", "metadata.name", "In", "node"), false},
		{"selector", `{}`, `{"nodeSelector": {"zone": "a"}}`, `null`, false},
		{"affinity", `{}`, affinity(term("matchExpressions", "zone", "NotIn", "b")), `null`, false}, // codespell:ignore
		{"affinity by number", `{}`, affinity(term("matchExpressions", "rack", "Gt", "6")), `null`, true},
		{"taint", taint, `{}`, `null`, false},
		{"preference", strings.Replace(taint, "No", "PreferNo", 1), `{}`, `null`, true},
		{"tolerated", taint, `{"tolerations": [{"key": "gpu", "operator": "Exists"}]}`, `null`, true},
		{"another value tolerated", taint, `{"tolerations": [{"key": "gpu", "value": "no"}]}`, `null`, false},
	} {
		s := newFixture(t, "j", gib)
		s.lists["nodes"] = `[
			{"metadata": {"name": "node", "labels": {"zone": "a"}}, "status": {"allocatable": {"memory": "4Gi"}}},
			{"metadata": {"name": "large", "labels": {"zone": "b", "rack": "7"}}, "status": {"allocatable": {"memory": "64Gi"}},
				"spec": ` + each.large + `}]`
		s.objects = map[string]string{
			"claim":  `{"spec": {"volumeName": "volume"}}`,
			"volume": `{"spec": {"nodeAffinity": {"required": ` + each.volume + `}}}`,
		}
		for text, spec := range map[string]any{
			each.template: &s.Set.Spec.Template.Spec,
			`{"volumes": [{}, {"persistentVolumeClaim": {"claimName": "claim"}}]}`: &s.Pods[0].Spec,
		} {
			if err := json.Unmarshal([]byte(text), spec); err != nil {
				t.Fatal(err)
			}
		}
		want := &sizing.Resize{Cause: sizing.NoRoom, Amount: 4*gib + 256*mib, Detail: "the emptiest node"}
		if each.fits {
			want = nil
		}
		s.expect(each.name, 8*gib, want)
	}
}

func TestPendingPodMustFitBeforeTheSecondPodShrinks(t *testing.T) {
	s := newFixture(t, "ujj", 4*gib)
	s.Pods[1].Spec.NodeName = "large"
	s.lists["nodes"] = `[
		{"metadata": {"name": "node"}, "status": {"allocatable": {"memory": "4352Mi"}}},
		{"metadata": {"name": "large"}, "status": {"allocatable": {"memory": "6656Mi"}}}]`
	s.expect("only room that db-1 leaves", 3*gib, &sizing.Resize{Cause: sizing.NoRoom, Amount: gib, Detail: "the emptiest node"})
	s.expect("room beside db-1", 2*gib, nil)
}

func TestPendingPodGoesFirstOnlyIfItShrinks(t *testing.T) {
	for _, each := range []struct {
		letters         string
		size, partition int
	}{{"uj", 2 * gib, onDelete}, {"uj", 8 * gib, 1}, {"cj", 2 * gib, 1}} {
		s := newFixture(t, each.letters, 4*gib)
		s.expect(each.letters, each.size, nil)
		s.expectPartition(each.partition)
	}
}

func TestPodsRestartOnceForVolumesIfOnePredatesTheRequest(t *testing.T) {
	asked := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	for _, each := range []struct {
		letters, request string
		created          time.Time
		want             *sizing.Resize
		patches          int
	}{
		{"jj", "", asked, nil, 0},
		{"jj", "2026-01-01T10:00:00+00:00", asked, nil, 1},
		{"jj", "2026-01-01T10:00:00+00:00", asked.Add(time.Second), nil, 0},
		{"lj", "2026-01-01T10:00:00+00:00", asked, &sizing.Resize{Cause: sizing.Waiting, Pod: "db-0"}, 0},
	} {
		s := newFixture(t, each.letters, gib)
		s.Set.Metadata.Annotations[config.RestartRequest] = each.request
		for index := range s.Pods {
			s.Pods[index].Metadata.CreationTimestamp = each.created
		}
		for range 2 {
			found, err := s.RestartForVolumes(t.Context())
			expectResize(t, fmt.Sprint(each, err), found, each.want)
		}
		if len(s.patches) != each.patches {
			t.Errorf("%v: %v", each, s.patches)
		}
	}
}
