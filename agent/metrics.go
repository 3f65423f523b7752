package main

import (
	"net/http"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/oliver006/redis_exporter/exporter"
)

// Metrics says how the metrics are served.
type Metrics struct {
	Listen    string
	Address   string   // of the Redis of this pod
	Sentinels []string // addresses by which Prometheus may name the Sentinel of this pod
	User      string
	Password  string
	Serves    ServedCertificate // that of Redis
	SkipNames bool              // a certificate from files may have no name of this host
}

// serveMetrics exits when the charm changes its settings; Pebble starts it again.
func serveMetrics(cluster *Cluster, _ []string) error {
	m, passwords := cluster.Metrics, map[string]string{}
	for _, address := range append([]string{m.Address}, m.Sentinels...) {
		passwords[strings.Replace(address, "//", "//"+m.User+"@", 1)] = m.Password
	}
	go func() {
		for reflect.DeepEqual(cluster.reload().Metrics, m) {
			time.Sleep(500 * time.Millisecond)
		}
		os.Exit(0)
	}()
	handler, err := exporter.NewRedisExporter(m.Address, exporter.Options{
		User: m.User,
		// Whoever asks it to scrape another address gets it to log in there without a password.
		PasswordMap: passwords,
		Namespace:   "redis",
		// It may read no configuration, in which passwords stand.
		ConfigCommandName:            "-",
		CaCertFile:                   m.Serves.Authorities,
		SkipTLSVerification:          m.SkipNames,
		ConnectionTimeouts:           15 * time.Second,
		MetricsPath:                  "/metrics",
		SetClientName:                true,
		ExcludeCommandlogMetrics:     true,
		InclMetricsForEmptyDatabases: true,
	})
	if err != nil {
		return err
	}
	server := http.Server{Addr: m.Listen, Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	if m.Serves.Cert == "" {
		return server.ListenAndServe()
	}
	server.TLSConfig, err = handler.CreateServerTLSConfig(m.Serves.Cert, m.Serves.Key, "", "TLS1.2")
	if err != nil {
		return err
	}
	return server.ListenAndServeTLS("", "")
}
