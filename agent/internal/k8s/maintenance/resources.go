package maintenance

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strconv"

	"pod-agent/internal/k8s/kube"
)

// turn keeps agents from undoing each other's changes of an option, although units learn of a new value at different times. Once an
// agent has seen its value applied, it takes any other value on that StatefulSet for a newer one.
type turn struct {
	wanted     setting
	uid        string
	wasApplied bool
}

// isDue reports whether this agent has to change the StatefulSet.
func (t *turn) isDue(wanted setting, set kube.StatefulSet) bool {
	if wanted != t.wanted || set.Metadata.UID != t.uid {
		*t = turn{wanted: wanted, uid: set.Metadata.UID}
	}
	if applied(set, wanted.resource) != wanted {
		return !t.wasApplied
	}
	t.wasApplied = true
	return wanted.isSet() && !wanted.isIn(set.Spec.Template.Spec)
}

// constraintOf returns Juju's constraint mem or cpu-power, or 0. A charm cannot ask for it, but Juju makes it both the request and
// the limit of every workload container.
func constraintOf(spec kube.PodSpec, resource kube.Resource) int {
	if found := spec.Demand(resource, sentinelContainer); found.Request == found.Limit && found == spec.Demand(resource, redisContainer) {
		return found.Limit
	}
	return 0
}

func (r resizer) isRecheck() bool {
	return slices.Equal(wantedSettings(r.cluster), appliedSettings(r.set)) && needsRecheck(r.set, podNames(r.cluster, r.set), r.pods)
}

// syncResources applies the due settings together or not at all, so that each pod is replaced once.
func (r resizer) syncResources(ctx context.Context, due []setting) (*Resize, error) {
	if len(due) == 0 && !r.isRecheck() {
		return r.whyPodIsDown(ctx)
	}
	var changed []setting
	for _, each := range due {
		// A reset removes only the option's own values.
		if spec := r.set.Spec.Template.Spec; !each.isIn(spec) && (each.isSet() || applied(r.set, each.resource).isIn(spec)) {
			changed = append(changed, each)
		}
	}
	if lost := slices.DeleteFunc(slices.Clone(changed), func(each setting) bool { return !r.wasLost(each) }); len(lost) > 0 {
		return r.apply(ctx, lost, lost)
	}
	for _, each := range changed {
		if amount := constraintOf(r.set.Spec.Template.Spec, each.resource); amount != 0 {
			return each.blame(&Resize{Cause: Constraint, Amount: amount}), nil
		}
	}
	if len(changed) > 0 || len(due) == 0 {
		if obstacle, err := r.check(ctx, changed); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return r.apply(ctx, due, changed)
}

// wasLost reports whether the pods have a setting, but Juju has recreated the StatefulSet without it. Kubernetes is then replacing
// the highest-numbered pod already, and a check would only let the others follow.
func (r resizer) wasLost(s setting) bool {
	names, spec := podNames(r.cluster, r.set), r.set.Spec.Template.Spec
	if len(names) > 1 {
		names = names[:len(names)-1]
	}
	return !applied(r.set, s.resource).isSet() && constraintOf(spec, s.resource) == 0 && !slices.ContainsFunc(names, func(name string) bool {
		pod, _ := find(r.pods, name)
		return !s.isIn(pod.Spec) || pod.IsTerminating() && r.set.Spec.Replicas > 1
	})
}

// check returns why the pods cannot get the changed settings and those of an unfinished rollout, or nil.
func (r resizer) check(ctx context.Context, changed []setting) (*Resize, error) {
	members, all := r.members(ctx), wantedSettings(r.cluster)
	rolling := slices.DeleteFunc(slices.Clone(all), func(s setting) bool { return !slices.Contains(changed, s) && !s.isAwaited(r.set, r.pods...) })
	if len(rolling) == 0 {
		return all[0].blame(whyNotRoll(r.cluster, members, true)), nil // Only volume-size replaces the pods.
	}
	if !slices.ContainsFunc(members, func(m member) bool {
		return m.pod.Metadata.Name == "" || slices.ContainsFunc(rolling, func(s setting) bool { return !s.isIn(m.pod.Spec) })
	}) {
		return nil, nil // This takes back a size that no pod has.
	}
	obstacle, err := r.findObstacle(ctx, members, rolling)
	return rolling[0].blame(obstacle), err
}

func (r resizer) findObstacle(ctx context.Context, members []member, rolling []setting) (*Resize, error) {
	var excess *Resize
	limitsMemory := rolling[0].hasLimit() && rolling[0].isSet()
	if limitsMemory {
		if excess = whyTooSmall(r.cluster, members, r.waited); excess != nil && excess.Cause != Evicting {
			return excess, nil
		}
	}
	obstacle, err := r.whyTooLarge(ctx, members, rolling)
	if obstacle != nil || err != nil {
		return obstacle, err
	}
	switch obstacle = whyNotRoll(r.cluster, members, r.set.IsUpdating()); {
	case !limitsMemory:
		return obstacle, nil
	case excess != nil && (obstacle == nil || obstacle.isInProgress()):
		return excess, nil // No key is evicted for a size that is then refused.
	case obstacle == nil:
		obstacle, err = whyAOFMayNotLoad(ctx, r.cluster, members)
	}
	if obstacle.isInProgress() && slices.ContainsFunc(members, func(m member) bool { return m.evictsAnyKey }) {
		obstacle.Amount = r.cluster.MemoryBytes // Or the cache would fill up again meanwhile.
	}
	return obstacle, err
}

// apply records the due settings in the StatefulSet, and puts the changed ones into its template.
func (r resizer) apply(ctx context.Context, due, changed []setting) (*Resize, error) {
	annotations := kube.Fields{checkedAnnotation: strconv.Itoa(r.set.Spec.Replicas)}
	for _, each := range due {
		annotations[annotationOf(each.resource)] = patchValue(each.resource, each.value)
	}
	var template kube.Fields
	if len(changed) > 0 {
		template = kube.Fields{"spec": kube.Fields{"containers": []kube.Fields{
			containerPatch(redisContainer, changed), containerPatch(sentinelContainer, changed),
		}}}
	}
	if err := r.api.ChangeTemplate(ctx, r.set, annotations, template); err != nil {
		refusal, err := asRefusal(err)
		return slices.Concat(changed, due, wantedSettings(r.cluster))[0].blame(refusal), err
	}
	for _, each := range due {
		slog.Info("size: an option is applied to the StatefulSet", "option", each.resource, "value", each.resource.Quantity(each.value))
	}
	return nil, nil
}

func containerPatch(name string, settings []setting) kube.Fields {
	requests := kube.Fields{}
	resources := kube.Fields{"requests": requests}
	for _, each := range settings {
		key, demand := string(each.resource), each.demand(name)
		if requests[key] = patchValue(each.resource, demand.Request); each.hasLimit() {
			resources["limits"] = kube.Fields{key: patchValue(each.resource, demand.Limit)}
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
func (r resizer) whyPodIsDown(ctx context.Context) (obstacle *Resize, err error) {
	given := slices.DeleteFunc(wantedSettings(r.cluster), func(s setting) bool { return !s.isSet() })
	for _, name := range podNames(r.cluster, r.set) {
		if _, exists := find(r.pods, name); exists || len(given) == 0 {
			continue
		}
		if cause, err := r.api.WhyNotCreated(ctx, r.set, name); err != nil {
			return nil, err
		} else if cause != "" {
			latest := slices.IndexFunc(given, func(s setting) bool { return s.isAwaited(r.set, r.pods...) })
			return given[max(0, latest)].blame(&Resize{Cause: Rejected, Pod: name, Detail: cause}), nil
		}
	}
	for _, each := range given {
		obstacle = cmp.Or(obstacle, each.findUnschedulable(r.pods))
	}
	return obstacle, nil
}
