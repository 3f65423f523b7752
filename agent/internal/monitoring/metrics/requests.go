package metrics

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"pod-agent/internal/config"
)

// ownTargets returns the URLs of this pod's servers. The leader publishes one scrape job for all units, so while TLS changes,
// a job can name the Sentinel by a URL that this unit does not use.
func ownTargets(cluster *config.Cluster) []string {
	targets := append([]string{cluster.Metrics.Address}, cluster.Metrics.Sentinels...)
	for _, host := range []string{"127.0.0.1", cluster.Host} {
		targets = append(targets, fmt.Sprintf("rediss://%s:%d", host, cluster.SentinelPort))
	}
	return targets
}

// restrict passes only /metrics, and /scrape with one of the targets, to the exporter library. The port needs no password, and
// the library would connect to any address and read any key that a request names.
func restrict(library http.Handler, targets []string) http.Handler {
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
