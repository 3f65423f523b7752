package service

import (
	"testing"

	"pod-agent/internal/k8s/kube"
)

func TestTargetLeavesReadsOnlyIfAnotherReplicaServesThem(t *testing.T) {
	const replica = "replica/joined"
	for name, test := range map[string]struct {
		own, other, ready, deletedAt string
		mayLeave                     bool
	}{
		"three units":              {replica, replica, "True", "", true},
		"the other is older":       {replica, "replica//old", "True", "", true},
		"two units":                {replica, "", "", "", false},
		"the other has no data":    {replica, "/no-data", "True", "", false},
		"the other is not ready":   {replica, replica, "False", "", false},
		"the other is terminating": {replica, replica, "True", "now", false},
		"the other was a target":   {replica, "target/joined", "True", "", false},
		"this pod is the primary":  {"primary/joined", replica, "True", "", false},
	} {
		pods := podsWith(map[string]string{"old": "primary/joined", "own": test.own, "other": test.other})
		for name, pod := range pods {
			pod.Status.Conditions = kube.Conditions{{Type: "Ready", Status: "True"}}
			if name == "other" {
				pod.Status.Conditions[0].Status, pod.Metadata.DeletionTimestamp = test.ready, test.deletedAt
			}
			pods[name] = pod
		}
		if err := checkMayLeaveReads(pods, "own"); (err == nil) != test.mayLeave {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDisruptionBudgetStillSelectsTarget(t *testing.T) {
	if !JoinedPods("db").Matches(labelsOf(targetRole + "/joined")) {
		t.Error("it is not selected")
	}
}
