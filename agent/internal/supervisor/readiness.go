package supervisor

import (
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
)

// serveReadiness answers Pebble's readiness check. Redis must be a primary that has loaded its data, or a replica that has synced.
// A synced replica that loses the link to its primary stays ready, unless the replica restarts.
func serveReadiness(c *config.Cluster) {
	var synced atomic.Value // run ID of the last Redis process that had the data
	check := func(w http.ResponseWriter, r *http.Request) {
		info, err := node.LocalRedis(c.Reload()).Info(r.Context(), node.General, node.Persistence, node.Replication)
		problem := "Redis is waiting for its data"
		switch progress := info.SyncState(); {
		case err != nil:
			problem = "Redis does not respond: " + err.Error()
		case progress == topology.HasData, progress == topology.Disconnected && synced.Load() == info.RunID:
			synced.Store(info.RunID)
			return
		case progress == topology.Loading:
			problem = "Redis is loading its data"
		case progress == topology.Syncing:
			problem = "Redis is doing a full sync"
		}
		http.Error(w, problem, http.StatusServiceUnavailable)
	}
	address := net.JoinHostPort(c.Local, strconv.Itoa(config.ReadinessPort))
	server := http.Server{Addr: address, Handler: http.HandlerFunc(check), ReadTimeout: 10 * time.Second}
	var failures errlog.Log
	for ; ; time.Sleep(time.Second) {
		failures.Record(server.ListenAndServe(), "readiness: the check cannot be answered, so the pod is not ready")
	}
}
