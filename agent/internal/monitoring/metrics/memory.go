package metrics

import (
	"pod-agent/internal/memory"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/status"
)

// collectMemory adds the memory use of the redis container, and what the agent has done about it.
func collectMemory(to scrape) {
	if found := image.ReadMemory(); found.Limit > 0 {
		to.gauge("redis_container_memory_limit_bytes", "Memory limit of the redis container", float64(found.Limit))
		to.gauge("redis_container_memory_used_bytes", "Memory that it uses, without the page cache", float64(found.Used))
	}
	report, err := status.OfRedis.Read()
	if failures.Record(err, "metrics: the report on memory cannot be read"); err != nil {
		return
	}
	to.gauge("redis_maxmemory_lowered", "1 while maxmemory is lowered to stay within that limit", oneIf(report.Memory.IsLowered))
	for each := range memory.Interventions {
		to.counter("redis_memory_interventions_total", "What the pod agent has done to save memory",
			float64(report.Interventions[string(each)]), label{"action", string(each)})
	}
}
