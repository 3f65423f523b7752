package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

var slowlogLength = prometheus.NewDesc("redis_slowlog_length", "Number of entries in SLOWLOG", nil, nil)

// slowlog replaces the library's collector, which also sends SLOWLOG GET. The exporter's ACL forbids that, and a denial on every
// scrape would bury real denials and fire RedisAccessDenied.
type slowlog struct {
	cluster  *config.Cluster
	failures errlog.Log
}

// Describe sends nothing, because the library has registered the name.
func (*slowlog) Describe(chan<- *prometheus.Desc) {}

func (s *slowlog) Collect(metrics chan<- prometheus.Metric) {
	replies, err := node.LocalRedis(s.cluster).Query(context.Background(), node.Command{"SLOWLOG", "LEN"})
	// The library logs an unreachable Redis and sets redis_up.
	if err == nil || node.IsErrorReply(err) {
		s.failures.Record(err, "metrics: redis_slowlog_length is missing")
	}
	if err != nil {
		return
	}
	if length, isNumber := replies[0].(int64); isNumber {
		metrics <- prometheus.MustNewConstMetric(slowlogLength, prometheus.GaugeValue, float64(length))
	}
}
