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
	partition  int  // the StatefulSet's partition; the number of pods if isOnDelete
	isOnDelete bool // the update strategy is OnDelete, set to replace pods that cannot start Redis
	isFinished bool // Kubernetes has made the new revision the current one
	pods       []podState
	staying    int // number of units that are not being removed
	pause      config.PauseAfter
	isResumed  bool // the operator has resumed the refresh to this revision
}

type podState struct {
	name          string
	isRefreshed   bool
	isMissing     bool
	isTerminating bool
	waitPhase     Phase // why the refresh waits for this pod (Starting or Syncing); empty if it does not

	// Whether Juju has stopped running hooks in this pod. Its uniter exits on startup in a pod that predates the last refresh.
	// That happens when a pod at the old revision is recreated, or when its unit agent reconnects to the controller.
	lacksHooks bool
	// Whether the pod cannot start Redis until it gets the new revision, because it runs no hooks or its revision was rolled
	// back.
	isStranded bool
}

// strategy is the desired update strategy of the StatefulSet, with the phase of the refresh and the pod that it is waiting for.
type strategy struct {
	partition int   // a partition, or the constant onDelete
	phase     Phase // stage of the refresh; empty if no pod is left to replace
	pod       string
}

// onDelete is a special partition value that selects the OnDelete update strategy. It is needed to replace a single pod out of
// order, because lowering the partition would also replace all higher-numbered pods.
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

// decide returns the desired update strategy. The highest-numbered pod may always be replaced, so a rollback starts immediately.
// Each further pod is replaced only when the refreshed pods are in sync and the old pods are up. If the next pod is down itself,
// it does not wait for other old pods, because the refresh may be what fixes them.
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
// During a refresh all agents may, so that no single pod is required. They cannot conflict, because none raises the partition
// again once it allows the next pod to be replaced. However, a refreshed pod is never the first to raise the partition, as its
// agent may be incompatible with the old revision. Outside a refresh only the lowest-numbered unit may, because units see option
// changes at different times.
func (r rollout) mayChange(pod string, isLowest bool) bool {
	at := slices.IndexFunc(r.pods, func(p podState) bool { return p.name == pod })
	if at >= 0 && r.pods[at].isStranded {
		// The agent would delete its own pod, possibly leaving no agent to revert OnDelete.
		return false
	}
	isOld := at >= 0 && !r.pods[at].isRefreshed
	return isLowest || isOld || r.isOnDelete || !r.isFinished && r.partition > 0
}

// isAhead reports whether a pod got the new revision out of turn: before a higher-numbered pod, or while the refresh is paused.
func (r rollout) isAhead(index int) bool {
	return r.pods[index].isRefreshed && (index < r.next() || r.isPausedAfterFirst() && index < len(r.pods)-1)
}

func (r rollout) idlePartition() int {
	switch {
	case !r.isFinished:
		// Keep the partition at 0 until Kubernetes has finished the rollout. Otherwise a pod below the partition would be
		// recreated with the old revision.
		return 0
	case r.pause.Pauses():
		// Set the partition in advance, so that the pause works even if no agent can reach the API when a refresh starts.
		return max(0, r.staying-1)
	}
	// Use 0, because a higher partition could not be lowered if "juju trust" were revoked, and would block the next refresh.
	return 0
}
