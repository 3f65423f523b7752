// Package sizing has what the options memory, cpu and volume-size share. All may replace the pods by a change of the pod template,
// so package refresh guards them. Every agent takes part, because any pod may be the one that a wrong size keeps from starting.
package sizing

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// Cause says why a size is not in effect.
type Cause string

const (
	Waiting  Cause = "waiting"   // Pod is starting or syncing, so no other pod may stop; with Amount, a cache stays within that limit
	OnlyCopy Cause = "only-copy" // replacing Pod would discard the only copy of the data
	Refused  Cause = "refused"   // Kubernetes refuses; Detail has its words

	Constraint     Cause = "constraint"      // Juju's constraint mem or cpu-power sets the limit to Amount
	BelowMaxMemory Cause = "below-maxmemory" // the maxmemory option needs a limit of Amount
	BelowData      Cause = "below-data"      // the data of Pod needs a limit of Amount
	NoRewrite      Cause = "no-rewrite"      // the AOF of a single unit must be rewritten first; Detail says why it is not
	Evicting       Cause = "evicting"        // the data of Pod fits once the charm has lowered maxmemory to that of the new limit
	Accepted       Cause = "accepted"        // this pod is about to get a lower limit, so maxmemory stays lowered
	NoRoom         Cause = "no-room"         // Detail, such as a quota, lacks Amount
	Unschedulable  Cause = "unschedulable"   // no node takes Pod; Detail has the scheduler's words
	Rejected       Cause = "rejected"        // Kubernetes does not create Pod; Detail has its words
)

// Resize reports a size that is not in effect.
type Resize struct {
	Wanted int    `json:"wanted"` // the option's value that this report is about
	Cause  Cause  `json:"cause"`
	Pod    string `json:"pod,omitempty"`
	Amount int    `json:"amount,omitempty"` // in millicores for cpu
	Detail string `json:"detail,omitempty"`

	Resource   kube.Resource `json:"-"` // of that option
	AwaitsData bool          `json:"-"` // no Redis reports its data; only this kind of Waiting can time out
}

func (r *Resize) IsInProgress() bool {
	return r != nil && (r.Cause == Waiting || r.Cause == Evicting)
}

// Interval is the time between checks while a size is being applied.
const Interval = 3 * time.Second

// Check is one look at the StatefulSet and its pods.
type Check struct {
	API     *kube.Client
	Cluster *config.Cluster
	Set     kube.StatefulSet
	Pods    []kube.Pod
	Probe   probe.Func
}

// Change patches the StatefulSet, and records with how many pods that was checked.
func (r Check) Change(ctx context.Context, annotations, template kube.Fields) error {
	annotations[CheckedAnnotation] = strconv.Itoa(r.Set.Spec.Replicas)
	return r.API.ChangeTemplate(ctx, r.Set, annotations, template)
}

// AsRefusal turns Kubernetes' rejection of a change into a report, and passes other errors on.
func AsRefusal(err error) (*Resize, error) {
	if rejection, isAPIError := errors.AsType[*kube.APIError](err); isAPIError && kube.IsRefused(err) && rejection.Code != http.StatusUnauthorized {
		return &Resize{Cause: Refused, Detail: rejection.Cause()}, nil
	}
	return nil, err
}

// Members probes the pods that the StatefulSet should have.
func (r Check) Members(ctx context.Context) []probe.Member {
	return poll.All(r.Set.PodNames(r.Cluster.App), func(name string) probe.Member {
		pod, _ := kube.FindPod(r.Pods, name)
		return probe.Member{Name: name, Pod: pod, Result: r.Probe(ctx, r.Cluster, r.Pods, name)}
	})
}

// WhyNotRoll returns why the pod template may not change now, or nil. The rollout replaces the highest-numbered pod unchecked.
//
// It does not wait for a pod that lacks a node or a Redis, because the new size may be what that pod needs.
func WhyNotRoll(c *config.Cluster, members []probe.Member, isUpdating bool) *Resize {
	if len(members) == 0 {
		return nil
	}
	first := members[len(members)-1]
	if isUpdating && first.IsRedisDown() {
		return nil
	}
	hasOtherCopy := false
	for _, each := range members {
		state := each.Info.SyncState()
		isSilent := !each.SentinelAnswers || each.Info.RunID == "" && !each.IsRedisDown()
		isSyncing := state == topology.Loading || state == topology.Syncing
		if each.Pod.Spec.NodeName != "" && isSilent || isSyncing && first.HasData() {
			return &Resize{Cause: Waiting, Pod: each.Name}
		}
		hasOtherCopy = hasOtherCopy || each.Name != first.Name && each.WaitPhase == ""
	}
	joining := slices.IndexFunc(members[:len(members)-1], func(each probe.Member) bool {
		return each.Info.SyncState() == topology.HasData && (&topology.Redis{Info: each.Info}).MayBeHandedOverTo(c)
	})
	switch {
	case hasOtherCopy || !first.Info.HasKeys || !first.HasData():
		return nil
	case !c.Persists() && joining >= 0:
		return &Resize{Cause: Waiting, Pod: members[joining].Name}
	case !c.Persists():
		return &Resize{Cause: OnlyCopy, Pod: first.Name}
	case !first.Info.HasCompleteAOF() && !first.HasSuspendedAOF:
		return &Resize{Cause: Waiting, Pod: first.Name} // Persistence may just have been turned on.
	case first.HasSuspendedAOF && first.Info.MaxMemory == 1:
		return &Resize{Cause: Waiting, Pod: first.Name} // It serves deletes, which a restart would undo.
	}
	return nil
}

// GainsRoom reports whether the options give a pod a first or higher memory request or a larger file system, or may help it to a
// node, once it is replaced.
func GainsRoom(set kube.StatefulSet, pod kube.Pod) bool {
	return MemoryLimit(pod) < Applied(set, kube.Memory).Value || LacksRestart(set, pod) ||
		strings.Contains(pod.WhyUnschedulable(), "Insufficient")
}

// IsTooLarge reports whether a pod finds no node for a request that the template lowers.
func IsTooLarge(set kube.StatefulSet, pod kube.Pod) bool {
	return slices.ContainsFunc([]kube.Resource{kube.Memory, kube.CPU}, func(r kube.Resource) bool {
		return strings.Contains(pod.WhyUnschedulable(), "Insufficient "+string(r)) && Applied(set, r).IsAwaited(set, pod) &&
			Applied(set, r).Value < pod.Spec.Demand(r, kube.RedisContainer).Request
	})
}
