package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

var failoverWaiting = prometheus.NewDesc(
	"redis_failover_waiting", "1 if this primary refuses writes because it may lack some that WAIT has confirmed.", nil, nil)

// failoverQuorum collects the redis_failover_waiting metric.
type failoverQuorum struct{}

func (failoverQuorum) Describe(names chan<- *prometheus.Desc) { names <- failoverWaiting }

func (failoverQuorum) Collect(metrics chan<- prometheus.Metric) {
	metrics <- prometheus.MustNewConstMetric(failoverWaiting, prometheus.GaugeValue, oneIf(files.Exists(config.QuorumWaiting)))
}
