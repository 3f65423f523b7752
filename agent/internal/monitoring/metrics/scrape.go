package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"pod-agent/internal/util/errlog"
)

var failures errlog.Log

// collector adds the agent's metrics to a scrape.
type collector func(to scrape)

// Describe sends nothing, because the registry would refuse redis_slowlog_length, which redis_exporter has registered too.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(to chan<- prometheus.Metric) { c(to) }

// gatherer returns a registry with only this collector.
func gatherer(collect collector) *prometheus.Registry {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collect)
	return registry
}

// scrape receives the samples for one request.
type scrape chan<- prometheus.Metric

type label struct{ name, value string }

func (s scrape) gauge(name, help string, value float64, labels ...label) {
	s.add(prometheus.GaugeValue, name, help, value, labels)
}

func (s scrape) counter(name, help string, value float64, labels ...label) {
	s.add(prometheus.CounterValue, name, help, value, labels)
}

func (s scrape) add(kind prometheus.ValueType, name, help string, value float64, labels []label) {
	byName := prometheus.Labels{}
	for _, each := range labels {
		byName[each.name] = each.value
	}
	s <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, nil, byName), kind, value)
}
