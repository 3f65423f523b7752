package maintenance

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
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
	// A resizer sets a condition on a claim within seconds.
	resizerWait = time.Minute
)

// volumeCauses is in ascending order of urgency.
var volumeCauses = []Cause{Growing, AwaitsRestart, Ignored, Refused, NotExpandable}

// ignoredClaims has the time since which each version of a claim has asked for more space without any condition. The claim does
// not record when it was changed.
type ignoredClaims map[claimVersion]time.Time

type claimVersion struct{ name, version string }

// update records the claims that have no condition now, and forgets all others.
func (since ignoredClaims) update(claims []kube.Claim, now time.Time) {
	before := maps.Clone(since)
	clear(since)
	for _, claim := range claims {
		if key := versionOf(claim); len(claim.Status.Conditions) == 0 && isBelowRequest(claim) {
			since[key] = cmp.Or(before[key], now)
		}
	}
}

func versionOf(claim kube.Claim) claimVersion {
	return claimVersion{claim.Metadata.Name, claim.Metadata.ResourceVersion}
}

func isBelowRequest(claim kube.Claim) bool {
	return claim.Status.Capacity.Of(kube.Storage) < claim.Spec.Resources.Requests.Of(kube.Storage)
}

// syncVolumes grows the claims of all pods, and returns the most urgent state among them. It writes nothing to a volume.
func (r resizer) syncVolumes(ctx context.Context) (worst *Resize, err error) {
	if r.cluster.VolumeBytes == 0 {
		return nil, nil
	}
	claims, err := r.api.Claims(ctx)
	if err != nil {
		return nil, err
	}
	r.ignored.update(claims, time.Now())
	needsRestart, mayNotMount := false, false
	for _, claim := range claims {
		at := slices.IndexFunc(r.pods, func(pod kube.Pod) bool { return pod.Mounts(claim) })
		mayNotMount = mayNotMount || at >= 0 && nodeResizeError(claim) != nil
		if at < 0 || claim.Status.Phase != "Bound" || claim.Status.Capacity.Of(kube.Storage) >= r.cluster.VolumeBytes {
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
	if mayNotMount {
		return worst, nil // A restart replaces every pod.
	} else if needsRestart && r.isRecheck() {
		return cmp.Or(whyNotRoll(r.cluster, r.members(ctx), true), worst), nil
	} else if !needsRestart || r.set.IsUpdating() {
		return worst, nil
	}
	obstacle, err := r.restartPods(ctx)
	return cmp.Or(obstacle, worst), err
}

func (r resizer) growClaim(ctx context.Context, claim kube.Claim, pod kube.Pod) (*Resize, error) {
	size, requested, state := r.cluster.VolumeBytes, claim.Spec.Resources.Requests.Of(kube.Storage), claimState(claim, pod, time.Now())
	if since, isIgnored := r.ignored[versionOf(claim)]; isIgnored && time.Since(since) >= resizerWait {
		state = &Resize{Cause: Ignored}
	}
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
	// Kubernetes keeps FileSystemResizePending beside an error.
	if found := cmp.Or(conditions.Find("ControllerResizeError", "True"), nodeResizeError(claim)); found != nil {
		return &Resize{Cause: Refused, Detail: found.Message}
	}
	pending := conditions.Find("FileSystemResizePending", "True")
	hasRestarted := pending == nil || pod.Metadata.CreationTimestamp.After(pending.LastTransitionTime)
	if !hasRestarted && now.Sub(pending.LastTransitionTime) >= onlineResizeWait {
		return &Resize{Cause: AwaitsRestart}
	}
	if found := conditions.Find("NodeResizeError", "True"); found != nil && hasRestarted {
		return &Resize{Cause: Refused, Detail: found.Message}
	}
	return &Resize{Cause: Growing}
}

// nodeResizeError returns the kubelet's failure to grow a file system, or nil. It repeats the attempt for a new pod, and does not
// mount the volume if that fails. FailedPrecondition is no such failure: with it, a driver says that the volume is in use.
func nodeResizeError(claim kube.Claim) *kube.Condition {
	if found := claim.Status.Conditions.Find("NodeResizeError", "True"); found != nil && !strings.Contains(found.Message, "FailedPrecondition") {
		return found
	}
	return nil
}

func (r resizer) restartPods(ctx context.Context) (*Resize, error) {
	// The StatefulSet's status lags behind a change of the template by another agent.
	if awaitsRestart(r.set, r.pods...) {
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

func awaitsRestart(set kube.StatefulSet, pods ...kube.Pod) bool {
	latest := set.Spec.Template.Metadata.Annotations[restartAnnotation]
	return latest != "" && slices.ContainsFunc(pods, func(pod kube.Pod) bool { return latest != pod.Metadata.Annotations[restartAnnotation] })
}
