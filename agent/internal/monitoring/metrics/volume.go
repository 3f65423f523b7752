package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

var (
	volumeSize = prometheus.NewDesc("redis_volume_size_bytes", "Size of the volume of the unit", nil, nil)
	volumeFree = prometheus.NewDesc("redis_volume_free_bytes", "Space on that volume that Redis can still use", nil, nil)
	volumeFull = prometheus.NewDesc("redis_volume_full", "1 if that space is too little for the unit to accept writes", nil, nil)
)

// volumeSpace collects the size and free space of the data volume. It does not query Redis, which may be down if the volume is
// full.
type volumeSpace struct {
	cluster  *config.Cluster
	failures errlog.Log
}

func (*volumeSpace) Describe(names chan<- *prometheus.Desc) {
	names <- volumeSize
	names <- volumeFree
	names <- volumeFull
}

func (v *volumeSpace) Collect(metrics chan<- prometheus.Metric) {
	size, free, err := files.Space(config.DataDir)
	v.failures.Record(err, "metrics: the volume cannot be measured")
	if err == nil {
		metrics <- prometheus.MustNewConstMetric(volumeSize, prometheus.GaugeValue, float64(size))
		metrics <- prometheus.MustNewConstMetric(volumeFree, prometheus.GaugeValue, float64(free))
		isFull := v.cluster.Reload().Persists() && free < config.FullBelow(size)
		metrics <- prometheus.MustNewConstMetric(volumeFull, prometheus.GaugeValue, oneIf(isFull))
	}
}
