package node

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"pod-agent/internal/config"
)

// clientCertificates returns the agent's client certificate for Redis, Sentinel and other agents, or nil if none is required.
func clientCertificates(c *config.Cluster) ([]tls.Certificate, error) {
	if c.ClientCert == "" {
		return nil, nil
	}
	certificate, err := tls.LoadX509KeyPair(c.ClientCert, c.ClientCert)
	if err != nil {
		return nil, fmt.Errorf("load the client certificate: %w", err)
	}
	return []tls.Certificate{certificate}, nil
}

// ServerTLS returns the TLS configuration for a port that the agent listens on. With mutual TLS, only the units' own client
// certificate is accepted, because no other client needs to connect to the agent. While it is replaced, its file has two.
func ServerTLS(c *config.Cluster, certFile, keyFile string) (*tls.Config, error) {
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("load the certificate of Redis: %w", err)
	}
	settings := &tls.Config{Certificates: []tls.Certificate{certificate}}
	if !c.Metrics.Certificate.RequiresClientCert {
		return settings, nil
	}
	accepted, err := clientCertificates(c)
	settings.ClientAuth, settings.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	for _, each := range accepted {
		for _, encoded := range each.Certificate {
			parsed, err := x509.ParseCertificate(encoded)
			if err != nil {
				return nil, fmt.Errorf("load the client certificate: %w", err)
			}
			settings.ClientCAs.AddCert(parsed)
		}
	}
	return settings, err
}
