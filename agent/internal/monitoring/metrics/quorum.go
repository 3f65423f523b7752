package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

var failoverWaiting = prometheus.NewDesc(
	"redis_failover_waiting", "1 if this primary refuses writes because it may lack some that WAIT has confirmed.", nil, nil)

var fencedLogins = prometheus.NewDesc(
	"redis_fenced_replica_logins_total", "Logins of replicas that failover-quorum has refused. Redis counts them as WRONGPASS.", nil, nil)

// failoverQuorum collects the metrics of the failover-quorum option.
type failoverQuorum struct{}

func (failoverQuorum) Describe(names chan<- *prometheus.Desc) {
	names <- failoverWaiting
	names <- fencedLogins
}

func (failoverQuorum) Collect(metrics chan<- prometheus.Metric) {
	metrics <- prometheus.MustNewConstMetric(failoverWaiting, prometheus.GaugeValue, oneIf(files.Exists(config.QuorumWaiting)))
	// A missing or unreadable report counts as 0, so that RedisAccessDenied hides nothing.
	text, _ := files.ReadIfExists(config.FencedLogins)
	count, _ := strconv.ParseUint(text, 10, 64)
	metrics <- prometheus.MustNewConstMetric(fencedLogins, prometheus.CounterValue, float64(count))
}
