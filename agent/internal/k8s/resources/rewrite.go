package resources

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// A base file of this age counts as the present data. It spans several checks of a size that is Waiting.
const freshBase = 5 * sizing.Interval

// whyAOFMayNotLoad returns why a single unit cannot restart with less memory yet, or nil. Its new pod replays the AOF, and so needs
// the memory of keys that have long been deleted. A rewrite drops them. A replica can do a full sync instead.
func whyAOFMayNotLoad(ctx context.Context, c *config.Cluster, members []probe.Member) (*sizing.Resize, error) {
	if len(members) != 1 || c.MemoryBytes == 0 {
		return nil, nil
	}
	only := members[0]
	if limit := sizing.MemoryLimit(only.Pod); !c.Persists() || 0 < limit && limit <= c.MemoryBytes {
		return nil, nil
	}
	room := c.MemoryBytes/100*maxDataPercent + only.Info.ReplicationMemory + only.Info.ClientMemory
	if only.Info.PeakMemory <= room {
		return nil, nil
	}
	used, writtenAt, err := volume.BaseMemory()
	if err != nil || int(used) <= room && time.Since(writtenAt) < freshBase {
		return nil, err
	}
	if refusal, err := checkRewrite(only.Info); refusal != nil || err != nil {
		return refusal, err
	}
	if only.Info.HasCompleteAOF() {
		err = node.LocalRedis(c).Do(ctx, node.Command{"BGREWRITEAOF"})
	}
	return &sizing.Resize{Cause: sizing.Waiting, Pod: only.Name}, err
}

// whyNotEvict returns why a single cache could not rewrite its AOF even after evicting for less memory, or nil.
func whyNotEvict(c *config.Cluster, members []probe.Member) (*sizing.Resize, error) {
	if len(members) != 1 || !c.Persists() {
		return nil, nil
	}
	evicted := members[0].Info
	evicted.DatasetMemory = min(evicted.DatasetMemory, c.MaxMemory.For(c.MemoryBytes))
	return checkRewrite(evicted)
}

// volumeSpace is replaced in tests.
var volumeSpace = func() (sizeBytes, freeBytes int64, err error) { return files.Space(config.DataDir) }

func checkRewrite(info topology.Info) (*sizing.Resize, error) {
	size, free, err := volumeSpace()
	if why := whyNoRewrite(info, size, free); err == nil && why != "" {
		return &sizing.Resize{Cause: sizing.NoRewrite, Detail: why}, nil
	}
	return nil, err
}

// whyNoRewrite returns why a rewrite would fail or do harm, or "". After a failed write, the new AOF would have some writes twice.
func whyNoRewrite(info topology.Info, sizeBytes, freeBytes int64) string {
	switch {
	case info.AOFRewriting:
	case freeBytes < int64(info.DatasetMemory)+config.FullBelow(sizeBytes):
		return "the volume lacks room: raise volume-size"
	case info.LastAOFWrite == topology.WriteFailed:
		return "Redis cannot write to its volume"
	case info.LastAOFRewrite == topology.WriteFailed:
		return "the last one failed: run BGREWRITEAOF"
	}
	return ""
}
