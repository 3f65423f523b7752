package service

import (
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

func TestSelectorIsNeverNarrowedInRollout(t *testing.T) {
	const joined = "replica/joined"
	c := &config.Cluster{Host: "db-1.m", Peers: []string{"db-0.m", "db-1.m", "db-2.m"}}
	for name, test := range map[string]struct {
		former, highest, terminating string
		isSafe                       bool
	}{
		"switchover":                       {"db-2", joined, "", true},
		"deleted pod":                      {"db-0", joined, "db-0", true},
		"rollback begins with the primary": {"db-2", joined, "db-2", false},
		"rollback begins with a replica":   {"db-0", joined, "db-2", false},
		"first pod is being recreated":     {"db-0", "missing", "", false},
		"first pod has another revision":   {"db-0", joined + "/old", "", false},
		"agent publishes no stage":         {"db-0", "replica", "", false},
		"several pods are deleted":         {"db-0", joined, "db-0 db-1", false},
	} {
		pods := podsWith(map[string]string{"db-0": joined, "db-1": joined, "db-2": test.highest})
		for name, pod := range pods {
			pod.Metadata.Labels[kube.PodNameLabel] = name
			if strings.Contains(test.terminating, name) {
				pod.Metadata.DeletionTimestamp = "now"
			}
			pods[name] = pod
		}
		if test.highest == "missing" {
			delete(pods, "db-2")
		}
		if err := checkNoRollout(c, pods, test.former+".m"); (err == nil) != test.isSafe {
			t.Errorf("%s: %v", name, err)
		}
	}
}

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
		"exposed by the user": {loadBalancer, nil, false},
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
