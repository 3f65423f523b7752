package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/util/errlog"
)

var (
	writesHeld = prometheus.NewDesc("redis_writes_held", "1 if the application replicates from a source or is read-only.", nil, nil)
	linkUp     = prometheus.NewDesc("redis_source_link_up", "1 if the primary is in sync with the source.", nil, nil)
	lagBytes   = prometheus.NewDesc("redis_source_lag_bytes", "Bytes that the source has sent and the primary lacks.", nil, nil)
	diverged   = prometheus.NewDesc("redis_source_diverged", "1 if a replicated command has failed, or the source may lack writes.", nil, nil)
	splitBrain = prometheus.NewDesc("redis_source_accepts_writes", "1 if the source accepts writes after a promotion.", nil, nil)
	lagSeconds = prometheus.NewDesc("redis_source_lag_seconds", "Time since the primary last had all source writes.", nil, nil)
)

// sourceCollector collects the standby replication metrics.
type sourceCollector struct {
	cluster  *config.Cluster
	failures errlog.Log
}

func (s *sourceCollector) Describe(descriptions chan<- *prometheus.Desc) {
	for _, each := range []*prometheus.Desc{writesHeld, linkUp, lagBytes, lagSeconds, diverged, splitBrain} {
		descriptions <- each
	}
}

func (s *sourceCollector) Collect(metrics chan<- prometheus.Metric) {
	gauge := func(description *prometheus.Desc, value float64) {
		metrics <- prometheus.MustNewConstMetric(description, prometheus.GaugeValue, value)
	}
	c := s.cluster.Reload()
	stored, err := volume.StandbyEpoch()
	s.failures.Record(err, "metrics: the term cannot be read")
	epoch := max(stored, c.StandbyEpoch)
	gauge(writesHeld, oneIf(epoch.IsReadOnly()))
	isPromoted := c.Source != nil && c.Source.IsFormer && !epoch.IsReadOnly()
	if !c.IsStandbyIn(epoch) && !isPromoted {
		return
	}
	report, err := standby.ReadReport()
	s.failures.Record(err, "metrics: the report on the source cannot be read")
	if isPromoted {
		gauge(splitBrain, oneIf(report.AcceptsWrites))
		return
	}
	if report.StandbyEpoch != epoch {
		report = standby.Report{}
	}
	gauge(diverged, oneIf(report.IsDiverged || report.Failure != ""))
	gauge(linkUp, oneIf(report.Link == standby.LinkUp))
	if report.Link == standby.LinkUp {
		gauge(lagBytes, float64(report.LagBytes))
	}
	if report.InSync > 0 {
		gauge(lagSeconds, float64(max(0, time.Now().Unix()-report.InSync)))
	}
}

func oneIf(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}
