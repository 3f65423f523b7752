// Package claims applies the option volume-size.
package claims

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/sizing"
)

const (
	// A claim asks for a restart even if its file system can grow while mounted. The kubelet does that at its next sync of the pod,
	// within 90 s.
	onlineResizeWait = 2 * time.Minute
	// A resizer sets a condition on a claim within seconds.
	resizerWait = time.Minute
)

// volumeCauses is in ascending order of urgency.
var volumeCauses = []sizing.Cause{sizing.Growing, sizing.AwaitsRestart, sizing.Ignored, sizing.Refused, sizing.NotExpandable}

// Grower has the time since which each version of a claim has asked for more space without any condition. The claim does not record
// when it was changed.
type Grower struct{ ignoredSince map[string]time.Time }

// update records the claims that have no condition now, and forgets all others.
func (g *Grower) update(claims []kube.Claim) {
	before := g.ignoredSince
	g.ignoredSince = map[string]time.Time{}
	for _, claim := range claims {
		isBelowRequest := claim.Status.Capacity.Of(kube.Storage) < claim.Spec.Resources.Requests.Of(kube.Storage)
		if key := versionOf(claim); len(claim.Status.Conditions) == 0 && isBelowRequest {
			g.ignoredSince[key] = cmp.Or(before[key], time.Now())
		}
	}
}

func versionOf(claim kube.Claim) string {
	return claim.Metadata.Name + "@" + claim.Metadata.ResourceVersion
}

// Sync grows the claims of all pods, and returns the most urgent state among them. It writes nothing to a volume.
func (g *Grower) Sync(ctx context.Context, r sizing.Check) (worst *sizing.Resize, err error) {
	if r.Cluster.VolumeBytes == 0 {
		return nil, nil
	}
	claims, err := r.API.Claims(ctx)
	if err != nil {
		return nil, err
	}
	g.update(claims)
	needsRestart, mayNotMount := false, false
	for _, claim := range claims {
		at := slices.IndexFunc(r.Pods, func(pod kube.Pod) bool { return pod.Mounts(claim) })
		mayNotMount = mayNotMount || at >= 0 && nodeResizeError(claim) != nil
		if at < 0 || claim.Status.Phase != "Bound" || claim.Status.Capacity.Of(kube.Storage) >= r.Cluster.VolumeBytes {
			continue
		}
		found, err := g.growClaim(ctx, r, claim, r.Pods[at])
		if err != nil {
			return nil, err
		}
		found.Pod, needsRestart = r.Pods[at].Metadata.Name, needsRestart || found.Cause == sizing.AwaitsRestart
		if worst == nil || slices.Index(volumeCauses, found.Cause) > slices.Index(volumeCauses, worst.Cause) {
			worst = found
		}
	}
	if mayNotMount {
		return worst, nil // A restart replaces every pod.
	} else if needsRestart && r.IsRecheck() {
		return cmp.Or(sizing.WhyNotRoll(r.Cluster, r.Members(ctx), true), worst), nil
	} else if !needsRestart || r.Set.IsUpdating() {
		return worst, nil
	}
	obstacle, err := restartPods(ctx, r)
	return cmp.Or(obstacle, worst), err
}

func (g *Grower) growClaim(ctx context.Context, r sizing.Check, claim kube.Claim, pod kube.Pod) (*sizing.Resize, error) {
	size, requested, state := r.Cluster.VolumeBytes, claim.Spec.Resources.Requests.Of(kube.Storage), claimState(claim, pod, time.Now())
	if since, isIgnored := g.ignoredSince[versionOf(claim)]; isIgnored && time.Since(since) >= resizerWait {
		state = &sizing.Resize{Cause: sizing.Ignored}
	}
	// A request that the driver cannot meet may be corrected downwards, as long as it stays above the capacity.
	if requested == size || requested > size && state.Cause != sizing.Refused {
		return state, nil
	}
	if err := r.API.ResizeClaim(ctx, claim, size); err != nil {
		refusal, err := sizing.AsRefusal(err)
		if refusal != nil && strings.Contains(refusal.Detail, "must support resize") {
			refusal = &sizing.Resize{Cause: sizing.NotExpandable}
		}
		return refusal, err
	}
	slog.Info("size: asked Kubernetes to grow a volume", "claim", claim.Metadata.Name, "MiB", size>>20)
	return &sizing.Resize{Cause: sizing.Growing}, nil
}

// claimState returns the state of a claim whose capacity is below its request.
func claimState(claim kube.Claim, pod kube.Pod, now time.Time) *sizing.Resize {
	conditions := claim.Status.Conditions
	// Kubernetes keeps FileSystemResizePending beside an error.
	if found := cmp.Or(conditions.Find("ControllerResizeError", "True"), nodeResizeError(claim)); found != nil {
		return &sizing.Resize{Cause: sizing.Refused, Detail: found.Message}
	}
	pending := conditions.Find("FileSystemResizePending", "True")
	hasRestarted := pending == nil || pod.Metadata.CreationTimestamp.After(pending.LastTransitionTime)
	if !hasRestarted && now.Sub(pending.LastTransitionTime) >= onlineResizeWait {
		return &sizing.Resize{Cause: sizing.AwaitsRestart}
	}
	if found := conditions.Find("NodeResizeError", "True"); found != nil && hasRestarted {
		return &sizing.Resize{Cause: sizing.Refused, Detail: found.Message}
	}
	return &sizing.Resize{Cause: sizing.Growing}
}

// nodeResizeError returns the kubelet's failure to grow a file system, or nil. It repeats the attempt for a new pod, and does not
// mount the volume if that fails. FailedPrecondition is no such failure: with it, a driver says that the volume is in use.
func nodeResizeError(claim kube.Claim) *kube.Condition {
	if found := claim.Status.Conditions.Find("NodeResizeError", "True"); found != nil && !strings.Contains(found.Message, "FailedPrecondition") {
		return found
	}
	return nil
}

func restartPods(ctx context.Context, r sizing.Check) (*sizing.Resize, error) {
	// The StatefulSet's status lags behind a change of the template by another agent.
	if sizing.LacksRestart(r.Set, r.Pods...) {
		return nil, nil
	}
	if obstacle := sizing.WhyNotRoll(r.Cluster, r.Members(ctx), false); obstacle != nil {
		return obstacle, nil
	}
	annotations := kube.Fields{sizing.RestartAnnotation: time.Now().UTC().Format(time.RFC3339)}
	if err := r.Change(ctx, kube.Fields{}, kube.Fields{"metadata": kube.Fields{"annotations": annotations}}); err != nil {
		return sizing.AsRefusal(err)
	}
	slog.Info("size: replacing the pods, because their file systems grow only at a restart")
	return nil, nil
}
