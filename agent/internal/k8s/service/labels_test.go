package service

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pod-agent/internal/k8s/kube"
)

// labelsOf parses "ROLE/STAGE", which is followed by "/old" for a pod of another revision.
func labelsOf(text string) labels {
	parts := strings.Split(text+"//", "/")
	found := labels{kube.NameLabel: "db", noWebhookLabel: "true", roleLabel: parts[0], stageLabel: parts[1], kube.RevisionLabel: parts[2]}
	maps.DeleteFunc(found, func(_, value string) bool { return value == "" })
	return found
}

func podsWith(texts map[string]string) map[string]kube.Pod {
	pods := map[string]kube.Pod{}
	for name, text := range texts {
		var pod kube.Pod
		pod.Metadata.Labels = labelsOf(text)
		pods[name] = pod
	}
	return pods
}

func TestExistingPodsGetWebhookExemption(t *testing.T) {
	pods := podsWith(map[string]string{"own": "replica/joined", "next": "primary", "other": "replica"})
	for _, pod := range pods {
		delete(pod.Metadata.Labels, noWebhookLabel)
	}
	found := newLabels(pods, "next", "own", Joined)
	if len(found) != 2 || found["own"][noWebhookLabel] != "true" || found["next"][noWebhookLabel] != "true" {
		t.Error(found)
	}
}

func TestLabelsFollowPrimaryAndOwnStage(t *testing.T) {
	type pods = map[string]string
	const replica, primary = "replica/joined", "primary/joined"
	for name, test := range map[string]struct {
		before   pods
		observed Stage
		want     pods
	}{
		"from this pod":            {pods{"own": primary, "next": replica, "other": ""}, Joined, pods{"own": replica, "next": "primary/"}},
		"to a pod without a label": {pods{"own": primary, "next": ""}, Joined, pods{"own": replica, "next": "primary/"}},
		"from a pod that is gone":  {pods{"own": replica, "next": replica}, Joined, pods{"next": "primary/"}},
		"already labelled":         {pods{"own": replica, "next": primary}, Joined, nil},
		"primary's pod is gone":    {pods{"own": primary}, Joined, pods{"own": replica}},
		"several primary labels":   {pods{"own": primary, "next": primary, "other": primary}, Joined, pods{"own": replica, "other": "replica/"}},
		"from a crashed Redis":     {pods{"own": replica, "other": "primary/no-data"}, Joined, pods{"other": "/"}},
		"from a recreated pod":     {pods{"own": replica, "other": "primary"}, Joined, pods{"other": "/"}},
		"this pod is new":          {pods{"own": "", "next": primary, "other": ""}, "", pods{"own": "/no-data"}},
		"this pod has synced":      {pods{"own": "/no-data"}, synced, pods{"own": "replica/synced"}},
		"this Redis has restarted": {pods{"own": replica}, noData, pods{"own": "/no-data"}},
		"this agent has restarted": {pods{"own": replica}, synced, nil},
		"this Redis is stalled":    {pods{"own": replica}, "", nil},
	} {
		found := pods{}
		for pod, change := range newLabels(podsWith(test.before), "next", "own", test.observed) {
			found[pod] = change[roleLabel] + "/" + change[stageLabel]
		}
		if !maps.Equal(found, test.want) {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestOnlyJoinedPodsAreSelected(t *testing.T) {
	for text, want := range map[string]bool{
		"": false, "/no-data": false, "primary/no-data": false, "replica/synced": false, "//old": false,
		"replica/joined": true, "primary/joined": true, "replica//old": true, "primary//old": true,
	} {
		if hasJoined(labelsOf(text)) != want {
			t.Errorf("%q: want %v", text, want)
		}
	}
}

func TestEveryDropOutChangesAllJoinedPods(t *testing.T) {
	const in, out = "replica/joined", "/no-data"
	pods := podsWith(map[string]string{"db-0": in, "db-1": "primary/joined", "db-2": in})
	for step, each := range []struct {
		first string
		want  []string
	}{
		{in, nil},
		{out, []string{"db-1", "db-2"}},
		{out, nil},
		{in, []string{"db-1", "db-2"}},
		{out, []string{"db-1", "db-2"}},
	} {
		first := pods["db-0"]
		first.Metadata.Labels = labelsOf(each.first)
		pods["db-0"] = first
		text, outdated := newAnnouncement(pods)
		if !slices.Equal(outdated, each.want) {
			t.Errorf("step %d: %v, want %v", step, outdated, each.want)
		}
		for _, name := range outdated {
			pod := pods[name]
			pod.Metadata.Annotations = map[string]string{unjoinedAnnotation: text}
			pods[name] = pod
		}
	}
}
