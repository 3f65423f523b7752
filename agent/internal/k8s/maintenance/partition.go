package maintenance

import (
	"slices"

	"pod-agent/internal/config"
)

// Phase is the current stage of a refresh.
type Phase string

const (
	Replacing Phase = "replacing" // Kubernetes may replace the pod
	Starting  Phase = "starting"  // the pod's Redis or Sentinel is unreachable
	Syncing   Phase = "copying"   // the refreshed pod is not in sync yet
	Paused    Phase = "paused"    // waiting for the operator to resume the refresh
)

// rollout is the state from which the StatefulSet partition is computed. Pods are indexed from 0, like the partition.
type rollout struct {
	partition  int  // equals the number of pods if isOnDelete
	isOnDelete bool // the strategy is OnDelete, used to replace stranded pods
	isFinished bool // Kubernetes has made the new revision the current one
	pods       []podState
	staying    int // units that are not being removed
	pause      config.PauseAfter
	isResumed  bool // the operator has resumed the refresh to this revision
}

type podState struct {
	name          string
	isRefreshed   bool
	isMissing     bool
	isTerminating bool
	waitPhase     Phase // Starting, or Syncing for a refreshed pod; empty if the pod is healthy

	// Juju's uniter exits on startup in a pod that predates the last refresh. So a pod held at the old revision runs no hooks
	// once it is recreated, or once its unit agent reconnects to the controller.
	lacksHooks bool
	// A stranded pod cannot start Redis until it gets the new revision, because it runs no hooks or its revision was rolled back.
	isStranded bool
}

// strategy is the desired update strategy, with the phase and pod that explain it.
type strategy struct {
	partition int   // a partition, or the constant onDelete
	phase     Phase // empty if no pod is left to replace
	pod       string
}

// onDelete is a pseudo-partition that selects the OnDelete strategy. A partition cannot update one pod without all pods above it.
const onDelete = -1

// next returns the index of the highest pod that is not refreshed, or -1.
func (r rollout) next() int {
	for index, pod := range slices.Backward(r.pods) {
		if !pod.isRefreshed {
			return index
		}
	}
	return -1
}

// decide returns the desired update strategy. The highest pod is never held back, so a rollback starts immediately. Other pods
// wait until the refreshed pods are in sync. They also wait for old pods that are down, unless they are down themselves, because
// the refresh may be the fix.
func (r rollout) decide() strategy {
	for _, pod := range r.pods {
		if pod.isStranded {
			return strategy{onDelete, Replacing, pod.name}
		}
	}
	for _, pod := range r.pods {
		if r.isOnDelete && pod.isMissing {
			// Kubernetes has not recreated the pod yet.
			return strategy{onDelete, Replacing, pod.name}
		}
	}
	next, highest := r.next(), max(0, len(r.pods)-1)
	if next < 0 {
		return strategy{partition: min(r.idlePartition(), highest)}
	}
	released := strategy{next, Replacing, r.pods[next].name}
	// A pod that is terminating would come back with the old revision if the partition rose above it.
	if next == highest || next == r.partition || next > r.partition && r.pods[next].isTerminating {
		return released
	}
	for _, pod := range r.pods {
		if pod.waitPhase != "" && (pod.isRefreshed || r.pods[next].waitPhase == "") {
			return strategy{next + 1, pod.waitPhase, pod.name}
		}
	}
	if r.pause == config.PauseAll || r.isPausedAfterFirst() {
		return strategy{next + 1, Paused, released.pod}
	}
	return released
}

func (r rollout) isPausedAfterFirst() bool { return r.pause == config.PauseFirst && !r.isResumed }

// mayChange reports whether this pod's agent may change the update strategy.
//
// During a refresh all agents may, so that no single pod is required. They cannot conflict, because a released pod stays
// released. However, a refreshed pod never starts holding others back, as it may be incompatible with the old revision. Outside a
// refresh only the lowest unit may, because units see option changes at different times.
func (r rollout) mayChange(pod string, isLowest bool) bool {
	at := slices.IndexFunc(r.pods, func(p podState) bool { return p.name == pod })
	if at >= 0 && r.pods[at].isStranded {
		// The agent would delete its own pod, possibly leaving no agent to revert OnDelete.
		return false
	}
	isOld := at >= 0 && !r.pods[at].isRefreshed
	return isLowest || isOld || r.isOnDelete || !r.isFinished && r.partition > 0
}

// isAhead reports whether a pod has the new revision although the refresh has not released it.
func (r rollout) isAhead(index int) bool {
	return r.pods[index].isRefreshed && (index < r.next() || r.isPausedAfterFirst() && index < len(r.pods)-1)
}

func (r rollout) idlePartition() int {
	switch {
	case !r.isFinished:
		// A pod below a higher partition would come back with the old revision.
		return 0
	case r.pause.Pauses():
		// Set the partition in advance, so that the pause works even if no agent can reach the API when a refresh starts.
		return max(0, r.staying-1)
	}
	// Leave no partition that would block a refresh after trust is revoked.
	return 0
}
