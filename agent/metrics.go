package main

import (
	"net/http"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/oliver006/redis_exporter/exporter"
)

// Metrics configures the exporter.
type Metrics struct {
	Listen    string
	Address   string   // of the local Redis
	Sentinels []string // addresses that Prometheus may use for the local Sentinel
	User      string
	Password  string
	Serves    ServedCertificate // the certificate of Redis
	SkipNames bool              // skip verification: a certificate from files may not name this host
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
		// Passwords are per address, so a scrape of any other target sends none.
		PasswordMap: passwords,
		Namespace:   "redis",
		// The exporter must not read the configuration, which contains passwords.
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
