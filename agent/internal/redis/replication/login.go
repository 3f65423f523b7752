package replication

import (
	"context"
	"crypto/tls"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
)

// PrimaryLogin returns what the agent needs to act as a primary for the given replica: the password that the replica will send,
// and a server TLS configuration (nil for plain text). The certificate is always the local Redis's, because this pod does not
// have other units' certificate files.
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
