package metrics

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

var writesRefused = prometheus.NewDesc("redis_writes_refused", "1 if this primary refuses writes for the reason.", []string{"reason"}, nil)

// fence publishes the reasons for which the local primary refuses writes: as a metric, and as JSON for the status action.
type fence struct {
	report   string                      // path of the control loop's report
	ping     func(context.Context) error // sends PING to the local Redis
	failures errlog.Log
}

func (f *fence) read(ctx context.Context) (reasons []control.Reason, err error) {
	text, err := files.ReadIfExists(f.report)
	if err == nil {
		err = json.Unmarshal([]byte(cmp.Or(text, "[]")), &reasons)
	}
	f.failures.Record(err, "metrics: the reasons to refuse writes cannot be read")
	// A stopped agent leaves its report behind. Redis never outlives the agent, and the next agent removes the report first.
	if len(reasons) > 0 && node.IsConnRefused(f.ping(ctx)) {
		return []control.Reason{}, nil
	}
	return reasons, err
}

func (*fence) Describe(names chan<- *prometheus.Desc) { names <- writesRefused }

func (f *fence) Collect(metrics chan<- prometheus.Metric) {
	reasons, err := f.read(context.Background())
	if err != nil {
		return
	}
	for _, each := range control.AllReasons.List() {
		holds := slices.ContainsFunc(reasons, func(found control.Reason) bool { return found.Name == each.Name })
		metrics <- prometheus.MustNewConstMetric(writesRefused, prometheus.GaugeValue, oneIf(holds), each.Name)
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
