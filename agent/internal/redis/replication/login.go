package replication

import (
	"context"
	"crypto/tls"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// PrimaryLogin returns the password and TLS configuration that the agent needs to accept a connection from the given replica. The
// configuration is nil if replication does not use TLS. The agent presents the local Redis server's certificate, because it
// cannot read the certificate files of other units.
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
