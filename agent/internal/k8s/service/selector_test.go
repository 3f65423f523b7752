package service

import (
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestSelectorIsNarrowedOnlyWithoutAnotherRouteToPrimary(t *testing.T) {
	for name, test := range map[string]struct {
		ownType string
		other   labels
		isSafe  bool
	}{
		"all pods":            {clusterIP, labels{kube.NameLabel: "db"}, true},
		"replicas":            {clusterIP, labels{kube.NameLabel: "db", roleLabel: replicaRole}, true},
		"another application": {clusterIP, labels{kube.NameLabel: "cache", roleLabel: primaryRole}, true},
		"primary":             {clusterIP, labels{kube.NameLabel: "db", roleLabel: primaryRole}, false},
		"any primary":         {clusterIP, labels{roleLabel: primaryRole}, false},
		"exposed by the user": {"LoadBalancer", nil, false},
	} {
		var own, other kube.Service
		own.Metadata.Name, own.Spec.Type, other.Spec.Selector = "db", test.ownType, test.other
		if _, err := onlyPrimaryService("db", []kube.Service{own, other}, labelsOf("primary/joined")); (err == nil) != test.isSafe {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSelectorIsRestoredOnceLabelsHaveMoved(t *testing.T) {
	for name, test := range map[string]struct {
		former, next, selected string
		isDue                  bool
	}{
		"not moved":        {"primary", "replica", "next", false},
		"on both":          {"primary", "primary", "next", false},
		"on neither":       {"replica", "replica", "next", false},
		"moved":            {"replica", "primary", "next", true},
		"pod is gone":      {"primary", "replica", "gone", true},
		"already restored": {"primary", "replica", "", true},
	} {
		pods := podsWith(map[string]string{"former": test.former, "next": test.next})
		if err := checkLabelsMoved(pods, test.selected); (err == nil) != test.isDue {
			t.Errorf("%s: %v", name, err)
		}
	}
}
