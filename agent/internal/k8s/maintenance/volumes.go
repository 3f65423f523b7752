package maintenance

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/k8s/kube"
)

const (
	// A new value of this annotation in the pod template replaces the pods, so that their file systems grow.
	restartAnnotation = "redis-k8s/restarted-for-volumes"
	// A claim asks for a restart even if its file system can grow while mounted. The kubelet does that at its next sync of the pod,
	// within 90 s.
	onlineResizeWait = 2 * time.Minute
)

// volumeCauses is in ascending order of urgency.
var volumeCauses = []Cause{Growing, AwaitsRestart, Refused, NotExpandable}

// syncVolumes grows the claims of all pods, and returns the most urgent state among them. It writes nothing to a volume.
func (r resizer) syncVolumes(ctx context.Context) (worst *Resize, err error) {
	if r.cluster.VolumeBytes == 0 {
		return nil, nil
	}
	claims, err := r.api.Claims(ctx)
	if err != nil {
		return nil, err
	}
	needsRestart := false
	for _, claim := range claims {
		at := slices.IndexFunc(r.pods, func(pod kube.Pod) bool { return pod.Mounts(claim) })
		if at < 0 || claim.Status.Phase != "Bound" || claim.Status.Capacity.Storage.Bytes() >= r.cluster.VolumeBytes {
			continue
		}
		found, err := r.growClaim(ctx, claim, r.pods[at])
		if err != nil {
			return nil, err
		}
		found.Pod, needsRestart = r.pods[at].Metadata.Name, needsRestart || found.Cause == AwaitsRestart
		if worst == nil || slices.Index(volumeCauses, found.Cause) > slices.Index(volumeCauses, worst.Cause) {
			worst = found
		}
	}
	if needsRestart && r.isRecheck() {
		return cmp.Or(whyNotRoll(r.cluster, r.members(ctx), true), worst), nil
	} else if !needsRestart || r.set.IsUpdating() {
		return worst, nil
	}
	obstacle, err := r.restartPods(ctx)
	return cmp.Or(obstacle, worst), err
}

func (r resizer) growClaim(ctx context.Context, claim kube.Claim, pod kube.Pod) (*Resize, error) {
	size, requested, state := r.cluster.VolumeBytes, claim.Spec.Resources.Requests.Storage.Bytes(), claimState(claim, pod, time.Now())
	// A request that the driver cannot meet may be corrected downwards, as long as it stays above the capacity.
	if requested == size || requested > size && state.Cause != Refused {
		return state, nil
	}
	if err := r.api.ResizeClaim(ctx, claim, size); err != nil {
		refusal, err := asRefusal(err)
		if refusal != nil && strings.Contains(refusal.Detail, "must support resize") {
			refusal = &Resize{Cause: NotExpandable}
		}
		return refusal, err
	}
	slog.Info("size: asked Kubernetes to grow a volume", "claim", claim.Metadata.Name, "MiB", size>>20)
	return &Resize{Cause: Growing}, nil
}

// claimState returns the state of a claim whose capacity is below its request.
func claimState(claim kube.Claim, pod kube.Pod, now time.Time) *Resize {
	conditions := claim.Status.Conditions
	// A pod that was created later has had its restart.
	if found := conditions.Find("FileSystemResizePending", "True"); found != nil {
		if since := found.LastTransitionTime; !pod.Metadata.CreationTimestamp.After(since) && now.Sub(since) >= onlineResizeWait {
			return &Resize{Cause: AwaitsRestart}
		}
	}
	if found := cmp.Or(conditions.Find("ControllerResizeError", "True"), conditions.Find("NodeResizeError", "True")); found != nil {
		return &Resize{Cause: Refused, Detail: found.Message}
	}
	return &Resize{Cause: Growing}
}

func (r resizer) restartPods(ctx context.Context) (*Resize, error) {
	// The StatefulSet's status lags behind a change of the template by another agent.
	if slices.ContainsFunc(r.pods, func(pod kube.Pod) bool { return awaitsRestart(r.set, pod) }) {
		return nil, nil
	}
	if obstacle := whyNotRoll(r.cluster, r.members(ctx), false); obstacle != nil {
		return obstacle, nil
	}
	annotations := kube.Fields{restartAnnotation: time.Now().UTC().Format(time.RFC3339)}
	checked := kube.Fields{checkedAnnotation: strconv.Itoa(r.set.Spec.Replicas)}
	if err := r.api.ChangeTemplate(ctx, r.set, checked, kube.Fields{"metadata": kube.Fields{"annotations": annotations}}); err != nil {
		return asRefusal(err)
	}
	slog.Info("size: replacing the pods, because their file systems grow only at a restart")
	return nil, nil
}

func awaitsRestart(set kube.StatefulSet, pod kube.Pod) bool {
	latest := set.Spec.Template.Metadata.Annotations[restartAnnotation]
	return latest != "" && latest != pod.Metadata.Annotations[restartAnnotation]
}
