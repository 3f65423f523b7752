package maintenance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/k8s/kube"
)

const (
	inUse   = "NodeResizeError=rpc error: code = FailedPrecondition desc = the volume is in use"
	corrupt = "NodeResizeError=rpc error: code = Internal desc = resize2fs has failed"
	pending = "FileSystemResizePending="
)

// growing returns pods whose claims have asked for 2 GiB. Each has conditions that are an hour old, as TYPE=MESSAGE. Another
// application's claim is listed too.
func growing(t *testing.T, conditions ...[]string) *sizing {
	const form = `{"metadata": {"name": %q}, "spec": {"resources": {"requests": {"storage": "2Gi"}}},
		"status": {"phase": "Bound", "capacity": {"storage": "1Gi"}, "conditions": [%s]}}`
	s := newSizing(t, strings.Repeat("j", len(conditions)), 0)
	s.cluster.VolumeBytes = 2 * gib
	claims := []string{fmt.Sprintf(form, "other", `{"type": "NodeResizeError", "status": "True"}`)}
	for i, all := range conditions {
		var texts []string
		for _, each := range all {
			kind, message, _ := strings.Cut(each, "=")
			texts = append(texts, fmt.Sprintf(`{"type": %q, "status": "True", "message": %q, "lastTransitionTime": %q}`,
				kind, message, time.Now().Add(-time.Hour).Format(time.RFC3339)))
		}
		name := s.pods[i].Metadata.Name
		claims = append(claims, fmt.Sprintf(form, name, strings.Join(texts, ",")))
		s.pods[i].Spec.Volumes = parse[kube.PodSpec](t, fmt.Sprintf(`{"volumes": [{"persistentVolumeClaim": {"claimName": %q}}]}`, name)).Volumes
	}
	s.lists["persistentvolumeclaims"] = "[" + strings.Join(claims, ",") + "]"
	return s
}

func (s *sizing) expectVolumes(name string, want *Resize, restarts bool) {
	s.t.Helper()
	found, err := s.syncVolumes(s.t.Context())
	expectResize(s.t, fmt.Sprint(name, ", error ", err), found, want)
	if awaitsRestart(s.set, s.pods[0]) != restarts {
		s.t.Errorf("%s: a restart is wanted: %v", name, restarts)
	}
}

func TestNoPodRestartsWhileOneCouldNotMountItsVolume(t *testing.T) {
	refused := func(pod, condition string) *Resize {
		return &Resize{Cause: Refused, Pod: pod, Detail: strings.TrimPrefix(condition, "NodeResizeError=")}
	}
	growing(t, []string{pending, corrupt}).expectVolumes("failed", refused("db-0", corrupt), false)
	growing(t, []string{pending}, []string{pending, corrupt}).expectVolumes("another has failed", refused("db-1", corrupt), false)
	growing(t, []string{pending}).expectVolumes("pending", &Resize{Cause: AwaitsRestart, Pod: "db-0"}, true)
	growing(t, []string{pending, inUse}).expectVolumes("in use", &Resize{Cause: AwaitsRestart, Pod: "db-0"}, true)
	s := growing(t, []string{pending, inUse})
	s.pods[0].Metadata.CreationTimestamp = time.Now()
	s.expectVolumes("in use after its restart", refused("db-0", inUse), false)
}

func TestClaimThatNothingResizesIsReported(t *testing.T) {
	s := growing(t, []string{"Resizing="}, nil)
	s.expectVolumes("just requested", &Resize{Cause: Growing, Pod: "db-0"}, false)
	for key, since := range s.ignored {
		s.ignored[key] = since.Add(-resizerWait)
	}
	s.expectVolumes("later", &Resize{Cause: Ignored, Pod: "db-1"}, false)
	s.lists = growing(t, []string{"Resizing="}, []string{"Resizing="}).lists
	s.expectVolumes("a resizer has started", &Resize{Cause: Growing, Pod: "db-0"}, false)
}
