package metrics

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"pod-agent/internal/config"
)

// ownTargets returns the URLs of this pod's Redis and Sentinel. /scrape accepts only these targets.
//
// The list includes Sentinel's rediss:// URLs even if TLS is off on this unit. All units share one Prometheus scrape job, so the
// job and this unit can disagree while TLS is being turned on or off.
func ownTargets(cluster *config.Cluster) []string {
	targets := append([]string{cluster.Metrics.Address}, cluster.Metrics.Sentinels...)
	for _, host := range []string{"127.0.0.1", cluster.Host} {
		targets = append(targets, fmt.Sprintf("rediss://%s:%d", host, cluster.SentinelPort))
	}
	return targets
}

// restrict wraps redis_exporter's handler to allow only two requests: /metrics, and /scrape for one of the given targets. The
// metrics port has no authentication, so anyone could otherwise make redis_exporter connect to any address or read any key.
func restrict(library http.Handler, targets []string) *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "" {
			http.Error(w, "/metrics takes no parameters", http.StatusBadRequest)
			return
		}
		library.ServeHTTP(w, r)
	})
	mux.HandleFunc("GET /scrape", func(w http.ResponseWriter, r *http.Request) {
		query, err := url.ParseQuery(r.URL.RawQuery)
		if err != nil || len(query) != 1 || len(query["target"]) != 1 || !slices.Contains(targets, query.Get("target")) {
			http.Error(w, "/scrape takes one parameter, target, with the URL of a server in this pod", http.StatusBadRequest)
			return
		}
		library.ServeHTTP(w, r)
	})
	return mux
}
