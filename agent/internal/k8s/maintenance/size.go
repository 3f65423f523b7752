package maintenance

// The options memory, cpu and volume-size. Every agent applies them, because any pod may be the one that a wrong size keeps from
// starting. Pods are replaced by a change of the pod template, so the rollout of partition.go guards them.

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// Interval between checks while a size is being applied. Otherwise it is nodesInterval.
const resizeInterval = 3 * time.Second

// Cause says why a size is not in effect.
type Cause string

const (
	Waiting  Cause = "waiting"   // Pod is starting or syncing, so no other pod may stop; with Amount, a cache stays within that limit
	OnlyCopy Cause = "only-copy" // replacing Pod would discard the only copy of the data
	Refused  Cause = "refused"   // Kubernetes or the storage driver refuses; Detail has its words

	Constraint     Cause = "constraint"      // Juju's constraint mem or cpu-power sets the limit to Amount
	BelowMaxMemory Cause = "below-maxmemory" // the maxmemory option needs a limit of Amount
	BelowData      Cause = "below-data"      // the data of Pod needs a limit of Amount
	NoRewrite      Cause = "no-rewrite"      // the AOF of a single unit needs more memory than its data; Detail says why it is not rewritten
	Evicting       Cause = "evicting"        // the data of Pod fits once the charm has lowered maxmemory to that of the new limit
	Accepted       Cause = "accepted"        // this pod is about to get a lower limit, so maxmemory stays lowered
	NoRoom         Cause = "no-room"         // Detail, such as a quota, lacks Amount
	Unschedulable  Cause = "unschedulable"   // no node takes Pod; Detail has the scheduler's words
	Rejected       Cause = "rejected"        // Kubernetes does not create Pod; Detail has its words

	Growing       Cause = "growing"
	NotExpandable Cause = "not-expandable" // the storage class does not allow expansion
	Ignored       Cause = "ignored"        // no resizer has taken up the claim of Pod
	AwaitsRestart Cause = "awaits-restart" // the device has grown, but the file system does not while Pod runs
)

// Resize reports a size that is not in effect.
type Resize struct {
	Wanted int    `json:"wanted"` // the option's value that this report is about
	Cause  Cause  `json:"cause"`
	Pod    string `json:"pod,omitempty"`
	Amount int    `json:"bytes,omitempty"` // in millicores for cpu
	Detail string `json:"detail,omitempty"`

	Resource kube.Resource `json:"-"` // of that option
}

func (r *Resize) isInProgress() bool {
	return r != nil && (r.Cause == Waiting || r.Cause == Evicting || r.Cause == Growing || r.Cause == AwaitsRestart)
}

// sizeInputs are the values whose change is acted on at once.
type sizeInputs struct {
	uid                 string
	memory, cpu, volume int
	maxMemory           config.MaxMemory
}

// sizeState is the part of the maintenance loop's state that concerns sizes.
type sizeState struct {
	checked    sizeInputs
	checkedAt  time.Time
	turns      [2]turn // one for each of wantedSettings
	waitsSince time.Time
	ignored    ignoredClaims
}

// resizer is one check of the sizes.
type resizer struct {
	api     *kube.Client
	cluster *config.Cluster
	set     kube.StatefulSet
	pods    []kube.Pod
	probe   func(context.Context, *config.Cluster, []kube.Pod, string) probe
	waited  time.Duration // for how long the memory option has been Waiting
	ignored ignoredClaims
}

func (k *controller) syncSize(ctx context.Context, set kube.StatefulSet, report *Report) {
	c, state := k.cluster, &k.size
	inputs := sizeInputs{set.Metadata.UID, c.MemoryBytes, c.Millicores, c.VolumeBytes, c.MaxMemory}
	var due []setting
	for index, each := range wantedSettings(c) {
		if state.turns[index].isDue(each, set) {
			due = append(due, each)
		}
	}
	if !c.HasSize() && len(due) == 0 && !(wasResized(set) && set.IsUpdating()) {
		report.Memory, report.CPU, report.Volume, state.checked = nil, nil, nil, inputs
		return
	}
	interval := nodesInterval
	if set.IsUpdating() || report.Memory.isInProgress() || report.CPU.isInProgress() || report.Volume.isInProgress() {
		interval = resizeInterval
	}
	if inputs == state.checked && time.Since(state.checkedAt) < interval {
		return
	}
	state.checked, state.checkedAt = inputs, time.Now()
	pods, err := k.api.Pods(ctx)
	if k.failures.Record(err, "size: the pods cannot be listed; trying again"); err != nil {
		return
	}
	succeeded := func(err error, option string) bool {
		if kube.HasCode(err, http.StatusConflict) {
			state.checkedAt = time.Time{} // Another agent or a controller has written first. The next pass reads the new state.
		} else {
			k.failures.Record(err, "size: an option cannot be applied; trying again", "option", option)
		}
		return err == nil
	}
	if report.Memory == nil || report.Memory.Cause != Waiting {
		state.waitsSince = time.Now()
	}
	if state.ignored == nil {
		state.ignored = ignoredClaims{}
	}
	r := resizer{k.api, c, set, pods, probePod, time.Since(state.waitsSince), state.ignored}
	if found, err := r.syncVolumes(ctx); succeeded(err, "volume-size") {
		report.Volume = setting{kube.Storage, c.VolumeBytes}.blame(found)
	}
	if found, err := r.syncResources(ctx, due); succeeded(err, "memory or cpu") {
		report.Memory, report.CPU = r.byOption(found)
	}
}

// byOption returns the reports of memory and cpu. A refused cpu holds back a memory that is not applied yet, so no key is evicted.
func (r resizer) byOption(found *Resize) (memory, cpu *Resize) {
	switch {
	case found == nil || found.Resource == kube.Memory:
		return cmp.Or(found, r.acceptance()), nil
	case applied(r.set, kube.Memory).value == r.cluster.MemoryBytes:
		return r.acceptance(), found
	}
	return nil, found
}

// asRefusal turns Kubernetes' rejection of a change into a report, and passes other errors on.
func asRefusal(err error) (*Resize, error) {
	var rejection *kube.APIError
	if errors.As(err, &rejection) {
		switch rejection.Code {
		case http.StatusBadRequest, http.StatusForbidden, http.StatusUnprocessableEntity:
			return &Resize{Cause: Refused, Detail: rejection.Cause()}, nil
		}
	}
	return nil, err
}

// member is a pod of the StatefulSet with the state of its servers.
type member struct {
	name string
	pod  kube.Pod // zero if it is missing
	probe
}

func (m member) hasData() bool {
	state := m.info.SyncState()
	return state == topology.HasData || state == topology.Disconnected && m.info.HasKeys
}

func (m member) isRedisDown() bool {
	return m.redisRefuses || m.info.RunID == "" && !m.pod.IsRunning(redisContainer)
}

func (r resizer) members(ctx context.Context) []member {
	return poll.All(podNames(r.cluster, r.set), func(name string) member {
		pod, _ := find(r.pods, name)
		return member{name, pod, r.probe(ctx, r.cluster, r.pods, name)}
	})
}

// whyNotRoll returns why the pod template may not change now, or nil. The rollout replaces the highest-numbered pod unchecked.
//
// It does not wait for a pod that lacks a node or a Redis, because the new size may be what that pod needs.
func whyNotRoll(c *config.Cluster, members []member, isUpdating bool) *Resize {
	if len(members) == 0 {
		return nil
	}
	first := members[len(members)-1]
	if isUpdating && first.isRedisDown() {
		return nil
	}
	hasOtherCopy := false
	for _, each := range members {
		state := each.info.SyncState()
		isSilent := !each.sentinelAnswers || each.info.RunID == "" && !each.isRedisDown()
		isSyncing := state == topology.Loading || state == topology.Syncing
		if each.pod.Spec.NodeName != "" && isSilent || isSyncing && first.hasData() {
			return &Resize{Cause: Waiting, Pod: each.name}
		}
		hasOtherCopy = hasOtherCopy || each.name != first.name && each.waitPhase == ""
	}
	switch {
	case hasOtherCopy || !first.info.HasKeys || !first.hasData():
		return nil
	case !c.Persists():
		return &Resize{Cause: OnlyCopy, Pod: first.name}
	case !first.info.HasCompleteAOF() && !first.hasSuspendedAOF:
		return &Resize{Cause: Waiting, Pod: first.name} // Persistence may just have been turned on.
	}
	return nil
}

// gainsRoom reports whether the options give a pod a first or higher memory request, or a larger file system, once replaced.
func gainsRoom(set kube.StatefulSet, pod kube.Pod) bool {
	return memoryLimit(pod) < applied(set, kube.Memory).value || awaitsRestart(set, pod)
}

// isTooLarge reports whether a pod finds no node with enough of some resource.
func isTooLarge(pod kube.Pod) bool { return strings.Contains(pod.WhyUnschedulable(), "Insufficient") }

// strandStarvedPods has pods without a Redis replaced out of turn if that gives them more room, or if they are too large for the
// nodes. The rollout waits for them, and the new pods may be waiting for their data. The highest-numbered pod must run with the
// new size first, or a size that no node holds would take every pod down.
func (o *observation) strandStarvedPods(probes []probe) {
	highest := len(probes) - 1
	if highest < 0 || !o.pods[highest].isRefreshed || !probes[highest].sentinelAnswers {
		return
	}
	for index, state := range o.pods[:highest] {
		pod, exists := find(o.listed, state.name)
		isDown := member{state.name, pod, probes[index]}.isRedisDown()
		if state.isTerminating {
			isDown = o.isOnDelete // The strategy must stay until the pod is recreated.
		}
		if exists && !state.isRefreshed && isDown && (gainsRoom(o.set, pod) || isTooLarge(pod)) {
			o.pods[index].isStranded = true
		}
	}
}
