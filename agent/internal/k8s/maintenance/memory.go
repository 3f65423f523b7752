package maintenance

import (
	"cmp"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
)

const (
	// The share of the limit that data may fill. Above it, package memory intervenes.
	maxDataPercent = 90
	// Needed sizes are reported in these steps, so that ordinary writes do not wake the charm.
	neededStep = 64 << 20
	// How long a first limit waits for a Redis to report its data. A mere restart must not let a refused size through.
	dataTimeout = time.Minute
)

func memoryLimit(pod kube.Pod) int { return pod.Spec.Demand(kube.Memory, redisContainer).Limit }

// acceptance returns Accepted if this pod has more memory than the option, and otherwise nil.
func (r resizer) acceptance() *Resize {
	own, exists := find(r.pods, config.PodOf(r.cluster.Host))
	if size, limit := r.cluster.MemoryBytes, memoryLimit(own); exists && size != 0 && (limit == 0 || limit > size) {
		return setting{kube.Memory, size}.blame(&Resize{Cause: Accepted})
	}
	return nil
}

// whyTooSmall returns why Redis does not fit into the wanted memory, or nil. A higher limit always fits the data.
func whyTooSmall(c *config.Cluster, members []member, waited time.Duration) *Resize {
	size := c.MemoryBytes
	roundUp := func(bytes int) int { return (bytes + neededStep - 1) / neededStep * neededStep }
	if needed := c.MaxMemory.Bytes / maxDataPercent * 100; c.MaxMemory.Percent == 0 && needed > size {
		return &Resize{Cause: BelowMaxMemory, Amount: roundUp(needed)}
	}
	// Without a limit, Redis may be down because its node has no memory to spare, which only a request cures.
	isKnown, isStarved := false, waited >= dataTimeout
	var evicting *Resize
	for _, each := range members {
		limit := memoryLimit(each.pod)
		isRaised := 0 < limit && limit <= size
		isKnown = isKnown || isRaised || each.hasData()
		isStarved = isStarved && limit == 0 && each.isRedisDown()
		data, maxMemory := each.info.UsedMemory-each.info.ReplicationMemory-each.info.ClientMemory, c.MaxMemory.For(size)
		// The replication backlog takes up to an eighth of maxmemory.
		switch needed := data * 8 / 7 * 100 / cmp.Or(c.MaxMemory.Percent, maxDataPercent); {
		case isRaised || needed <= size:
		case !each.evictsAnyKey || maxMemory == 0:
			return &Resize{Cause: BelowData, Pod: each.name, Amount: roundUp(needed)}
		case data > maxMemory+maxMemory/32: // A full cache hovers around maxmemory, and evicts for its backlog.
			evicting = cmp.Or(evicting, &Resize{Cause: Evicting, Pod: each.name})
		}
	}
	if !isKnown && !isStarved && len(members) > 0 {
		return &Resize{Cause: Waiting, Pod: members[0].name}
	}
	return evicting
}
