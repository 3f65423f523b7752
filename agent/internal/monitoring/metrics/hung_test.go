package metrics

import (
	"net/http"
	"testing"
	"time"
)

func TestScrapeWaitsForHalfOfPrometheusTimeoutAtMost(t *testing.T) {
	for header, want := range map[string]time.Duration{
		"": 5 * time.Second, "10": 5 * time.Second, "60": 5 * time.Second, "3": 1500 * time.Millisecond,
		"0": 5 * time.Second, "NaN": 5 * time.Second,
	} {
		request := &http.Request{Header: http.Header{"X-Prometheus-Scrape-Timeout-Seconds": {header}}}
		if got := patience(request); got != want {
			t.Errorf("%q: got %v, want %v", header, got, want)
		}
	}
}
