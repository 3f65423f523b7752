package metrics

import (
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/pod/volume"
)

// collectSource adds the standby replication metrics.
func collectSource(to scrape, c *config.Cluster) {
	stored, err := volume.StandbyEpoch()
	failures.Record(err, "metrics: the term cannot be read")
	epoch := max(stored, c.StandbyEpoch)
	to.gauge("redis_writes_held", "1 if the application replicates from a source or is read-only.", oneIf(epoch.IsReadOnly()))
	isPromoted := c.Source != nil && c.Source.IsFormer && !epoch.IsReadOnly()
	if !c.IsStandbyIn(epoch) && !isPromoted {
		return
	}
	report, err := standby.ReadReport()
	failures.Record(err, "metrics: the report on the source cannot be read")
	if isPromoted {
		to.gauge("redis_source_accepts_writes", "1 if the source accepts writes after a promotion.", oneIf(report.AcceptsWrites))
		return
	}
	if report.StandbyEpoch != epoch {
		report = standby.Report{}
	}
	to.gauge("redis_source_diverged", "1 if a replicated command has failed, or the source may lack writes.",
		oneIf(report.IsDiverged || report.Failure != ""))
	to.gauge("redis_source_link_up", "1 if the primary is in sync with the source.", oneIf(report.Link == standby.LinkUp))
	// The lag is not measured while the source does not answer, or after a failed command.
	if report.Link == standby.LinkUp && report.Problem == "" && report.Failure == "" {
		to.gauge("redis_source_lag_bytes", "Bytes that the source has sent and the primary lacks.", float64(report.LagBytes))
	}
	if report.InSync > 0 {
		to.gauge("redis_source_lag_seconds", "Time since the primary last had all source writes.",
			float64(max(0, time.Now().Unix()-report.InSync)))
	}
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
