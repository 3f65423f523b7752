package maintenance

import (
	"slices"

	"pod-agent/internal/config"
)

// Phase is where a refresh stands.
type Phase string

const (
	Replacing Phase = "replacing" // Kubernetes may replace the pod
	Starting  Phase = "starting"  // Redis or Sentinel does not answer in the refreshed pod
	Copying   Phase = "copying"   // the refreshed pod lacks the data
	Paused    Phase = "paused"    // the pod is replaced when the operator says so
)

// rollout is what the partition follows from. Pods count from 0, as the partition does.
type rollout struct {
	partition  int
	isFinished bool // Kubernetes has made the new revision the current one
	pods       []podState
	staying    int // units that are not being removed
	pause      config.PauseAfter
	isResumed  bool // the operator has resumed the refresh to this revision
}

type podState struct {
	name        string
	isRefreshed bool
	lacks       Phase // Starting or Copying, of a refreshed pod; empty: nothing
}

// verdict is the partition that a rollout should have, and why.
type verdict struct {
	partition int
	phase     Phase // empty: no pod is left to replace
	pod       string
}

// next returns the highest pod that is not refreshed; -1: there is none.
func (r rollout) next() int {
	for index, pod := range slices.Backward(r.pods) {
		if !pod.isRefreshed {
			return index
		}
	}
	return -1
}

// decide never holds the highest pod, so that going back always begins at once. It asks only refreshed pods for their health,
// because a refresh may be what repairs the others.
func (r rollout) decide() verdict {
	next, highest := r.next(), max(0, len(r.pods)-1)
	if next < 0 {
		return verdict{partition: min(r.restingPartition(), highest)}
	}
	released := verdict{next, Replacing, r.pods[next].name}
	if next == highest || next == r.partition {
		return released
	}
	for _, pod := range r.pods[next+1:] {
		if pod.lacks != "" {
			return verdict{next + 1, pod.lacks, pod.name}
		}
	}
	if r.pause == config.PauseAll || r.pause == config.PauseFirst && !r.isResumed {
		return verdict{next + 1, Paused, released.pod}
	}
	return released
}

// endsPause returns whether a pod other than the lowest is to release the next one. On Juju 3.6 only refreshed units see a
// changed option, so the lowest unit does not learn that the pause is turned off.
func (r rollout) endsPause(pod string) bool {
	wanted := r.decide()
	if r.pause.Pauses() || wanted.phase != Replacing || wanted.partition >= r.partition {
		return false
	}
	highest := r.pods[len(r.pods)-1]
	return highest.name == pod && highest.isRefreshed
}

func (r rollout) restingPartition() int {
	switch {
	case !r.isFinished:
		// A pod below a higher partition would come back with the old revision.
		return r.partition
	case r.pause.Pauses():
		// The pause then holds even if no agent reaches Kubernetes when the refresh begins.
		return max(0, r.staying-1)
	}
	// Nothing is left behind that would stop a refresh once trust is taken away.
	return 0
}
