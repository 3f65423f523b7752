// Package resources applies the options memory and cpu.
package resources

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

// resizer is one check of the options.
type resizer struct {
	sizing.Check
	waited time.Duration // for how long the report of memory has had AwaitsData
}

// Sync applies the due settings, and returns why each option is not in effect.
func Sync(ctx context.Context, check sizing.Check, due []sizing.Setting, waited time.Duration) (memory, cpu *sizing.Resize, err error) {
	r := resizer{check, waited}
	found, err := r.syncResources(ctx, due)
	memory, cpu = r.byOption(found)
	return memory, cpu, err
}

// Turns has one turn for each option.
type Turns [2]turn

// Due returns the settings for which this agent has to change the StatefulSet.
func (t *Turns) Due(c *config.Cluster, set kube.StatefulSet) (due []sizing.Setting) {
	for index, each := range sizing.WantedSettings(c) {
		if t[index].isDue(each, set) {
			due = append(due, each)
		}
	}
	return due
}

// turn keeps agents from undoing each other's changes of an option, although units learn of a new value at different times. Once an
// agent has seen its value applied, it takes any other value on that StatefulSet for a newer one.
type turn struct {
	wanted     sizing.Setting
	uid        string
	wasApplied bool
}

// isDue reports whether this agent has to change the StatefulSet.
func (t *turn) isDue(wanted sizing.Setting, set kube.StatefulSet) bool {
	if wanted != t.wanted || set.Metadata.UID != t.uid {
		*t = turn{wanted: wanted, uid: set.Metadata.UID}
	}
	if sizing.Applied(set, wanted.Resource) != wanted {
		return !t.wasApplied
	}
	t.wasApplied = true
	return wanted.IsSet() && !wanted.IsIn(set.Spec.Template.Spec)
}

// constraintOf returns Juju's constraint mem or cpu-power, or 0. A charm cannot ask for it, but Juju makes it both the request and
// the limit of every workload container.
func constraintOf(spec kube.PodSpec, resource kube.Resource) int {
	found := spec.Demand(resource, kube.SentinelContainer)
	if found.Request == found.Limit && found == spec.Demand(resource, kube.RedisContainer) {
		return found.Limit
	}
	return 0
}

// syncResources applies the due settings together or not at all, so that each pod is replaced once.
func (r resizer) syncResources(ctx context.Context, due []sizing.Setting) (*sizing.Resize, error) {
	if len(due) == 0 && !r.IsRecheck() {
		return r.whyPodIsDown(ctx)
	}
	var changed []sizing.Setting
	for _, each := range due {
		// A reset removes only the option's own values.
		if spec := r.Set.Spec.Template.Spec; !each.IsIn(spec) && (each.IsSet() || sizing.Applied(r.Set, each.Resource).IsIn(spec)) {
			changed = append(changed, each)
		}
	}
	if lost := slices.DeleteFunc(slices.Clone(changed), func(each sizing.Setting) bool { return !r.wasLost(each) }); len(lost) > 0 {
		return r.apply(ctx, lost, lost)
	}
	for _, each := range changed {
		if amount := constraintOf(r.Set.Spec.Template.Spec, each.Resource); amount != 0 {
			return each.Blame(&sizing.Resize{Cause: sizing.Constraint, Amount: amount}), nil
		}
	}
	if len(changed) > 0 || len(due) == 0 {
		if obstacle, err := r.check(ctx, changed); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return r.apply(ctx, due, changed)
}

// wasLost reports whether the pods have a setting, but Juju has recreated or rewritten the StatefulSet without it. Kubernetes is
// then replacing the highest-numbered pod already, and a check would only let the others follow.
func (r resizer) wasLost(s sizing.Setting) bool {
	names := r.Set.PodNames(r.Cluster.App)
	applied := sizing.Applied(r.Set, s.Resource)
	isBare := (!applied.IsSet() || applied == s) && constraintOf(r.Set.Spec.Template.Spec, s.Resource) == 0
	if len(names) > 1 {
		names = names[:len(names)-1]
	}
	return isBare && !slices.ContainsFunc(names, func(name string) bool {
		pod, _ := kube.FindPod(r.Pods, name)
		return !s.IsIn(pod.Spec) || pod.IsTerminating() && r.Set.Spec.Replicas > 1
	})
}

// check returns why the pods cannot get the changed settings and those of an unfinished rollout, or nil.
func (r resizer) check(ctx context.Context, changed []sizing.Setting) (*sizing.Resize, error) {
	members, all := r.Members(ctx), sizing.WantedSettings(r.Cluster)
	rolling := slices.DeleteFunc(slices.Clone(all), func(s sizing.Setting) bool {
		return !slices.Contains(changed, s) && !s.IsAwaited(r.Set, r.Pods...)
	})
	if len(rolling) == 0 {
		return all[0].Blame(sizing.WhyNotRoll(r.Cluster, members, true)), nil // Only volume-size replaces the pods.
	}
	if !slices.ContainsFunc(members, func(m probe.Member) bool {
		return m.Pod.Metadata.Name == "" || slices.ContainsFunc(rolling, func(s sizing.Setting) bool { return !s.IsIn(m.Pod.Spec) })
	}) {
		return nil, nil // This takes back a size that no pod has.
	}
	obstacle, err := r.findObstacle(ctx, members, rolling)
	return rolling[0].Blame(obstacle), err
}

func (r resizer) findObstacle(ctx context.Context, members []probe.Member, rolling []sizing.Setting) (*sizing.Resize, error) {
	var excess *sizing.Resize
	limitsMemory := rolling[0].HasLimit() && rolling[0].IsSet()
	if limitsMemory {
		if excess = whyTooSmall(r.Cluster, members, r.waited); excess != nil && excess.Cause != sizing.Evicting {
			return excess, nil
		}
	}
	obstacle, err := r.whyTooLarge(ctx, members, rolling)
	if obstacle != nil || err != nil {
		return obstacle, err
	}
	switch obstacle = sizing.WhyNotRoll(r.Cluster, members, r.Set.IsUpdating()); {
	case !limitsMemory:
		return obstacle, nil
	case excess != nil && (obstacle == nil || obstacle.IsInProgress()):
		// No key is evicted for a size that is then refused.
		refusal, err := whyNotEvict(r.Cluster, members)
		return cmp.Or(refusal, excess), err
	case obstacle == nil:
		obstacle, err = whyAOFMayNotLoad(ctx, r.Cluster, members)
	}
	if obstacle.IsInProgress() && slices.ContainsFunc(members, probe.Member.EvictsAnyKey) {
		obstacle.Amount = r.Cluster.MemoryBytes // Or the cache would fill up again meanwhile.
	}
	return obstacle, err
}

// apply records the due settings in the StatefulSet, and puts the changed ones into its template.
func (r resizer) apply(ctx context.Context, due, changed []sizing.Setting) (*sizing.Resize, error) {
	annotations := kube.Fields{}
	for _, each := range due {
		annotations[sizing.AnnotationOf(each.Resource)] = patchValue(each.Resource, each.Value)
	}
	var template kube.Fields
	if len(changed) > 0 {
		template = kube.Fields{"spec": kube.Fields{"containers": []kube.Fields{
			containerPatch(kube.RedisContainer, changed), containerPatch(kube.SentinelContainer, changed),
		}}}
	}
	if err := r.Change(ctx, annotations, template); err != nil {
		refusal, err := sizing.AsRefusal(err)
		return slices.Concat(changed, due, sizing.WantedSettings(r.Cluster))[0].Blame(refusal), err
	}
	for _, each := range due {
		slog.Info("size: an option is applied to the StatefulSet", "option", each.Resource, "value", each.Resource.Quantity(each.Value))
	}
	return nil, nil
}

func containerPatch(name string, settings []sizing.Setting) kube.Fields {
	requests := kube.Fields{}
	resources := kube.Fields{"requests": requests}
	for _, each := range settings {
		key, demand := string(each.Resource), each.Demand(name)
		if requests[key] = patchValue(each.Resource, demand.Request); each.HasLimit() {
			resources["limits"] = kube.Fields{key: patchValue(each.Resource, demand.Limit)}
		}
	}
	return kube.Fields{"name": name, "resources": resources}
}

// patchValue returns an amount for a patch, in which 0 removes the value.
func patchValue(resource kube.Resource, amount int) any {
	if amount == 0 {
		return nil
	}
	return resource.Quantity(amount)
}

// whyPodIsDown returns why Kubernetes does not create or schedule a pod with the options' values, or nil.
func (r resizer) whyPodIsDown(ctx context.Context) (obstacle *sizing.Resize, err error) {
	given := slices.DeleteFunc(sizing.WantedSettings(r.Cluster), func(s sizing.Setting) bool { return !s.IsSet() })
	for _, name := range r.Set.PodNames(r.Cluster.App) {
		if _, exists := kube.FindPod(r.Pods, name); exists || len(given) == 0 {
			continue
		}
		if cause, err := r.API.WhyNotCreated(ctx, r.Set, name); err != nil {
			return nil, err
		} else if cause != "" {
			latest := slices.IndexFunc(given, func(s sizing.Setting) bool { return s.IsAwaited(r.Set, r.Pods...) })
			return given[max(0, latest)].Blame(&sizing.Resize{Cause: sizing.Rejected, Pod: name, Detail: cause}), nil
		}
	}
	for _, each := range given {
		obstacle = cmp.Or(obstacle, each.FindUnschedulable(r.Pods))
	}
	return obstacle, nil
}

// byOption returns the reports of memory and cpu. A refused cpu holds back a memory that is not applied yet, so no key is evicted.
func (r resizer) byOption(found *sizing.Resize) (memory, cpu *sizing.Resize) {
	switch {
	case found == nil || found.Resource == kube.Memory:
		return cmp.Or(found, r.acceptance()), nil
	case sizing.Applied(r.Set, kube.Memory).Value == r.Cluster.MemoryBytes:
		return r.acceptance(), found
	}
	return nil, found
}
