package metrics

import (
	"time"

	"pod-agent/internal/formats/segment"
)

// collectContinuousBackup adds the continuous backup metrics, only in the pod that runs the archiver.
func collectContinuousBackup(to scrape) {
	progress, _ := segment.ReadProgress() // The wake-charm service reads the same file and logs any error.
	if progress == nil {
		return
	}
	lag := max(0, time.Since(time.UnixMilli(progress.UntilMS)))
	to.gauge("redis_continuous_backup_lag_seconds", "Age of the latest write that the store has", lag.Seconds())
	if progress.Gaps != nil {
		to.counter("redis_continuous_backup_gaps_total", "Gaps between the recovery windows", float64(*progress.Gaps))
	}
}
