package memory

import (
	"cmp"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/status"
)

// Intervention is something that the agent, or a bound that it has set, does to save memory. The value is a label of a metric.
type Intervention string

const (
	MaxMemoryLowered Intervention = "lower-maxmemory"
	ForkEnded        Intervention = "end-fork"
	WritesSlowed     Intervention = "slow-writes"
	ReplicaDropped   Intervention = "drop-replica"
	LoadEnded        Intervention = "end-load"
)

// Interventions has the log message of each Intervention.
var Interventions = map[Intervention]string{
	MaxMemoryLowered: "memory: the container is nearly full; maxmemory is lowered",
	ForkEnded:        "memory: copy-on-write is about to fill the container; the fork is ended",
	WritesSlowed:     "memory: forks keep running out of memory; writes are slowed during this one",
	ReplicaDropped:   "memory: a replica has exceeded its output buffer, and is disconnected",
	LoadEnded:        "memory: the data does not fit in the container; Redis is stopped",
}

func (i Intervention) count(s *status.Redis) {
	if s.Interventions == nil {
		s.Interventions = map[string]int{}
	}
	s.Interventions[string(i)]++
}

// Capacity returns how many bytes of new data the local Redis can hold in place of its present data, or 0 if there is no limit.
// maxMemory is the value that Redis reports.
func Capacity(c *config.Cluster, maxMemory int) (int, error) {
	report, err := status.OfRedis.Read()
	return capacity(report.Memory, c.MaxMemory, maxMemory, image.ReadMemory().Limit), err
}

func capacity(s status.Memory, option config.MaxMemory, maxMemory, limit int) int {
	if s.IsLowered || s.StopsGrowth { // The cause, such as fragmentation, goes with the present data.
		return option.For(limit)
	}
	return cmp.Or(maxMemory, limit)
}
