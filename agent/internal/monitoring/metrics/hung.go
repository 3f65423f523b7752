package metrics

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

// answerTimeout is half of Prometheus' default scrape_timeout.
const answerTimeout = 5 * time.Second

// patience returns how long a scrape may wait for a server, and still end before Prometheus gives up.
func patience(r *http.Request) time.Duration {
	seconds, err := strconv.ParseFloat(r.Header.Get("X-Prometheus-Scrape-Timeout-Seconds"), 64)
	if err == nil && seconds > 0 && seconds/2 < answerTimeout.Seconds() {
		return time.Duration(seconds / 2 * float64(time.Second))
	}
	return answerTimeout
}

// hangs returns the error of a request to the server of a scrape, if that request times out.
//
// redis_exporter cannot find that out in time: it waits 10 s for a TLS handshake whatever its options say, and serves
// simultaneous scrapes in turn.
func hangs(r *http.Request, c *config.Cluster, isRedis bool) error {
	patient := *c
	patient.Limits.ReplyTimeout = answerTimeout
	server := node.LocalSentinel(&patient).Server
	if isRedis {
		server = node.LocalRedis(&patient).Server
	}
	ctx, cancel := context.WithTimeout(r.Context(), patience(r))
	defer cancel()
	// Unlike PING, INFO adds nothing to redis_errors_total while Redis is loading.
	err := server.Do(ctx, node.Command{"INFO", "server"})
	if !node.IsTimeout(err) {
		err = nil // redis_exporter reports every other failure.
	}
	failures.Record(err, "metrics: the server hangs, and is reported as down", "server", server.String())
	return err
}

// down returns what redis_exporter reports for a server that it cannot reach.
func down(cause error) prometheus.Gatherer {
	return gatherer(func(to scrape) {
		to.gauge("redis_up", "Information about the Redis instance", 0)
		to.gauge("redis_exporter_last_scrape_error", "The last scrape error status.", 1, label{"err", errlog.RootCause(cause).Error()})
	})
}
