// Package metrics serves the metrics of the local Redis and Sentinel to Prometheus.
package metrics

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/oliver006/redis_exporter/exporter"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/redis/node"
)

// Serve runs the exporter. It exits when the charm changes the exporter's settings, so that Pebble restarts it.
func Serve(cluster *config.Cluster) error {
	m, passwords := cluster.Metrics, map[string]string{}
	for _, address := range append([]string{m.Address}, m.Sentinels...) {
		passwords[strings.Replace(address, "//", "//"+m.User+"@", 1)] = m.Password
	}
	go func() {
		for reflect.DeepEqual(cluster.Reload().Metrics, m) {
			time.Sleep(time.Second)
		}
		slog.Info("metrics: the settings have changed; restarting")
		os.Exit(0)
	}()
	reasons := &fence{report: status.OfRedis, ping: func(ctx context.Context) error { return node.LocalRedis(cluster.Reload()).Ping(ctx) }}
	ofAgent := gatherer(func(to scrape) {
		c := cluster.Reload()
		reasons.collect(to)
		collectContinuousBackup(to)
		collectMemory(to)
		collectQuorum(to)
		collectSource(to, c)
		collectVolume(to, c)
	})
	ofRedis := gatherer(func(to scrape) {
		c := cluster.Reload()
		collectKeys(to, c)
		collectPlainPort(to, c)
		collectSlowlog(to, c)
	})
	handler, err := exporter.NewRedisExporter(m.Address, exporter.Options{
		Registry:    ofRedis,
		User:        m.User,
		PasswordMap: passwords,
		Namespace:   "redis",
		// "-" stops the exporter from sending CONFIG GET, whose reply contains passwords.
		ConfigCommandName:            "-",
		CaCertFile:                   m.Certificate.CAFile,
		ClientCertFile:               m.Certificate.ClientCert,
		ClientKeyFile:                m.Certificate.ClientCert,
		SkipTLSVerification:          m.SkipVerify,
		ConnectionTimeouts:           answerTimeout,
		MetricsPath:                  "/metrics",
		SetClientName:                true,
		ExcludeSlowlogMetrics:        true,
		ExcludeCommandlogMetrics:     true,
		InclMetricsForEmptyDatabases: true,
	})
	if err != nil {
		return fmt.Errorf("set up the exporter: %w", err)
	}
	mux := restrict(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		target := r.URL.Query().Get("target")
		err := hangs(r, cluster.Reload(), target == "" || target == m.Address)
		switch {
		case target == "" && err == nil:
			respond(w, r, withZeroErrors(ofRedis), ofAgent)
		case target == "":
			respond(w, r, down(err), ofAgent)
		case err == nil:
			handler.ServeHTTP(w, r)
		default:
			respond(w, r, down(err))
		}
	}), ownTargets(cluster))
	mux.Handle("GET "+config.FencePath, reasons)
	server := http.Server{Addr: m.Listen, Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	if m.Certificate.Cert == "" {
		return server.ListenAndServe()
	}
	server.TLSConfig, err = handler.CreateServerTLSConfig(m.Certificate.Cert, m.Certificate.Key, "", "TLS1.2")
	if err != nil {
		return fmt.Errorf("load the certificate: %w", err)
	}
	return server.ListenAndServeTLS("", "")
}

func respond(w http.ResponseWriter, r *http.Request, from ...prometheus.Gatherer) {
	promhttp.HandlerFor(prometheus.Gatherers(from), promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
}
