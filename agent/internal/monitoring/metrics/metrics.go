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
	registry := prometheus.NewRegistry()
	reasons := &fence{report: status.OfRedis, ping: func(ctx context.Context) error { return node.LocalRedis(cluster.Reload()).Ping(ctx) }}
	registry.MustRegister(collector(reasons.collect), collector(func(to scrape) {
		c := cluster.Reload()
		collectContinuousBackup(to)
		collectMemory(to)
		collectQuorum(to)
		collectSlowlog(to, c)
		collectSource(to, c)
		collectVolume(to, c)
	}))
	handler, err := exporter.NewRedisExporter(m.Address, exporter.Options{
		Registry:    registry,
		User:        m.User,
		PasswordMap: passwords,
		Namespace:   "redis",
		// "-" stops the exporter from sending CONFIG GET, whose reply contains passwords.
		ConfigCommandName:            "-",
		CaCertFile:                   m.Certificate.CAFile,
		ClientCertFile:               m.Certificate.ClientCert,
		ClientKeyFile:                m.Certificate.ClientCert,
		SkipTLSVerification:          m.SkipVerify,
		ConnectionTimeouts:           15 * time.Second,
		MetricsPath:                  "/metrics",
		SetClientName:                true,
		ExcludeSlowlogMetrics:        true,
		ExcludeCommandlogMetrics:     true,
		InclMetricsForEmptyDatabases: true,
	})
	if err != nil {
		return fmt.Errorf("set up the exporter: %w", err)
	}
	mux := restrict(handler, ownTargets(cluster))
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
