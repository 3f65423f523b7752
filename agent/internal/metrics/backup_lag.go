package metrics

import (
	"os"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
)

var backupLagName = prometheus.NewDesc("redis_continuous_backup_lag_seconds", "Age of the latest write that the store has", nil, nil)

// backupLag is measured only in the pod that records.
type backupLag struct{}

func (backupLag) Describe(names chan<- *prometheus.Desc) { names <- backupLagName }

func (backupLag) Collect(metrics chan<- prometheus.Metric) {
	text, _ := os.ReadFile(config.StoredUntil) // Other pods have no such file.
	if timeMS, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		lag := max(0, time.Since(time.UnixMilli(timeMS)))
		metrics <- prometheus.MustNewConstMetric(backupLagName, prometheus.GaugeValue, lag.Seconds())
	}
}
