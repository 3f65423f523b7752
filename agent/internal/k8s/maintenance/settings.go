package maintenance

import (
	"slices"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	// The number of pods with which the latest rollout for a size was checked.
	checkedAnnotation = "redis-k8s/memory-checked-pods"
	sentinelContainer = "sentinel"
	// Sentinel's container requests a quarter of an option, up to these amounts.
	sentinelBytes, sentinelMillicores = 256 << 20, 100
)

// setting is a value of the option memory or cpu, each of which has the name of its resource. 0 means empty.
type setting struct {
	resource kube.Resource
	value    int
}

func wantedSettings(c *config.Cluster) []setting {
	return []setting{{kube.Memory, c.MemoryBytes}, {kube.CPU, c.Millicores}}
}

func appliedSettings(set kube.StatefulSet) []setting {
	return []setting{applied(set, kube.Memory), applied(set, kube.CPU)}
}

// annotationOf returns the annotation that the StatefulSet has while a resource comes from the option. Juju's updates are strategic
// merge patches, which keep both.
func annotationOf(resource kube.Resource) string { return "redis-k8s/" + string(resource) }

func applied(set kube.StatefulSet, resource kube.Resource) setting {
	return setting{resource, resource.Amount(kube.Quantity(set.Metadata.Annotations[annotationOf(resource)]))}
}

func (s setting) isSet() bool { return s.value != 0 }

// hasLimit reports whether the option owns the limit. A CPU limit would throttle Redis, so cpu neither sets nor removes one.
func (s setting) hasLimit() bool { return s.resource == kube.Memory }

// demand returns what the option gives a container. Sentinel's has the full memory limit, because a restore loads the backup there.
func (s setting) demand(container string) kube.Demand {
	found := kube.Demand{Request: s.value}
	sentinelRequest := min(sentinelMillicores, s.value/4)
	if s.hasLimit() {
		found.Limit, sentinelRequest = s.value, min(sentinelBytes, s.value/4>>20<<20)
	}
	if container == sentinelContainer {
		found.Request = sentinelRequest
	}
	return found
}

func (s setting) isIn(spec kube.PodSpec) bool {
	matches := func(container string) bool {
		found, wanted := spec.Demand(s.resource, container), s.demand(container)
		return found.Request == wanted.Request && (found.Limit == wanted.Limit || !s.hasLimit())
	}
	return matches(redisContainer) && matches(sentinelContainer)
}

// isAwaited reports whether the template has this setting, and a pod lacks it. After a reset, that pod has an earlier value; what a
// LimitRange gives it does not count.
func (s setting) isAwaited(set kube.StatefulSet, pods ...kube.Pod) bool {
	return s.isIn(set.Spec.Template.Spec) && slices.ContainsFunc(pods, func(pod kube.Pod) bool {
		earlier := setting{s.resource, pod.Spec.Demand(s.resource, redisContainer).Request}
		return !s.isIn(pod.Spec) && (s.isSet() || earlier.isIn(pod.Spec))
	})
}

// blame makes an obstacle one of this option, unless it has one.
func (s setting) blame(obstacle *Resize) *Resize {
	if obstacle != nil && obstacle.Resource == "" {
		obstacle.Resource, obstacle.Wanted = s.resource, s.value
	}
	return obstacle
}

// findUnschedulable returns a pod with this setting that no node has room for, or nil.
func (s setting) findUnschedulable(pods []kube.Pod) *Resize {
	for _, pod := range pods {
		if why := pod.WhyUnschedulable(); s.isSet() && s.isIn(pod.Spec) && strings.Contains(why, "Insufficient "+string(s.resource)) {
			return s.blame(&Resize{Cause: Unschedulable, Pod: pod.Metadata.Name, Detail: why})
		}
	}
	return nil
}

// wasResized reports whether one of the options has ever changed this StatefulSet.
func wasResized(set kube.StatefulSet) bool {
	return slices.ContainsFunc(appliedSettings(set), setting.isSet) || set.Metadata.Annotations[checkedAnnotation] != ""
}

// awaitedOption returns an option that the template has and one of the pods lacks, or "".
func awaitedOption(set kube.StatefulSet, pods ...kube.Pod) string {
	for _, each := range appliedSettings(set) {
		if wasResized(set) && each.isAwaited(set, pods...) {
			return string(each.resource)
		}
	}
	if wasResized(set) && awaitsRestart(set, pods...) {
		return "volume-size"
	}
	return ""
}

// needsRecheck reports whether scaling down has removed every pod that was released for the applied size. The checks and the trial
// of the nodes were about those pods, so the partition stays above the others until the size is checked again.
func needsRecheck(set kube.StatefulSet, names []string, pods []kube.Pod) bool {
	checked, err := strconv.Atoi(set.Metadata.Annotations[checkedAnnotation])
	if err != nil || len(names) == 0 || len(names) >= checked || set.Partition() < len(names) && !set.IsOnDelete() {
		return false
	}
	highest, _ := find(pods, names[len(names)-1])
	return set.IsUpdating() && awaitedOption(set, highest) != ""
}

// mayHold reports whether this is a rollout for memory or cpu in which the highest-numbered pod can wait for others. It cannot if it
// has more than the new size while another pod finds no node, because it may occupy that pod's room.
func mayHold(set kube.StatefulSet, highest kube.Pod, pods []kube.Pod) (isResize bool) {
	for _, each := range appliedSettings(set) {
		if highest.Spec.Demand(each.resource, redisContainer).Request > each.value && each.findUnschedulable(pods) != nil {
			return false
		}
		isResize = isResize || each.isSet() || each.isAwaited(set, highest)
	}
	return isResize
}
