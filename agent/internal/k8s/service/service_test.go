package service

import (
	"maps"
	"testing"

	"pod-agent/internal/k8s/kube"
)

const a, b, c = "pod-0", "pod-1", "pod-2"

func podsWith(roles map[string]string, noWebhook string) map[string]kube.Object {
	pods := map[string]kube.Object{}
	for name, role := range roles {
		var pod kube.Object
		pod.Metadata.Labels = map[string]string{roleLabel: role, noWebhookLabel: noWebhook}
		pods[name] = pod
	}
	return pods
}

func TestExistingPodsGetWebhookExemption(t *testing.T) {
	pods := podsWith(map[string]string{a: "replica", b: "primary", c: "replica"}, "")
	if found := newRoles(pods, b, a); !maps.Equal(found, map[string]string{a: "replica", b: "primary"}) {
		t.Error(found)
	}
}

func TestRoleLabelMovesToPrimary(t *testing.T) {
	type roles = map[string]string
	moved := roles{a: "replica", b: "primary"}
	for name, test := range map[string]struct{ before, want roles }{
		"from another pod":         {roles{a: "primary", b: "replica", c: ""}, moved},
		"to a pod without a label": {roles{a: "primary", b: ""}, moved},
		"from a pod that is gone":  {roles{b: "replica"}, roles{b: "primary"}},
		"already labelled":         {moved, nil},
		"primary's pod is gone":    {roles{a: "primary"}, roles{a: "replica"}},
		"several primary labels":   {roles{a: "primary", b: "primary", c: "primary"}, roles{a: "replica", c: "replica"}},
		"this pod has no label":    {roles{a: "", b: "primary", c: ""}, roles{a: "replica"}},
	} {
		if found := newRoles(podsWith(test.before, "true"), b, a); !maps.Equal(found, test.want) {
			t.Errorf("%s: %v", name, found)
		}
	}
}
