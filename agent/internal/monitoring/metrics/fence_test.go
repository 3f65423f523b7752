package metrics

import (
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/util/files"
)

func TestFencePublishesCurrentReasons(t *testing.T) {
	const none = `{"reasons":[]}`
	const volume = `{"reasons":[{"name":"volume","text":"the volume is full, or Redis cannot write to it"}]}`
	all, report := len(control.AllReasons.List()), status.Redis{Fence: uint(control.VolumeFails)}
	for name, want := range map[string]struct {
		report  any
		pingErr error
		series  int
		raised  []string
		body    string
	}{
		"no report":      {nil, nil, all, nil, none},
		"fenced":         {report, nil, all, []string{"volume"}, volume},
		"Redis is slow":  {report, context.DeadlineExceeded, all, []string{"volume"}, volume},
		"Redis is gone":  {report, syscall.ECONNREFUSED, all, nil, none},
		"invalid report": {1, nil, 0, nil, "the report cannot be read"},
	} {
		path := filepath.Join(t.TempDir(), "status.json")
		f := &fence{report: status.File[status.Redis](path), ping: func(context.Context) error { return want.pingErr }}
		if want.report != nil {
			files.WriteReport(path, want.report)
		}
		if series, raised := gather(t, f); series != want.series || !slices.Equal(raised, want.raised) {
			t.Errorf("%s: %v of %d series are 1, want %v of %d", name, raised, series, want.raised, want.series)
		}
		response := httptest.NewRecorder()
		f.ServeHTTP(response, httptest.NewRequest(http.MethodGet, config.FencePath, nil))
		if body := strings.TrimSpace(response.Body.String()); body != want.body {
			t.Errorf("%s: the response is %s, want %s", name, body, want.body)
		}
	}
}

func gather(t *testing.T, f *fence) (series int, raised []string) {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(collector(f.collect))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, each := range family.GetMetric() {
			if series++; each.GetGauge().GetValue() == 1 {
				raised = append(raised, each.GetLabel()[0].GetValue())
			}
		}
	}
	return series, raised
}
