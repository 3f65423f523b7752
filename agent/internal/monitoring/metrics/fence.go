package metrics

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"pod-agent/internal/failover/control"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
)

// fence publishes the reasons for which the local primary refuses writes: as a metric, and as JSON for the status action.
type fence struct {
	report status.File[status.Redis]
	ping   func(context.Context) error // sends PING to the local Redis
}

func (f *fence) read(ctx context.Context) (reasons []control.Reason, err error) {
	found, err := f.report.Read()
	reasons = control.Reasons(found.Fence).List()
	failures.Record(err, "metrics: the reasons to refuse writes cannot be read")
	// A stopped agent leaves its report behind. Redis never outlives the agent, and the next agent clears the report first.
	if len(reasons) > 0 && node.IsConnRefused(f.ping(ctx)) {
		return []control.Reason{}, nil
	}
	return reasons, err
}

func (f *fence) collect(to scrape) {
	reasons, err := f.read(context.Background())
	if err != nil {
		return
	}
	for _, each := range control.AllReasons.List() {
		holds := slices.ContainsFunc(reasons, func(found control.Reason) bool { return found.Name == each.Name })
		to.gauge("redis_writes_refused", "1 if this primary refuses writes for the reason.", oneIf(holds), label{"reason", each.Name})
	}
}

func (f *fence) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reasons, err := f.read(r.Context())
	if err != nil {
		http.Error(w, "the report cannot be read", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"reasons": reasons}) // It fails only if the client has left.
}
