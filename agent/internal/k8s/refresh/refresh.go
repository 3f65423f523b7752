// Package refresh has Kubernetes replace one pod at a time, after "juju refresh" or any other change of the pod template.
package refresh

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Pods get this label when the operator resumes a paused refresh. The value is the StatefulSet revision being rolled out.
const resumedLabel = "redis-k8s/resumed-revision"

// Refresh reports the progress of a refresh to the charm.
type Refresh struct {
	Phase        probe.Phase `json:"phase"`
	Pod          string      `json:"pod"` // pod that Phase refers to
	Refreshed    []string    `json:"refreshed"`
	Ahead        []string    `json:"ahead,omitempty"` // pods refreshed out of order
	WithoutHooks []string    `json:"withoutHooks,omitempty"`
	Pods         int         `json:"pods"`
	OldImage     string      `json:"oldImage"` // Redis image before the refresh; empty if it is unchanged
	// OldBase is the application's base before the refresh; empty if it is unchanged.
	OldBase string `json:"oldBase,omitempty"`
	// KeepsCharm means that the pods are replaced without "juju refresh", for example after a change of their resources.
	KeepsCharm bool `json:"keepsCharm,omitempty"`
	// Option is the charm's option for which they are then replaced, if any.
	Option string `json:"option,omitempty"`
}

// observation is the state of a refresh, together with the Kubernetes objects that the state was derived from.
type observation struct {
	rollout
	set     kube.StatefulSet
	oldSpec *kube.PodSpec // of the lowest pod that is not refreshed; nil if there is none
	listed  []kube.Pod    // the application's pods; nil outside a refresh
}

// Reconcile updates the StatefulSet's update strategy, and returns that StatefulSet and the progress.
func Reconcile(ctx context.Context, api *kube.Client, c *config.Cluster, ask probe.Func, log *errlog.Log) (kube.StatefulSet, *Refresh, error) {
	seen, err := observe(ctx, api, c, ask)
	if err == nil && seen.mayChange(config.PodOf(c.Host), c.IsLowestUnit()) {
		// Ignore a conflict: another agent has updated the StatefulSet first, and the next pass reads the new state.
		if err = seen.apply(ctx, api); kube.IsOutdated(err) {
			err = nil
		}
	}
	if own, exists := kube.FindPod(seen.listed, config.PodOf(c.Host)); err == nil && exists && seen.predatesRefresh(own) {
		log.Record(labelStoppedHooks(ctx, api, own), "refresh: cannot tell whether hooks run")
	}
	return seen.set, seen.refresh(), err
}

func (o *observation) apply(ctx context.Context, api *kube.Client) error {
	switch wanted := o.decide(); {
	case sizing.WasResized(o.set) && o.set.Status.ObservedGeneration < o.set.Metadata.Generation:
		// The status may predate a new size. The rollout would then seem finished, and all pods would be released.
	case wanted.partition == onDelete && o.isOnDelete:
		// Delete the pods that cannot start Redis. An earlier call set the OnDelete strategy, so the StatefulSet controller has
		// had time to see that change.
		return o.deleteStranded(ctx, api)
	case wanted.partition == onDelete:
		if err := api.SetOnDelete(ctx, o.set); err != nil {
			return err
		}
		slog.Info("refresh: the update strategy is OnDelete until a pod without Redis is replaced", "pod", wanted.pod)
	case wanted.partition != o.partition || o.isOnDelete:
		if err := api.SetPartition(ctx, o.set, wanted.partition); err != nil {
			return err
		}
		slog.Info("refresh: the partition is set", "partition", wanted.partition, "phase", wanted.phase, "pod", wanted.pod)
		o.partition, o.isOnDelete = wanted.partition, false
	}
	return nil
}

func (o *observation) deleteStranded(ctx context.Context, api *kube.Client) error {
	for _, state := range o.pods {
		if pod, _ := kube.FindPod(o.listed, state.name); state.isStranded && !state.isTerminating {
			if err := api.DeletePod(ctx, pod, state.skipsGrace); err != nil {
				return err
			}
			slog.Warn("refresh: deleted a held pod that cannot start Redis; it gets the new revision", "pod", state.name)
		}
	}
	return nil
}

// predatesRefresh reports whether a pod predates the last charm or resource refresh. The uniter cannot start in such a pod.
func (o observation) predatesRefresh(pod kube.Pod) bool {
	return pod.Spec.CharmVersion() != o.set.Spec.Template.Spec.CharmVersion()
}

// keepsCharm reports whether the old pods already have the charm and the resources of the latest "juju refresh".
func (o observation) keepsCharm() bool {
	old := slices.DeleteFunc(slices.Clone(o.listed), func(pod kube.Pod) bool { return pod.Revision() == o.set.Status.UpdateRevision })
	return len(old) > 0 && o.set.Spec.Template.Spec.CharmVersion() != "" && !slices.ContainsFunc(old, o.predatesRefresh)
}

// Progress returns the progress of a refresh, or nil.
func Progress(ctx context.Context, c *config.Cluster) (*Refresh, error) {
	_, seen, err := openAndObserve(ctx, c)
	return seen.refresh(), err
}

// Release lowers the StatefulSet partition, so that Kubernetes refreshes the next pod. It returns that pod's name, and runs no
// health checks. If resume is true, Release also ends the pause after the first unit, so the remaining pods follow automatically.
func Release(ctx context.Context, c *config.Cluster, resume bool) (pod string, err error) {
	api, seen, err := openAndObserve(ctx, c)
	if err != nil {
		return "", err
	}
	next := seen.next()
	if next < 0 {
		return "", errors.New("no pod is left to replace")
	}
	if resume {
		change := kube.Fields{"metadata": kube.Fields{"labels": kube.Fields{resumedLabel: seen.set.Status.UpdateRevision}}}
		for _, each := range seen.listed {
			if err := api.Patch(ctx, "pods/"+each.Metadata.Name, change); err != nil && !kube.IsOutdated(err) {
				return "", err
			}
		}
	}
	// Clear resourceVersion, so that the operator's request succeeds even if the StatefulSet has changed meanwhile.
	seen.set.Metadata.ResourceVersion = ""
	return seen.pods[next].name, api.SetPartition(ctx, seen.set, next)
}

func openAndObserve(ctx context.Context, c *config.Cluster) (*kube.Client, observation, error) {
	api, err := kube.Open(c.App)
	if err != nil {
		return nil, observation{}, err
	}
	seen, err := observe(ctx, api, c, probe.Pod)
	return api, seen, err
}

func observe(ctx context.Context, api *kube.Client, c *config.Cluster, ask probe.Func) (observation, error) {
	set, err := api.StatefulSet(ctx)
	if err != nil {
		return observation{}, err
	}
	if !set.IsUpdating() {
		return newObservation(c, set, nil, time.Time{}, nil), nil
	}
	pods, err := api.Pods(ctx)
	if err != nil {
		return observation{}, err
	}
	began, err := api.RevisionTime(ctx, set.Status.UpdateRevision)
	if err != nil {
		return observation{}, err
	}
	names := set.PodNames(c.App)
	return newObservation(c, set, pods, began, poll.All(names, func(name string) probe.Result { return ask(ctx, c, pods, name) })), nil
}

// newObservation computes the state of a refresh from the StatefulSet and its pods. The began argument is the time when the
// refresh started. If no refresh is in progress, the last three arguments are zero values.
func newObservation(c *config.Cluster, set kube.StatefulSet, pods []kube.Pod, began time.Time, probes []probe.Result) observation {
	revision := set.Status.UpdateRevision
	seen := observation{set: set, listed: pods}
	seen.rollout = rollout{
		partition:  set.Partition(),
		isOnDelete: set.IsOnDelete(),
		isFinished: set.Status.CurrentRevision == revision,
		pause:      c.PauseAfter,
		isResumed:  slices.ContainsFunc(pods, func(p kube.Pod) bool { return p.Metadata.Labels[resumedLabel] == revision }),
	}
	if len(c.Peers) > 0 {
		// Departing units are above the others, or from Juju 4.1 below them.
		seen.staying = config.PodOrdinal(c.Peers[len(c.Peers)-1]) - set.Spec.Ordinals.Start + 1
	}
	if seen.isOnDelete {
		seen.partition = set.Spec.Replicas
	}
	for index, name := range set.PodNames(c.App) {
		pod, exists := kube.FindPod(pods, name)
		state := podState{name: name, isMissing: !exists, isTerminating: pod.IsTerminating(), isRefreshed: pod.Revision() == revision}
		switch {
		case !exists:
			// A missing pod counts as having the revision that it will be recreated with.
			state.isRefreshed = seen.isFinished || seen.isOnDelete || index >= seen.partition
		case !state.isRefreshed:
			seen.oldSpec = cmp.Or(seen.oldSpec, &pod.Spec)
			state.lacksHooks = seen.predatesRefresh(pod) && hasUniterStopped(pod, began)
		}
		if probes != nil {
			if state.isRefreshed || probes[index].WaitPhase == probe.Starting {
				state.waitPhase = probes[index].WaitPhase
			}
			isOld := exists && !state.isRefreshed
			isSuperseded := isOld && pod.Revision() != set.Status.CurrentRevision
			isAbandoned := isOld && seen.predatesRefresh(pod) && expectsNoHook(pod, began)
			isDown := hasNoRedis(pod, probes[index], began) || state.isTerminating && seen.isOnDelete
			// Exclude the highest-numbered pod. The partition always lets Kubernetes replace that pod, so it cannot get stuck.
			state.isStranded = (isAbandoned || isSuperseded) && isDown && index < set.Spec.Replicas-1
			state.skipsGrace = state.isStranded && state.lacksHooks && hasLostPlan(pod, began)
		}
		seen.pods = append(seen.pods, state)
	}
	seen.strandStarvedPods(probes)
	if len(seen.pods) > 0 && seen.keepsCharm() {
		highest, _ := kube.FindPod(pods, seen.pods[len(seen.pods)-1].name)
		seen.holdsHighest = sizing.MayHold(set, highest, pods)
	}
	seen.awaitsCheck = sizing.NeedsRecheck(set, set.PodNames(c.App), pods)
	return seen
}

// replaced returns the Redis image and the base of the old pods, each only if the refresh changes it. It compares them with the
// template, because no refreshed pod may exist yet.
func (o observation) replaced() (image, base string) {
	old, template := o.oldSpec, o.set.Spec.Template.Spec
	if old != nil && old.Image(kube.RedisContainer) != template.Image(kube.RedisContainer) {
		image = old.Image(kube.RedisContainer)
	}
	if old != nil && old.Base() != template.Base() {
		base = old.Base()
	}
	return image, base
}

// refresh returns the progress of the refresh, or nil if all pods are refreshed. It also returns nil if no agent is controlling
// the rollout through the StatefulSet partition, as in a refresh from the previous charm, which sets none. A size
// that awaits its check has its own report.
func (o observation) refresh() *Refresh {
	wanted := o.decide()
	if o.next() < 0 || o.partition < o.next() || o.awaitsCheck {
		return nil
	}
	refresh := &Refresh{Phase: wanted.phase, Pod: wanted.pod, Refreshed: []string{}, Pods: len(o.pods)}
	refresh.OldImage, refresh.OldBase = o.replaced()
	if refresh.KeepsCharm = o.keepsCharm(); refresh.KeepsCharm {
		refresh.Option = sizing.AwaitedOption(o.set, o.listed...)
	}
	for index, pod := range o.pods {
		if pod.isRefreshed {
			refresh.Refreshed = append(refresh.Refreshed, pod.name)
		}
		if o.isAhead(index) {
			refresh.Ahead = append(refresh.Ahead, pod.name)
		}
		if pod.lacksHooks && !pod.isTerminating {
			refresh.WithoutHooks = append(refresh.WithoutHooks, pod.name)
		}
	}
	return refresh
}
