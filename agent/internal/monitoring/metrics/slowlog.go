package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

var slowlogLength = prometheus.NewDesc("redis_slowlog_length", "Number of entries in SLOWLOG", nil, nil)

// slowlog collects redis_slowlog_length in place of redis_exporter's built-in collector. The built-in collector sends SLOWLOG
// GET, which the exporter's ACL user is not allowed to run. Every scrape would then cause an ACL denial, which would hide real
// denials and fire the RedisAccessDenied alert.
type slowlog struct {
	cluster  *config.Cluster
	failures errlog.Log
}

// Describe sends nothing, because redis_exporter has already registered a metric with this name.
func (*slowlog) Describe(chan<- *prometheus.Desc) {}

func (s *slowlog) Collect(metrics chan<- prometheus.Metric) {
	replies, err := node.LocalRedis(s.cluster).Query(context.Background(), node.Command{"SLOWLOG", "LEN"})
	// Log only error replies. If Redis is unreachable, redis_exporter already logs that and sets redis_up to 0.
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
