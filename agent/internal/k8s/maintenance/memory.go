package maintenance

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	// The StatefulSet has this annotation while its limits come from the memory option. Juju's updates are strategic merge
	// patches, which keep both.
	memoryAnnotation = "redis-k8s/memory"
	// The number of pods with which the latest rollout for a size was checked.
	checkedAnnotation = "redis-k8s/memory-checked-pods"
	sentinelContainer = "sentinel"
	sentinelRequest   = 256 << 20
	// The share of the limit that data may fill. Above it, package memory intervenes.
	maxDataPercent = 90
	// Needed sizes are reported in these steps, so that ordinary writes do not wake the charm.
	neededStep = 64 << 20
	// How long a first limit waits for a Redis to report its data. A mere restart must not let a refused size through.
	dataTimeout = time.Minute
)

// memoryFor returns the memory of the two containers for a value of the option. Sentinel's container has the full limit, because
// a restore loads the backup there.
func memoryFor(size int) (redis, sentinel kube.Memory) {
	return kube.Memory{Request: size, Limit: size}, kube.Memory{Request: min(sentinelRequest, size/4>>20<<20), Limit: size}
}

func hasMemory(spec kube.PodSpec, size int) bool {
	redis, sentinel := memoryFor(size)
	return spec.Memory(redisContainer) == redis && spec.Memory(sentinelContainer) == sentinel
}

func appliedMemory(set kube.StatefulSet) int {
	return kube.Quantity(set.Metadata.Annotations[memoryAnnotation]).Bytes()
}

// needsRecheck reports whether scaling down has removed every pod that was released for the applied size. The checks and the trial
// of the nodes were about those pods, so the partition stays above the others until the size is checked again.
func needsRecheck(set kube.StatefulSet, names []string, pods []kube.Pod) bool {
	checked, err := strconv.Atoi(set.Metadata.Annotations[checkedAnnotation])
	if err != nil || len(names) == 0 || len(names) >= checked || set.Partition() < len(names) && !set.IsOnDelete() {
		return false
	}
	highest, _ := find(pods, names[len(names)-1])
	return set.IsUpdating() && (awaitsMemory(set, highest) || awaitsRestart(set, highest))
}

func awaitsMemory(set kube.StatefulSet, pod kube.Pod) bool {
	return hasMemory(set.Spec.Template.Spec, appliedMemory(set)) && !hasMemory(pod.Spec, appliedMemory(set))
}

// wasResized reports whether one of the options has ever changed this StatefulSet.
func wasResized(set kube.StatefulSet) bool {
	return appliedMemory(set) != 0 || set.Metadata.Annotations[checkedAnnotation] != ""
}

// recheck repeats the checks of a rollout, for either option.
func (r resizer) recheck(ctx context.Context) (*Resize, error) {
	if slices.ContainsFunc(r.pods, func(pod kube.Pod) bool { return awaitsMemory(r.set, pod) }) {
		return r.checkMemory(ctx)
	}
	return whyNotRoll(r.cluster, r.members(ctx), true), nil
}

func (r resizer) isRecheck() bool {
	return r.cluster.MemoryBytes == appliedMemory(r.set) && needsRecheck(r.set, podNames(r.cluster, r.set), r.pods)
}

// constraintOf returns Juju's mem constraint, or 0. A charm cannot ask for it, but Juju makes it both the request and the limit of
// every workload container.
func constraintOf(spec kube.PodSpec) int {
	if found := spec.Memory(sentinelContainer); found.Request == found.Limit && found == spec.Memory(redisContainer) {
		return found.Limit
	}
	return 0
}

// memoryRequest is a value of the option, for one incarnation of the StatefulSet.
type memoryRequest struct {
	size int
	uid  string
}

// memoryTurn keeps agents from undoing each other's changes, although units learn of a new value at different times. Once an agent
// has seen its value applied, it takes any other value on that StatefulSet for a newer one.
type memoryTurn struct {
	request    memoryRequest
	wasApplied bool
}

// isDue reports whether this agent has to change the StatefulSet.
func (t *memoryTurn) isDue(request memoryRequest, set kube.StatefulSet) bool {
	if request != t.request {
		*t = memoryTurn{request: request}
	}
	if appliedMemory(set) != request.size {
		return !t.wasApplied
	}
	t.wasApplied = true
	return request.size != 0 && !hasMemory(set.Spec.Template.Spec, request.size)
}

func (r resizer) syncMemory(ctx context.Context, isDue bool) (*Resize, error) {
	size, spec := r.cluster.MemoryBytes, r.set.Spec.Template.Spec
	switch {
	case !isDue && r.isRecheck():
		if obstacle, err := r.recheck(ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
		return r.setMemory(ctx, nil)
	case !isDue:
		return r.whyPodIsDown(ctx)
	case hasMemory(spec, size), size == 0 && !hasMemory(spec, appliedMemory(r.set)):
		// The limits are right already, or they are no longer the option's to remove.
		return r.setMemory(ctx, nil)
	case constraintOf(spec) != 0:
		return &Resize{Cause: Constraint, Bytes: constraintOf(spec)}, nil
	}
	if !r.restoresMemory() {
		if obstacle, err := r.checkMemory(ctx); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	redis, sentinel := memoryFor(size)
	return r.setMemory(ctx, kube.Fields{"spec": kube.Fields{"containers": []kube.Fields{
		{"name": redisContainer, "resources": redis}, {"name": sentinelContainer, "resources": sentinel},
	}}})
}

// restoresMemory reports whether the pods have the wanted memory, but Juju has recreated the StatefulSet without it. Kubernetes is
// then replacing the highest-numbered pod already, and a check would only let the others follow.
func (r resizer) restoresMemory() bool {
	names := podNames(r.cluster, r.set)
	if len(names) > 1 {
		names = names[:len(names)-1]
	}
	return appliedMemory(r.set) == 0 && !slices.ContainsFunc(names, func(name string) bool {
		pod, _ := find(r.pods, name)
		return !hasMemory(pod.Spec, r.cluster.MemoryBytes) || pod.IsTerminating() && r.set.Spec.Replicas > 1
	})
}

func (r resizer) checkMemory(ctx context.Context) (*Resize, error) {
	members := r.members(ctx)
	if !slices.ContainsFunc(members, func(m member) bool {
		return m.pod.Metadata.Name == "" || !hasMemory(m.pod.Spec, r.cluster.MemoryBytes)
	}) {
		return nil, nil // This takes back a size that no pod has.
	}
	var excess *Resize
	if r.cluster.MemoryBytes != 0 {
		if excess = whyTooSmall(r.cluster, members, r.waited); excess != nil && excess.Cause != Evicting {
			return excess, nil
		}
	}
	if obstacle, err := r.whyTooLarge(ctx, members); obstacle != nil || err != nil {
		return obstacle, err
	}
	// No key is evicted for a size that is then refused.
	obstacle := whyNotRoll(r.cluster, members, r.set.IsUpdating())
	if excess != nil && (obstacle == nil || obstacle.isInProgress()) {
		return excess, nil
	}
	var err error
	if obstacle == nil {
		obstacle, err = whyAOFMayNotLoad(ctx, r.cluster, members)
	}
	if obstacle.isInProgress() && slices.ContainsFunc(members, func(m member) bool { return m.evictsAnyKey }) {
		obstacle.Bytes = r.cluster.MemoryBytes // Or the cache would fill up again meanwhile.
	}
	return obstacle, err
}

// acceptance returns Accepted if this pod has more memory than an option that meets no obstacle, and otherwise nil.
func (r resizer) acceptance() *Resize {
	own, exists := find(r.pods, config.PodOf(r.cluster.Host))
	if size, limit := r.cluster.MemoryBytes, own.Spec.Memory(redisContainer).Limit; exists && size != 0 && (limit == 0 || limit > size) {
		return &Resize{Cause: Accepted}
	}
	return nil
}

func (r resizer) setMemory(ctx context.Context, template kube.Fields) (*Resize, error) {
	size, annotations := r.cluster.MemoryBytes, kube.Fields{memoryAnnotation: nil, checkedAnnotation: strconv.Itoa(r.set.Spec.Replicas)}
	if size != 0 {
		annotations[memoryAnnotation] = kube.QuantityOf(size)
	}
	if err := r.api.ChangeTemplate(ctx, r.set, annotations, template); err != nil {
		return asRefusal(err)
	}
	slog.Info("size: the memory option is applied to the StatefulSet", "MiB", size>>20)
	return nil, nil
}

// whyTooSmall returns why Redis does not fit into the wanted memory, or nil. A higher limit always fits the data.
func whyTooSmall(c *config.Cluster, members []member, waited time.Duration) *Resize {
	size := c.MemoryBytes
	roundUp := func(bytes int) int { return (bytes + neededStep - 1) / neededStep * neededStep }
	if needed := c.MaxMemory.Bytes / maxDataPercent * 100; c.MaxMemory.Percent == 0 && needed > size {
		return &Resize{Cause: BelowMaxMemory, Bytes: roundUp(needed)}
	}
	// Without a limit, Redis may be down because its node has no memory to spare, which only a request cures.
	isKnown, isStarved := false, waited >= dataTimeout
	var evicting *Resize
	for _, each := range members {
		limit := each.pod.Spec.Memory(redisContainer).Limit
		isRaised := 0 < limit && limit <= size
		isKnown = isKnown || isRaised || each.hasData()
		isStarved = isStarved && limit == 0 && each.isRedisDown()
		data, maxMemory := each.info.UsedMemory-each.info.ReplicationMemory-each.info.ClientMemory, c.MaxMemory.For(size)
		// The replication backlog takes up to an eighth of maxmemory.
		switch needed := data * 8 / 7 * 100 / cmp.Or(c.MaxMemory.Percent, maxDataPercent); {
		case isRaised || needed <= size:
		case !each.evictsAnyKey || maxMemory == 0:
			return &Resize{Cause: BelowData, Pod: each.name, Bytes: roundUp(needed)}
		case data > maxMemory+maxMemory/32: // A full cache hovers around maxmemory, and evicts for its backlog.
			evicting = cmp.Or(evicting, &Resize{Cause: Evicting, Pod: each.name})
		}
	}
	if !isKnown && !isStarved && len(members) > 0 {
		return &Resize{Cause: Waiting, Pod: members[0].name}
	}
	return evicting
}

// whyPodIsDown returns why Kubernetes does not create or schedule a pod with the option's memory, or nil.
func (r resizer) whyPodIsDown(ctx context.Context) (*Resize, error) {
	size := r.cluster.MemoryBytes
	for _, name := range podNames(r.cluster, r.set) {
		if _, exists := find(r.pods, name); exists || size == 0 {
			continue
		}
		if cause, err := r.api.WhyNotCreated(ctx, r.set, name); err != nil {
			return nil, err
		} else if cause != "" {
			return &Resize{Cause: Rejected, Pod: name, Detail: cause}, nil
		}
	}
	return findUnschedulable(r.pods, size), nil
}

// findUnschedulable returns a pod with the option's memory that no node has room for, or nil.
func findUnschedulable(pods []kube.Pod, size int) *Resize {
	for _, pod := range pods {
		why := pod.WhyUnschedulable()
		if size != 0 && hasMemory(pod.Spec, size) && strings.Contains(why, "Insufficient memory") {
			return &Resize{Cause: Unschedulable, Pod: pod.Metadata.Name, Detail: why}
		}
	}
	return nil
}

// mayHoldHighest reports whether this is a rollout of the memory option in which the highest-numbered pod can wait for others. It
// cannot if it has more than the new size while another pod finds no node, because it may occupy that pod's room.
func (o observation) mayHoldHighest() bool {
	size := appliedMemory(o.set)
	if len(o.pods) == 0 || !o.keepsCharm() {
		return false
	}
	highest, _ := find(o.listed, o.pods[len(o.pods)-1].name)
	if limit := highest.Spec.Memory(redisContainer).Limit; size == 0 {
		// A reset removes the annotation, so only the pod still shows the option.
		return limit != 0 && hasMemory(highest.Spec, limit) && hasMemory(o.set.Spec.Template.Spec, 0)
	}
	return highest.Spec.Memory(redisContainer).Request <= size || findUnschedulable(o.listed, size) == nil
}
