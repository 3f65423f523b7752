package replication

import (
	"context"
	"crypto/tls"
	"fmt"

	"pod-agent/internal/node"
)

// PrimaryLogin returns what a Redis expects of its primary: that it takes a password, and speaks TLS unless the settings are nil.
func PrimaryLogin(ctx context.Context, replica node.Redis) (password string, _ *tls.Config, err error) {
	settings, err := replica.Settings(ctx, "masterauth", "tls-replication", "tls-cert-file", "tls-key-file")
	if err != nil || settings["tls-replication"] != "yes" {
		return settings["masterauth"], nil, err
	}
	certificate, err := tls.LoadX509KeyPair(settings["tls-cert-file"], settings["tls-key-file"])
	if err != nil {
		return "", nil, fmt.Errorf("load the certificate of Redis: %w", err)
	}
	return settings["masterauth"], &tls.Config{Certificates: []tls.Certificate{certificate}}, nil
}
