package resources

import (
	"cmp"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

const (
	// The share of the limit that data may fill. Above it, package memory intervenes.
	maxDataPercent = 90
	// Needed sizes are reported in these steps, so that ordinary writes do not wake the charm.
	neededStep = 64 << 20
	// How long a first limit waits for a Redis to report its data. A mere restart must not let a refused size through.
	dataTimeout = time.Minute
)

// acceptance returns Accepted if this pod has more memory than the option, and otherwise nil.
func (r resizer) acceptance() *sizing.Resize {
	own, exists := kube.FindPod(r.Pods, config.PodOf(r.Cluster.Host))
	if size, limit := r.Cluster.MemoryBytes, sizing.MemoryLimit(own); exists && size != 0 && (limit == 0 || limit > size) {
		return sizing.Setting{Resource: kube.Memory, Value: size}.Blame(&sizing.Resize{Cause: sizing.Accepted})
	}
	return nil
}

// whyTooSmall returns why Redis does not fit into the wanted memory, or nil. A higher limit always fits the data.
func whyTooSmall(c *config.Cluster, members []probe.Member, waited time.Duration) *sizing.Resize {
	size := c.MemoryBytes
	roundUp := func(bytes int) int { return (bytes + neededStep - 1) / neededStep * neededStep }
	if needed := c.MaxMemory.Bytes / maxDataPercent * 100; c.MaxMemory.Percent == 0 && needed > size {
		return &sizing.Resize{Cause: sizing.BelowMaxMemory, Amount: roundUp(needed)}
	}
	// Without a limit, Redis may be down because its node has no memory to spare, which only a request cures.
	isKnown, isStarved := false, waited >= dataTimeout
	var evicting *sizing.Resize
	for _, each := range members {
		limit := sizing.MemoryLimit(each.Pod)
		isRaised := 0 < limit && limit <= size
		isKnown = isKnown || isRaised || each.HasData()
		isStarved = isStarved && limit == 0 && each.IsRedisDown()
		data, maxMemory := each.Info.UsedMemory-each.Info.ReplicationMemory-each.Info.ClientMemory, c.MaxMemory.For(size)
		// The replication backlog takes up to an eighth of maxmemory.
		switch needed := data * 8 / 7 * 100 / cmp.Or(c.MaxMemory.Percent, maxDataPercent); {
		case isRaised || needed <= size:
		case !each.EvictsAnyKey() || maxMemory == 0:
			return &sizing.Resize{Cause: sizing.BelowData, Pod: each.Name, Amount: roundUp(needed)}
		case data > maxMemory+maxMemory/32: // A full cache hovers around maxmemory, and evicts for its backlog.
			evicting = cmp.Or(evicting, &sizing.Resize{Cause: sizing.Evicting, Pod: each.Name})
		}
	}
	if !isKnown && !isStarved && len(members) > 0 {
		return &sizing.Resize{Cause: sizing.Waiting, Pod: members[0].Name, AwaitsData: true}
	}
	return evicting
}
