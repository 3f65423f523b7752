package replication

import (
	"context"
	"crypto/tls"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// PrimaryLogin returns what a Redis expects of its primary: that it takes a password, and speaks TLS unless the settings are nil.
// The certificate is that of the local Redis: each unit may have its own, and only this unit's files are here.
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
