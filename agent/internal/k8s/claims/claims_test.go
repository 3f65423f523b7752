package claims

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

const (
	inUse   = "NodeResizeError=rpc error: code = FailedPrecondition desc = the volume is in use"
	corrupt = "NodeResizeError=rpc error: code = Internal desc = resize2fs has failed"
	pending = "FileSystemResizePending="
)

// fixture is a check whose API serves a list of claims, and applies patches to the StatefulSet.
type fixture struct {
	sizing.Check
	Grower
	t      *testing.T
	claims string
}

func (s *fixture) RoundTrip(request *http.Request) (*http.Response, error) {
	reply := httptest.NewRecorder()
	if request.URL.Query().Has("labelSelector") {
		s.t.Errorf("%s misses the claims of imported volumes", request.URL)
	} else if request.Method == "PATCH" {
		return reply.Result(), json.NewDecoder(request.Body).Decode(&s.Set)
	}
	_, err := fmt.Fprintf(reply, `{"items": [%s]}`, s.claims)
	return reply.Result(), err
}

func expectResize(t *testing.T, name string, found, want *sizing.Resize) {
	t.Helper()
	if !reflect.DeepEqual(found, want) {
		t.Errorf("%s: %+v, want %+v", name, found, want)
	}
}

// growing returns pods whose claims have asked for 2 GiB. Each has conditions that are an hour old, as TYPE=MESSAGE. Another
// application's claim is listed too.
func growing(t *testing.T, conditions ...[]string) *fixture {
	const form = `{"metadata": {"name": %q}, "spec": {"resources": {"requests": {"storage": "2Gi"}}},
		"status": {"phase": "Bound", "capacity": {"storage": "1Gi"}, "conditions": [%s]}}`
	s := &fixture{t: t}
	s.API = kube.New("db", "http://127.0.0.1/api/v1/namespaces/m/", "", http.Client{Transport: s})
	s.Cluster, s.Pods = &config.Cluster{App: "db", VolumeBytes: 2 << 30}, make([]kube.Pod, len(conditions))
	s.Set.Spec.Replicas = len(conditions)
	s.Probe = func(context.Context, *config.Cluster, []kube.Pod, string) probe.Result {
		return probe.Result{SentinelAnswers: true}
	}
	claims := []string{fmt.Sprintf(form, "other", `{"type": "NodeResizeError", "status": "True"}`)}
	for i, all := range conditions {
		var texts []string
		for _, each := range all {
			kind, message, _ := strings.Cut(each, "=")
			texts = append(texts, fmt.Sprintf(`{"type": %q, "status": "True", "message": %q, "lastTransitionTime": %q}`,
				kind, message, time.Now().Add(-time.Hour).Format(time.RFC3339)))
		}
		name := fmt.Sprint("db-", i)
		s.Pods[i].Metadata.Name = name
		claims = append(claims, fmt.Sprintf(form, name, strings.Join(texts, ",")))
		s.Pods[i].Spec.Volumes = parse[kube.PodSpec](t, fmt.Sprintf(`{"volumes": [{"persistentVolumeClaim": {"claimName": %q}}]}`, name)).Volumes
	}
	s.claims = strings.Join(claims, ",")
	return s
}

func (s *fixture) expectVolumes(name string, want *sizing.Resize, restarts bool) {
	s.t.Helper()
	found, err := s.Sync(s.t.Context(), s.Check)
	expectResize(s.t, fmt.Sprint(name, ", error ", err), found, want)
	if sizing.LacksRestart(s.Set, s.Pods[0]) != restarts || (s.Set.Metadata.Annotations[sizing.CheckedAnnotation] != "") != restarts {
		s.t.Errorf("%s: a restart is wanted: %v", name, restarts)
	}
}

func TestNoPodRestartsWhileOneCouldNotMountItsVolume(t *testing.T) {
	refused := func(pod, condition string) *sizing.Resize {
		return &sizing.Resize{Cause: sizing.Refused, Pod: pod, Detail: strings.TrimPrefix(condition, "NodeResizeError=")}
	}
	growing(t, []string{pending, corrupt}).expectVolumes("failed", refused("db-0", corrupt), false)
	growing(t, []string{pending}, []string{pending, corrupt}).expectVolumes("another has failed", refused("db-1", corrupt), false)
	growing(t, []string{pending}).expectVolumes("pending", &sizing.Resize{Cause: sizing.AwaitsRestart, Pod: "db-0"}, true)
	growing(t, []string{pending, inUse}).expectVolumes("in use", &sizing.Resize{Cause: sizing.AwaitsRestart, Pod: "db-0"}, true)
	s := growing(t, []string{pending, inUse})
	s.Pods[0].Metadata.CreationTimestamp = time.Now()
	s.expectVolumes("in use after its restart", refused("db-0", inUse), false)
}

func TestClaimThatNothingResizesIsReported(t *testing.T) {
	s := growing(t, []string{"Resizing="}, nil)
	s.expectVolumes("just requested", &sizing.Resize{Cause: sizing.Growing, Pod: "db-0"}, false)
	for key, since := range s.ignoredSince {
		s.ignoredSince[key] = since.Add(-resizerWait)
	}
	s.expectVolumes("later", &sizing.Resize{Cause: sizing.Ignored, Pod: "db-1"}, false)
	s.claims = growing(t, []string{"Resizing="}, []string{"Resizing="}).claims
	s.expectVolumes("a resizer has started", &sizing.Resize{Cause: sizing.Growing, Pod: "db-0"}, false)
}

func parse[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func TestClaimStateFollowsConditions(t *testing.T) {
	since := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	for _, each := range []struct {
		condition    string
		created, now time.Duration
		want         sizing.Resize
	}{
		{"Resizing", -time.Hour, time.Hour, sizing.Resize{Cause: sizing.Growing}},
		{"FileSystemResizePending", -time.Hour, time.Minute, sizing.Resize{Cause: sizing.Growing}},
		{"FileSystemResizePending", -time.Hour, time.Hour, sizing.Resize{Cause: sizing.AwaitsRestart}},
		{"FileSystemResizePending", time.Minute, time.Hour, sizing.Resize{Cause: sizing.Growing}},
		{"ControllerResizeError", -time.Hour, 0, sizing.Resize{Cause: sizing.Refused, Detail: "why"}},
		{"NodeResizeError", -time.Hour, 0, sizing.Resize{Cause: sizing.Refused, Detail: "why"}},
	} {
		var claim kube.Claim
		claim.Status.Conditions = kube.Conditions{{Type: each.condition, Status: "True", Message: "why", LastTransitionTime: since}}
		pod := kube.Pod{Metadata: kube.Metadata{CreationTimestamp: since.Add(each.created)}}
		expectResize(t, fmt.Sprint(each), claimState(claim, pod, since.Add(each.now)), &each.want)
	}
}
