package metrics

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"pod-agent/internal/config"
)

func TestRestrictAllowsOnlyLocalTargets(t *testing.T) {
	cluster := &config.Cluster{Host: "unit-0.test", SentinelPort: 26379}
	cluster.Metrics = config.Metrics{Address: "redis://127.0.0.1:6379", Sentinels: []string{"redis://127.0.0.1:26379"}}
	const sentinel = "/scrape?target=redis://127.0.0.1:26379"
	for status, paths := range map[int][]string{
		http.StatusOK: {
			"/metrics", "/metrics?", sentinel,
			"/scrape?target=rediss%3A%2F%2F127.0.0.1%3A26379",
			"/scrape?target=rediss://unit-0.test:26379",
			"/scrape?target=redis://127.0.0.1:6379",
		},
		http.StatusBadRequest: {
			"/metrics?check-keys=*", "/scrape", "/scrape?check-keys=*",
			"/scrape?target=rediss://unit-1.test:26379",
			"/scrape?target=redis://default@127.0.0.1:6379",
			sentinel + "/1",
			sentinel + "&check-single-keys=a",
			sentinel + "&count_keys=a;b",
			sentinel + "&target=redis://unit-1.test",
		},
		http.StatusNotFound: {"/", "/health", "/-/reload", "/discover-cluster-nodes", "/scrape/"},
	} {
		for _, path := range paths {
			isPassed, response := false, httptest.NewRecorder()
			library := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { isPassed = true })
			restrict(library, ownTargets(cluster)).ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
			if response.Code != status || isPassed != (status == http.StatusOK) {
				t.Errorf("%s: status %d, want %d; passed to the library: %t", path, response.Code, status, isPassed)
			}
		}
	}
}
