package maintenance

import (
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestRolloutNamesTheOptionThatPodsLack(t *testing.T) {
	const gib = 1 << 30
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
		seen := observation{set: setWith(t, each.after), listed: []kube.Pod{{Spec: setWith(t, each.before).Spec.Template.Spec}}}
		seen.set.Metadata.Annotations = nil
		if each.isOwn {
			seen.set.Metadata.Annotations = map[string]string{checkedAnnotation: "3", annotationOf(kube.Memory): string(kube.Memory.Quantity(each.after))}
		}
		if each.restarts {
			seen.set.Spec.Template.Metadata.Annotations = map[string]string{restartAnnotation: "now"}
		}
		if found := awaitedOption(seen.set, seen.listed...); found != each.want {
			t.Errorf("%s: %q", each.name, found)
		}
	}
}
