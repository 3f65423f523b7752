package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/hosts"
	"pod-agent/internal/util/files"
)

// Connect returns a client with one lazily opened connection. The client caches a dial error for up to a second, so use a new
// client for each attempt when waiting for a server to start.
//
// Connect is deliberately not a method of Server. A method that returns *redis.Client would add seconds to the compile time of
// every package that imports this one.
func Connect(s Server, timeout time.Duration, name string) *redis.Client {
	var onConnect func(context.Context, *redis.Conn) error
	if s.port == s.cluster.RedisPort {
		onConnect = exemptFromEviction
	}
	return redis.NewClient(&redis.Options{
		ClientName: name,
		Addr:       net.JoinHostPort(s.Host, strconv.Itoa(s.port)),
		Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return s.Dial(ctx)
		},
		// Reload the password for each connection, because it may have been rotated since this process started.
		CredentialsProvider: func() (string, string) { return s.cluster.User, s.cluster.Reload().Password },
		OnConnect:           onConnect,
		Protocol:            2,
		PoolSize:            1,
		// By default, pipelines would open further connections, each with 256 KiB of buffers.
		PipelinePoolSize: -1,
		ReadBufferSize:   8 << 10,
		WriteBufferSize:  16 << 10,
		// No retries: the caller decides how to handle a missing reply.
		MaxRetries:            -1,
		DialerRetries:         1,
		DialTimeout:           timeout,
		ReadTimeout:           timeout,
		WriteTimeout:          timeout,
		ContextTimeoutEnabled: true,
		DisableIdentity:       true,
	})
}

// exemptFromEviction keeps Redis from closing a connection at maxmemory-clients, which would release the handover lock, for
// example. A refusal is ignored: a Redis that is busy with a script must still get SCRIPT KILL or SHUTDOWN.
func exemptFromEviction(ctx context.Context, connection *redis.Conn) error {
	if err := connection.Do(ctx, "CLIENT", "NO-EVICT", "ON").Err(); !IsErrorReply(err) {
		return err
	}
	return nil
}

// Dial opens a connection, with TLS if the server uses TLS. Dial refuses hosts outside this application, because callers go on to
// send the charm's password.
func (s Server) Dial(ctx context.Context) (net.Conn, error) { return s.dialOver(ctx, s.dialTCP) }

func (s Server) dialOver(ctx context.Context, dialTCP func(context.Context) (net.Conn, error)) (net.Conn, error) {
	s.cluster = s.cluster.Reload()
	service, hasService := s.cluster.ServiceHost()
	isService := hasService && (s.Host == service || s.Host == SecondServiceHost(s.cluster))
	if !s.cluster.IsUnit(s.Host) && s.Host != s.cluster.Local && !isService {
		return nil, fmt.Errorf("%s is not a unit, so no password is sent to it", s.Host)
	}
	mode := s.cluster.TLS
	isPlain := mode == config.TLSOff || mode == config.TLSNever || mode == config.TLSEither && !s.usesTLS(ctx)
	if isPlain {
		return dialTCP(ctx)
	}
	certificates, err := clientCertificates(s.cluster)
	if err != nil {
		return nil, err
	}
	connection, err := dialTCP(ctx)
	if err != nil {
		return nil, err
	}
	// Replace Go's certificate verification with s.verify, because user-supplied certificates may lack host names. For a remote
	// server, s.verify checks only the certificate chain. For a server in this pod, s.verify accepts any certificate, so that the
	// agent can still connect after the certificate expires.
	secure := tls.Client(connection, &tls.Config{InsecureSkipVerify: true, VerifyConnection: s.verify, Certificates: certificates})
	if err := secure.HandshakeContext(ctx); err != nil {
		files.CloseQuietly(connection)
		return nil, err
	}
	return secure, nil
}

// dialTCP connects to the server, retrying after each 2 s timeout until ctx is done. Each attempt resolves the host name again,
// because the IP address of a lost pod may be reassigned to an unrelated pod.
func (s Server) dialTCP(ctx context.Context) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 2 * time.Second}
	for {
		// Read /etc/hosts directly, because Go's resolver caches the file for 5 s. A name that is not in the file gets a trailing
		// dot, so that the DNS lookup skips the search domains.
		address, isKnown := hosts.Address(s.Host)
		if !isKnown {
			address = s.Host + "."
		}
		connection, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(address, strconv.Itoa(s.port)))
		if !os.IsTimeout(err) || ctx.Err() != nil {
			return connection, err
		}
	}
}

func (tcp) Reach(ctx context.Context, s Server) error {
	connection, err := s.dialTCP(ctx)
	if err != nil {
		return s.wrapError(Command{"connect"}, err)
	}
	files.CloseQuietly(connection)
	return nil
}

// verify checks the certificate chain of a server in another pod, but not its host name.
func (s Server) verify(state tls.ConnectionState) error {
	if s.Host == s.cluster.Local {
		return nil
	}
	text, err := os.ReadFile(s.cluster.CAFile)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	options := x509.VerifyOptions{
		Roots:         roots,
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	for _, each := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(each)
	}
	_, err = state.PeerCertificates[0].Verify(options)
	return err
}

// usesTLS probes the port with a plain-text PING, without sending a password.
func (s Server) usesTLS(ctx context.Context) bool {
	probe, err := s.dialTCP(ctx)
	if err != nil {
		return false
	}
	defer files.CloseQuietly(probe)
	// A TLS port sends an alert, closes the connection or stays silent, so treat any failure as TLS.
	if err := probe.SetDeadline(time.Now().Add(s.cluster.Limits.ReplyTimeout)); err != nil {
		return true
	}
	if _, err := probe.Write([]byte("PING\r\n")); err != nil {
		return true
	}
	reply := make([]byte, 1)
	if _, err := probe.Read(reply); err != nil {
		return true
	}
	return reply[0] != '-' && reply[0] != '+'
}
