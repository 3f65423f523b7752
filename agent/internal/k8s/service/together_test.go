package service

import (
	"testing"
	"time"

	"pod-agent/internal/k8s/kube"
)

func TestTargetLeavesReadsOnlyIfAnotherReplicaServesThem(t *testing.T) {
	const replica = "replica/joined"
	for name, test := range map[string]struct {
		own, other, ready, deletedAt string
		mayLeave                     bool
	}{
		"three units":              {replica, replica, "True", "", true},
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

func TestSecondLabelAvoidsTheBeginningOfSync(t *testing.T) {
	const ms = time.Millisecond
	for left := -time.Second; left <= time.Second; left += ms {
		// The nodes begin within this time after the earliest moment.
		if late := spacing(left) - left; late >= 0 && late < 200*ms {
			t.Fatalf("with %s left, it is sent %s after the earliest sync", left, late)
		}
	}
	if ample, none := spacing(time.Second), spacing(time.Until(time.Time{})); ample < 50*ms || none != labelSpacing {
		t.Errorf("%s with ample time, and %s without a prepared sync", ample, none)
	}
}

func TestDisruptionBudgetStillSelectsTarget(t *testing.T) {
	if !hasJoined(labelsOf(targetRole + "/joined")) {
		t.Error("it is not selected")
	}
}
