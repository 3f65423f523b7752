package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/backups/archiver"
)

var (
	backupLag  = prometheus.NewDesc("redis_continuous_backup_lag_seconds", "Age of the latest write that the store has", nil, nil)
	backupGaps = prometheus.NewDesc("redis_continuous_backup_gaps_total", "Gaps between the recovery windows", nil, nil)
)

// continuousBackup collects the continuous backup metrics, only in the pod that runs the archiver.
type continuousBackup struct{}

func (continuousBackup) Describe(names chan<- *prometheus.Desc) {
	names <- backupLag
	names <- backupGaps
}

func (continuousBackup) Collect(metrics chan<- prometheus.Metric) {
	progress, _ := archiver.ReadProgress() // The wake-charm service reads the same file and logs any error.
	if progress == nil {
		return
	}
	lag := max(0, time.Since(time.UnixMilli(progress.UntilMS)))
	metrics <- prometheus.MustNewConstMetric(backupLag, prometheus.GaugeValue, lag.Seconds())
	if progress.Gaps != nil {
		metrics <- prometheus.MustNewConstMetric(backupGaps, prometheus.CounterValue, float64(*progress.Gaps))
	}
}
