package refresh

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/probe"
)

// The phases of a refresh, besides those of package probe.
const (
	Replacing probe.Phase = "replacing" // Kubernetes may replace the pod
	Paused    probe.Phase = "paused"    // waiting for the operator to resume the refresh
)

// rollout is the state from which the StatefulSet partition is computed. Pods are indexed from 0, like the partition, which
// Kubernetes counts from the StatefulSet's ordinals.start.
type rollout struct {
	partition    int  // the StatefulSet's partition; set to the number of pods when the update strategy is OnDelete
	isOnDelete   bool // the update strategy is OnDelete, which agents use to replace pods that cannot start Redis
	isFinished   bool // the rollout is complete: the StatefulSet's currentRevision equals its updateRevision
	pods         []podState
	staying      int // number of pods up to the highest one that is not being removed
	pause        config.PauseAfter
	isResumed    bool // the operator has resumed the current refresh after a pause
	holdsHighest bool // the highest-numbered pod waits for pods that were replaced out of turn
	awaitsCheck  bool // no pod may be released; see sizing.NeedsRecheck
}

type podState struct {
	name          string
	isRefreshed   bool
	isMissing     bool
	isTerminating bool
	waitPhase     probe.Phase // why the refresh waits for this pod (Starting or Syncing); empty if it does not

	// Whether Juju has stopped running hooks in this pod. After "juju refresh", Juju's uniter cannot restart in a pod that still
	// has the old revision. Hooks therefore stop if such a pod is recreated, or if its unit agent reconnects to the controller.
	lacksHooks bool
	// Whether Redis is down and will stay down until the pod is replaced. This happens if Juju no longer runs hooks in the pod,
	// if the pod has a revision that was rolled back, or if it lacks the memory or disk space that its replacement gets.
	isStranded bool
	skipsGrace bool // the pod is stranded, and has nothing to shut down
}

// strategy is the desired update strategy of the StatefulSet, plus the phase of the refresh and the pod that the refresh waits
// for.
type strategy struct {
	partition int         // a partition, or the constant onDelete
	phase     probe.Phase // stage of the refresh; empty if no pod is left to replace
	pod       string
}

// onDelete is a special partition value that selects the OnDelete update strategy. It is needed to replace a single pod out of
// order, because lowering the partition would also replace all higher-numbered pods.
const onDelete = -1

// next returns the index of the next pod to refresh, which is the highest-numbered pod with an old revision, or -1 if no pod is
// left.
func (r rollout) next() int {
	for index, pod := range slices.Backward(r.pods) {
		if !pod.isRefreshed {
			return index
		}
	}
	return -1
}

// decide returns the desired update strategy of the StatefulSet.
//
// The highest-numbered pod may be replaced at once, so that a rollback starts immediately. Each further pod waits until all pods
// respond and the refreshed pods have joined. If the next pod is itself down, the new revision may fix it, so only the refreshed
// pods are checked.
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
	if r.awaitsCheck {
		return strategy{partition: len(r.pods)}
	}
	released := strategy{next, Replacing, r.pods[next].name}
	if r.holdsHighest && next == highest && r.partition > highest && r.pods[next].waitPhase == "" {
		// A corrected size has replaced a pod that found no node. That pod joins before a working one stops.
		for _, pod := range r.pods {
			if pod.isRefreshed && pod.waitPhase != "" {
				return strategy{next + 1, pod.waitPhase, pod.name}
			}
		}
	}
	// Skip the health checks if the next pod is the highest-numbered pod or is already being replaced. A failed check would raise
	// the partition, and Kubernetes would then recreate a terminating pod with the old revision.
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

// mayChange reports whether this pod's agent may change the StatefulSet's update strategy.
//
// Outside a refresh, only the lowest-numbered unit changes the strategy. Units see a config change at different times, so several
// writers would undo each other's updates.
//
// During a refresh, any pod may be down, so the other agents may change the strategy too. They do not conflict: once one agent
// has lowered the partition to the next pod, no agent raises it again for that pod, unless OnDelete is set in between.
//
// An agent in a refreshed pod may be incompatible with the old charm revision. So it waits until another agent has raised the
// partition above 0 or set OnDelete. The lowest-numbered unit does not wait for this, and no agent does once the only old pod is
// the lowest, and stranded.
func (r rollout) mayChange(pod string, isLowest bool) bool {
	at := slices.IndexFunc(r.pods, func(p podState) bool { return p.name == pod })
	if at >= 0 && r.pods[at].isStranded {
		// This pod cannot start Redis until it is deleted and recreated. Leave that to another pod's agent, which will still be
		// running afterwards and can switch the strategy from OnDelete back to RollingUpdate.
		return false
	}
	isOld := at >= 0 && !r.pods[at].isRefreshed
	return isLowest || isOld || r.isOnDelete || !r.isFinished && r.partition > 0 || r.next() == 0 && r.pods[0].isStranded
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
		// Raise the partition before any refresh starts. The next refresh then pauses after the first pod, even if no agent can
		// reach the Kubernetes API at that time.
		return max(0, r.staying-1)
	}
	// No pause is configured, so leave the partition at 0. If "juju trust" were revoked, the agent could not lower a higher
	// partition, and the next refresh would be stuck.
	return 0
}
