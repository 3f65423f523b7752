package metrics

import (
	"pod-agent/internal/config"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/util/files"
)

// collectVolume adds the size and free space of the data volume. It does not query Redis, which may be down if the volume is
// full.
func collectVolume(to scrape, c *config.Cluster) {
	size, free, err := files.Space(config.DataDir)
	failures.Record(err, "metrics: the volume cannot be measured")
	if err == nil {
		to.gauge("redis_volume_size_bytes", "Size of the volume of the unit", float64(size))
		to.gauge("redis_volume_free_bytes", "Space on that volume that Redis can still use", float64(free))
		report, _ := status.OfRedis.Read() // collectMemory logs the error.
		isFull := c.Persists() && free < config.FullBelow(size) || report.Memory.StopsGrowth
		to.gauge("redis_volume_full", "1 if that space is too little for the unit to accept new data", oneIf(isFull))
	}
}
