package unitagent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestRunsHooksParsesLivenessReply(t *testing.T) {
	for _, each := range []struct {
		body          string
		runs, isError bool
	}{
		{"OK: probe liveness\n+ uniter\n", true, false},
		{"OK: probe liveness\n", false, false},
		{"I'm a teapot: probe liveness\n", false, false},
		{"404 page not found\n", false, true},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if _, err := io.WriteString(w, each.body); err != nil {
				t.Error(err)
			}
		}))
		runs, err := runsHooks(t.Context(), server.URL)
		server.Close()
		if runs != each.runs || (err != nil) != each.isError {
			t.Errorf("%q: %v, %v", each.body, runs, err)
		}
	}
}
