package standby

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// replyTimeout is the timeout of each request to the source, which may have high latency.
const replyTimeout = 3 * time.Second

// connect returns a client that never reconnects. Behind a load balancer, a second connection may reach another server.
func connect(source *config.Source, address, user, password string) *redis.Client {
	var hasDialed atomic.Bool
	dialOnce := func(ctx context.Context, _, _ string) (net.Conn, error) {
		if hasDialed.Swap(true) {
			return nil, errors.New("the connection was lost")
		}
		return dial(ctx, source, address)
	}
	return redis.NewClient(&redis.Options{
		Addr:     address,
		Dialer:   dialOnce,
		Username: user,
		Password: password,
		Protocol: 2,
		PoolSize: 1,
		// No retries: the caller decides how to handle a missing reply.
		MaxRetries:      -1,
		DialerRetries:   1,
		DialTimeout:     replyTimeout,
		ReadTimeout:     replyTimeout,
		WriteTimeout:    replyTimeout,
		DisableIdentity: true,
	})
}

// handshakeError is a TLS handshake failure. It deliberately has no Unwrap method: go-redis unwraps dial errors, which would
// discard this type and its message.
type handshakeError struct{ cause error }

func (e handshakeError) Error() string {
	return fmt.Sprintf("the TLS handshake failed; see the keys tls and tls-ca: %v", errlog.RootCause(e.cause))
}

func dial(ctx context.Context, source *config.Source, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil || !source.TLS {
		return connection, err
	}
	settings, err := tlsSettings(source, address)
	if err == nil {
		secure := tls.Client(connection, settings)
		if err = secure.HandshakeContext(ctx); err == nil {
			return secure, nil
		}
	}
	files.CloseQuietly(connection)
	return nil, handshakeError{err}
}

// tlsSettings returns the TLS configuration for connecting to the source. It trusts the CAs under tls-ca in the source's Juju
// secret. If tls-ca is not set, it uses the container's trust store, which includes the public CAs.
func tlsSettings(source *config.Source, address string) (*tls.Config, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	settings := &tls.Config{ServerName: strings.TrimSuffix(host, ".")}
	if source.Cert != "" {
		certificate, err := tls.X509KeyPair([]byte(source.Cert), []byte(source.Key))
		if err != nil {
			return nil, err
		}
		settings.Certificates = []tls.Certificate{certificate}
	}
	if source.Authorities != "" {
		settings.InsecureSkipVerify = true
		settings.VerifyConnection = func(state tls.ConnectionState) error {
			return verifySource(state.PeerCertificates, parseCertificates(source.Authorities), settings.ServerName)
		}
	}
	return settings, nil
}
