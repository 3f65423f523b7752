package metrics

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"pod-agent/internal/config"
)

// ownTargets returns the URLs that /scrape accepts: those of this pod's Redis and Sentinel. Sentinel's TLS URLs are always
// included, because all units share one scrape job, which may not match this unit while TLS is being turned on or off.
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
