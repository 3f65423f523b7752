package replication

import (
	"context"
	"crypto/tls"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// PrimaryLogin returns the password and TLS configuration (nil for plain text) needed to act as the primary of replica. It uses
// the local Redis's certificate, because other units' certificate files are not in this pod.
func PrimaryLogin(ctx context.Context, c *config.Cluster, replica node.Redis) (password string, _ *tls.Config, err error) {
	settings, err := replica.Settings(ctx, "masterauth", "tls-replication")
	if err != nil || settings["tls-replication"] != "yes" {
		return settings["masterauth"], nil, err
	}
	own, err := node.LocalRedis(c).Settings(ctx, "tls-cert-file", "tls-key-file")
	if err != nil {
		return "", nil, fmt.Errorf("find the certificate of Redis: %w", err)
	}
	tlsConfig, err := node.ServerTLS(c.Reload(), own["tls-cert-file"], own["tls-key-file"])
	return settings["masterauth"], tlsConfig, err
}
