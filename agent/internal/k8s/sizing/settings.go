package sizing

import (
	"slices"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	// The number of pods with which the latest rollout for a size was checked.
	CheckedAnnotation = "redis-k8s/memory-checked-pods"
	// A new value of this annotation in the pod template replaces the pods, so that their file systems grow.
	RestartAnnotation = "redis-k8s/restarted-for-volumes"
	// Sentinel's container requests a quarter of an option, up to these amounts.
	sentinelBytes, sentinelMillicores = 256 << 20, 100
)

// Setting is a value of the option memory or cpu, each of which has the name of its resource. 0 means empty.
type Setting struct {
	Resource kube.Resource
	Value    int
}

// WantedSettings returns the options, memory first.
func WantedSettings(c *config.Cluster) []Setting {
	return []Setting{{kube.Memory, c.MemoryBytes}, {kube.CPU, c.Millicores}}
}

func appliedSettings(set kube.StatefulSet) []Setting {
	return []Setting{Applied(set, kube.Memory), Applied(set, kube.CPU)}
}

// AnnotationOf returns the annotation that the StatefulSet has while a resource comes from the option. Juju's updates keep the
// annotation, but from 4.1 not the resource.
func AnnotationOf(resource kube.Resource) string { return "redis-k8s/" + string(resource) }

// Applied returns the value in a resource's annotation.
func Applied(set kube.StatefulSet, resource kube.Resource) Setting {
	return Setting{Resource: resource, Value: resource.Amount(kube.Quantity(set.Metadata.Annotations[AnnotationOf(resource)]))}
}

func (s Setting) IsSet() bool { return s.Value != 0 }

// HasLimit reports whether the option owns the limit. A CPU limit would throttle Redis, so cpu neither sets nor removes one.
func (s Setting) HasLimit() bool { return s.Resource == kube.Memory }

// Demand returns what the option gives a container. Sentinel's has the full memory limit, because a restore loads the backup there.
func (s Setting) Demand(container string) kube.Demand {
	found := kube.Demand{Request: s.Value}
	sentinelRequest := min(sentinelMillicores, s.Value/4)
	if s.HasLimit() {
		found.Limit, sentinelRequest = s.Value, min(sentinelBytes, s.Value/4>>20<<20)
	}
	if container == kube.SentinelContainer {
		found.Request = sentinelRequest
	}
	return found
}

func (s Setting) IsIn(spec kube.PodSpec) bool {
	matches := func(container string) bool {
		found, wanted := spec.Demand(s.Resource, container), s.Demand(container)
		return found.Request == wanted.Request && (found.Limit == wanted.Limit || !s.HasLimit())
	}
	return matches(kube.RedisContainer) && matches(kube.SentinelContainer)
}

// IsAwaited reports whether the template has this setting, and a pod lacks it. After a reset, that pod has an earlier value; what a
// LimitRange gives it does not count.
func (s Setting) IsAwaited(set kube.StatefulSet, pods ...kube.Pod) bool {
	return s.IsIn(set.Spec.Template.Spec) && slices.ContainsFunc(pods, func(pod kube.Pod) bool {
		earlier := Setting{Resource: s.Resource, Value: pod.Spec.Demand(s.Resource, kube.RedisContainer).Request}
		return !s.IsIn(pod.Spec) && (s.IsSet() || earlier.IsIn(pod.Spec))
	})
}

// Blame makes an obstacle one of this option, unless it has one.
func (s Setting) Blame(obstacle *Resize) *Resize {
	if obstacle != nil && obstacle.Resource == "" {
		obstacle.Resource, obstacle.Wanted = s.Resource, s.Value
	}
	return obstacle
}

// FindUnschedulable returns a pod with this setting that no node has room for, or nil.
func (s Setting) FindUnschedulable(pods []kube.Pod) *Resize {
	for _, pod := range pods {
		if why := pod.WhyUnschedulable(); s.IsSet() && s.IsIn(pod.Spec) && strings.Contains(why, "Insufficient "+string(s.Resource)) {
			return s.Blame(&Resize{Cause: Unschedulable, Pod: pod.Metadata.Name, Detail: why})
		}
	}
	return nil
}

// WasResized reports whether one of the options has ever changed this StatefulSet.
func WasResized(set kube.StatefulSet) bool {
	return slices.ContainsFunc(appliedSettings(set), Setting.IsSet) || set.Metadata.Annotations[CheckedAnnotation] != ""
}

// AwaitedOption returns an option that the template has and one of the pods lacks, or "".
func AwaitedOption(set kube.StatefulSet, pods ...kube.Pod) string {
	for _, each := range appliedSettings(set) {
		if WasResized(set) && each.IsAwaited(set, pods...) {
			return string(each.Resource)
		}
	}
	if WasResized(set) && LacksRestart(set, pods...) {
		return "volume-size"
	}
	return ""
}

// NeedsRecheck reports whether scaling down has removed every pod that was released for the applied size. The checks and the trial
// of the nodes were about those pods, so the partition stays above the others until the size is checked again.
func NeedsRecheck(set kube.StatefulSet, names []string, pods []kube.Pod) bool {
	checked, err := strconv.Atoi(set.Metadata.Annotations[CheckedAnnotation])
	if err != nil || len(names) == 0 || len(names) >= checked || set.Partition() < len(names) && !set.IsOnDelete() {
		return false
	}
	highest, _ := kube.FindPod(pods, names[len(names)-1])
	return set.IsUpdating() && AwaitedOption(set, highest) != ""
}

// MayHold reports whether this is a rollout for memory or cpu in which the highest-numbered pod can wait for others. It cannot if it
// has more than the new size while another pod finds no node, because it may occupy that pod's room.
func MayHold(set kube.StatefulSet, highest kube.Pod, pods []kube.Pod) (isResize bool) {
	for _, each := range appliedSettings(set) {
		if highest.Spec.Demand(each.Resource, kube.RedisContainer).Request > each.Value && each.FindUnschedulable(pods) != nil {
			return false
		}
		isResize = isResize || each.IsSet() || each.IsAwaited(set, highest)
	}
	return isResize
}

// IsRecheck reports whether this agent has to repeat the checks; see NeedsRecheck.
func (r Check) IsRecheck() bool {
	return slices.Equal(WantedSettings(r.Cluster), appliedSettings(r.Set)) && NeedsRecheck(r.Set, r.Set.PodNames(r.Cluster.App), r.Pods)
}

// LacksRestart reports whether one of the pods has yet to be replaced for volume-size.
func LacksRestart(set kube.StatefulSet, pods ...kube.Pod) bool {
	latest := set.Spec.Template.Metadata.Annotations[RestartAnnotation]
	return latest != "" && slices.ContainsFunc(pods, func(pod kube.Pod) bool { return latest != pod.Metadata.Annotations[RestartAnnotation] })
}

// MemoryLimit returns the limit of a pod's Redis, or 0.
func MemoryLimit(pod kube.Pod) int { return pod.Spec.Demand(kube.Memory, kube.RedisContainer).Limit }
