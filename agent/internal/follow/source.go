// Package follow keeps a read-only copy of another Redis, the source, and ends that by a promotion.
// docs/explanation/following.md has the design.
package follow

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/files"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
	"pod-agent/internal/topology"
)

// answerLimit is for each request to the source, which may be far away.
const answerLimit = 3 * time.Second

// errSilent marks the failure to reach a source.
var errSilent = errors.New("it does not answer")

// passingError is a problem that may end without the operator, as in a failover of the source.
type passingError struct{ error }

func (e passingError) Unwrap() error { return e.error }

func passing(format string, values ...any) error { return passingError{fmt.Errorf(format, values...)} }

// remote is one Redis of the source.
type remote struct {
	source  *config.Source
	address string
	info    topology.Info
}

// findSource returns the Redis that the secret or its Sentinels name.
func findSource(ctx context.Context, source *config.Source) (remote, error) {
	if source.Address != "" {
		return askRemote(ctx, source, source.Address)
	}
	address, err := askSentinels(ctx, source)
	if err != nil {
		return remote{}, err
	}
	found, err := askRemote(ctx, source, address)
	if err == nil && !found.info.IsPrimary() {
		err = passing("its Sentinels name %s, which is a replica", address)
	}
	return found, err
}

func askRemote(ctx context.Context, source *config.Source, address string) (remote, error) {
	found := remote{source: source, address: address}
	client := found.connect()
	defer files.Release(client)
	text, err := client.Info(ctx).Result()
	if err != nil {
		return remote{}, explain(err)
	}
	found.info = topology.ParseInfo(text)
	switch info := found.info; {
	case info.Role == "":
		return remote{}, errors.New("it is no Redis; a Sentinel belongs under the key sentinels")
	case info.IsCluster:
		return remote{}, errors.New("it is a node of Redis Cluster, which has only a part of the keys")
	case info.Loading:
		return remote{}, passing("it loads its data")
	case info.ShutsDown && source.IsThisCharm():
		// It would wait for a relay that acknowledges nothing, and a silent source ends the link.
		return remote{}, passing("%w: it shuts down", errSilent)
	case info.FollowsSource:
		return remote{}, errors.New("it follows another Redis itself")
	case info.Progress() != topology.HasData:
		return remote{}, passing("it is a replica that is not in sync")
	}
	return found, nil
}

// explain says what a failed request means for the operator.
func explain(err error) error {
	switch {
	case node.IsReplyOf(err, "NOPERM"):
		return fmt.Errorf("its user needs the rights +psync +replconf +ping +info: %w", err)
	case redis.IsAuthError(err) || node.IsReplyOf(err, "AUTH") || node.IsReplyOf(err, "invalid password"):
		return fmt.Errorf("it refuses the user or the password: %w", err)
	case node.IsReply(err):
		return fmt.Errorf("it refuses: %w", err)
	case errors.As(err, new(handshakeError)):
		return err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return passing("%w, and closes the connection: it may need TLS or a client's certificate", errSilent)
	}
	return passing("%w: %w", errSilent, failure.RootCause(err))
}

// askSentinels returns the primary that the Sentinel with the latest epoch names.
func askSentinels(ctx context.Context, source *config.Source) (string, error) {
	type answer struct {
		primary map[string]string
		err     error
	}
	answers := poll.All(source.Sentinels, func(address string) answer {
		client := connect(source, address, source.SentinelUser, source.SentinelPassword)
		defer files.Release(client)
		reply, err := client.Do(ctx, "SENTINEL", "MASTER", source.PrimaryName).Result()
		return answer{topology.ParsePairs(reply), err}
	})
	address, latest, refusal := "", -1, answers[0].err
	for _, each := range answers {
		if epoch, err := strconv.Atoi(each.primary["config-epoch"]); err == nil && epoch > latest {
			address, latest = net.JoinHostPort(each.primary["ip"], each.primary["port"]), epoch
		} else if node.IsReply(each.err) {
			refusal = each.err
		}
	}
	if address == "" {
		return "", passing("none of its Sentinels names the primary %s: %w", source.PrimaryName, failure.RootCause(refusal))
	}
	return address, nil
}

// chooseSender returns the Redis from which to read the data of a source. A primary counts every replica for its write guard, so
// that of this charm sends them only if it has no guard.
func chooseSender(ctx context.Context, primary remote) (remote, error) {
	if !primary.wouldCountFollower() {
		return primary, nil
	}
	addresses := slices.Clone(primary.source.Replicas)
	for _, each := range primary.info.Replicas {
		if each.Online && each.HasValidPort() {
			addresses = append(addresses, net.JoinHostPort(each.Host, strconv.Itoa(each.Port)))
		}
	}
	for _, address := range addresses {
		// One that does not answer is like one that is not in sync: the next may do.
		replica, err := askRemote(ctx, primary.source, address)
		if err == nil && replica.info.IsReplica() && replica.info.Stream.History == primary.info.Stream.History {
			return replica, nil
		}
	}
	return remote{}, passing("no replica of it is reached and in sync; from another cluster the secret needs the key replicas")
}

func (r remote) wouldCountFollower() bool {
	return r.source.IsThisCharm() && r.info.IsPrimary() && r.info.HasGuard
}

func (r remote) connect() *redis.Client {
	return connect(r.source, r.address, r.source.User, r.source.Password)
}

func connect(source *config.Source, address, user, password string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Addr:     address,
		Dialer:   func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx, source, address) },
		Username: user,
		Password: password,
		Protocol: 2,
		PoolSize: 1,
		// No retries: the caller decides how to handle a missing reply.
		MaxRetries:      -1,
		DialerRetries:   1,
		DialTimeout:     answerLimit,
		ReadTimeout:     answerLimit,
		WriteTimeout:    answerLimit,
		DisableIdentity: true,
	})
}

// handshakeError is a failure of TLS. It does not wrap its cause, because go-redis would pass on only that.
type handshakeError struct{ cause error }

func (e handshakeError) Error() string {
	return fmt.Sprintf("TLS fails; see the keys tls and tls-ca: %v", failure.RootCause(e.cause))
}

func dial(ctx context.Context, source *config.Source, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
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
	files.Release(connection)
	return nil, handshakeError{err}
}

// tlsSettings trusts the authorities of the secret for any host, as Redis does. Those of the system must name the host.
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
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(source.Authorities))
		settings.InsecureSkipVerify = true
		settings.VerifyConnection = func(state tls.ConnectionState) error { return node.VerifyChain(state, roots) }
	}
	return settings, nil
}
