package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

const errorsTotal = "redis_errors_total"

// watchedErrors are the error codes that the alerts and dashboards query.
var watchedErrors = []string{"NOAUTH", "NOPERM", "NOREPLICAS", "OOM", "WRONGPASS"}

// withZeroErrors adds the watched errors that have not occurred yet. Redis lists a code only from its first error on, and
// Prometheus sees no increase in the first sample of a series.
func withZeroErrors(library prometheus.Gatherer) prometheus.Gatherer {
	return prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := library.Gather()
		// Without a reply from Redis the counts are unknown, and a zero would look like a reset.
		if up := family(families, "redis_up").GetMetric(); len(up) == 0 || up[0].GetGauge().GetValue() != 1 {
			return families, err
		}
		counts := family(families, errorsTotal)
		if counts == nil {
			counts = &dto.MetricFamily{Name: new(errorsTotal), Help: new("Total number of errors per error type"), Type: dto.MetricType_COUNTER.Enum()}
			families = append(families, counts)
		}
		for _, code := range watchedErrors {
			if !slices.ContainsFunc(counts.Metric, func(m *dto.Metric) bool { return m.GetLabel()[0].GetValue() == code }) {
				labels := []*dto.LabelPair{{Name: new("err"), Value: &code}}
				counts.Metric = append(counts.Metric, &dto.Metric{Label: labels, Counter: &dto.Counter{Value: new(0.0)}})
			}
		}
		return families, err
	})
}

// family returns the family with this name, or nil.
func family(families []*dto.MetricFamily, name string) *dto.MetricFamily {
	for _, each := range families {
		if each.GetName() == name {
			return each
		}
	}
	return nil
}
