package maintenance

import (
	"slices"

	"pod-agent/internal/config"
)

// Phase is where a refresh stands.
type Phase string

const (
	Replacing Phase = "replacing" // Kubernetes may replace the pod
	Starting  Phase = "starting"  // Redis or Sentinel does not answer in the pod
	Copying   Phase = "copying"   // the refreshed pod lacks the data
	Paused    Phase = "paused"    // the pod is replaced when the operator says so
)

// rollout is what the partition follows from. Pods count from 0, as the partition does.
type rollout struct {
	partition  int  // with isOnDelete: the number of pods
	isOnDelete bool // the update strategy, while stranded pods are replaced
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
	lacks         Phase // Starting, or for a refreshed pod Copying; empty: nothing

	// Juju's uniter exits at its start if the pod is older than the last refresh. So a held pod runs no hook once it is
	// recreated, or once its unit agent has reconnected to the controller.
	lacksHooks bool
	// It has no Redis, and only the new revision can bring one: it lacks hooks, or has a revision that was rolled back.
	isStranded bool
}

// verdict is the update strategy that a rollout should have, and why.
type verdict struct {
	partition int   // or onDelete
	phase     Phase // empty: no pod is left to replace
	pod       string
}

// onDelete stands for that update strategy. A partition cannot release one pod without all those above it.
const onDelete = -1

// next returns the highest pod that is not refreshed; -1: there is none.
func (r rollout) next() int {
	for index, pod := range slices.Backward(r.pods) {
		if !pod.isRefreshed {
			return index
		}
	}
	return -1
}

// decide never holds the highest pod, so that going back always begins at once. Any other pod waits until the refreshed pods have
// the data. It also waits for an old pod that is down, unless it is down itself: a refresh may be what repairs the old pods.
func (r rollout) decide() verdict {
	for _, pod := range r.pods {
		if pod.isStranded {
			return verdict{onDelete, Replacing, pod.name}
		}
	}
	for _, pod := range r.pods {
		if r.isOnDelete && pod.isMissing {
			// Kubernetes has yet to create its successor.
			return verdict{onDelete, Replacing, pod.name}
		}
	}
	next, highest := r.next(), max(0, len(r.pods)-1)
	if next < 0 {
		return verdict{partition: min(r.restingPartition(), highest)}
	}
	released := verdict{next, Replacing, r.pods[next].name}
	// A pod that is terminating would come back with the old revision if the partition rose above it.
	if next == highest || next == r.partition || next > r.partition && r.pods[next].isTerminating {
		return released
	}
	for _, pod := range r.pods {
		if pod.lacks != "" && (pod.isRefreshed || r.pods[next].lacks == "") {
			return verdict{next + 1, pod.lacks, pod.name}
		}
	}
	if r.pause == config.PauseAll || r.isPausedAfterFirst() {
		return verdict{next + 1, Paused, released.pod}
	}
	return released
}

func (r rollout) isPausedAfterFirst() bool { return r.pause == config.PauseFirst && !r.isResumed }

// mayChange returns whether the agent of a pod applies the verdict. During a refresh all do, so that it depends on no single
// pod; they cannot undo each other's work, because a released pod stays released. But a refreshed pod begins no hold: the old
// revision may be one that it cannot work with. At rest only the lowest does, because the units learn of an option one by one.
func (r rollout) mayChange(pod string, isLowest bool) bool {
	at := slices.IndexFunc(r.pods, func(p podState) bool { return p.name == pod })
	if at >= 0 && r.pods[at].isStranded {
		// It would delete its own pod, and maybe leave no agent that ends OnDelete.
		return false
	}
	isOld := at >= 0 && !r.pods[at].isRefreshed
	return isLowest || isOld || r.isOnDelete || !r.isFinished && r.partition > 0
}

// isAhead returns whether a pod has the new revision although the refresh has not released it.
func (r rollout) isAhead(index int) bool {
	return r.pods[index].isRefreshed && (index < r.next() || r.isPausedAfterFirst() && index < len(r.pods)-1)
}

func (r rollout) restingPartition() int {
	switch {
	case !r.isFinished:
		// A pod below a higher partition would come back with the old revision.
		return 0
	case r.pause.Pauses():
		// The pause then holds even if no agent reaches Kubernetes when the refresh begins.
		return max(0, r.staying-1)
	}
	// Nothing is left behind that would stop a refresh once trust is taken away.
	return 0
}
