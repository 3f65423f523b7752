package metrics

import (
	"context"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// collectSlowlog adds redis_slowlog_length in place of redis_exporter's built-in collector. The built-in collector sends SLOWLOG
// GET, which the exporter's ACL user is not allowed to run. Every scrape would then cause an ACL denial, which would hide real
// denials and fire the RedisAccessDenied alert.
func collectSlowlog(to scrape, c *config.Cluster) {
	length, err := node.Ask[int64](context.Background(), node.LocalRedis(c).Server, node.Command{"SLOWLOG", "LEN"})
	// Log only error replies. If Redis is unreachable, redis_exporter already logs that and sets redis_up to 0.
	node.RecordErrorReply(&failures, err, "metrics: redis_slowlog_length is missing")
	if err == nil {
		to.gauge("redis_slowlog_length", "Number of entries in SLOWLOG", float64(length))
	}
}
