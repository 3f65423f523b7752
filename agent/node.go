package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// Node is the Redis or the Sentinel of one host.
type Node struct {
	cluster *Cluster
	host    string
	port    int
}

func (c *Cluster) redis(host string) Node    { return Node{c, host, c.RedisPort} }
func (c *Cluster) sentinel(host string) Node { return Node{c, host, c.SentinelPort} }

// own returns the local Redis.
func (c *Cluster) own() Node { return c.redis(c.Local) }

// connect returns a client with a single connection, which it opens on the first command.
func (n Node) connect(limit time.Duration, name string) *redis.Client {
	return redis.NewClient(&redis.Options{
		ClientName: name,
		Addr:       net.JoinHostPort(n.host, strconv.Itoa(n.port)),
		Dialer: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, limit)
			defer cancel()
			return n.dial(ctx)
		},
		// The password may have changed since the command started.
		CredentialsProvider: func() (string, string) { return n.cluster.User, n.cluster.reload().Password },
		Protocol:            2,
		PoolSize:            1,
		// No retries: the caller decides how to handle a missing reply.
		MaxRetries:            -1,
		DialerRetries:         1,
		DialTimeout:           limit,
		ReadTimeout:           limit,
		WriteTimeout:          limit,
		ContextTimeoutEnabled: true,
		DisableIdentity:       true,
	})
}

func (n Node) dial(ctx context.Context) (net.Conn, error) {
	n.cluster = n.cluster.reload()
	if !n.cluster.isUnit(n.host) && n.host != n.cluster.Local && n.host != n.cluster.serviceHost() {
		return nil, fmt.Errorf("%s is no unit, and gets no password", n.host)
	}
	isPlain := n.cluster.TLS == "plain" || n.cluster.TLS == "never" || n.cluster.TLS == "either" && !n.speaksTLS(ctx)
	connection, err := n.dialTCP(ctx)
	if err != nil || isPlain {
		return connection, err
	}
	// Certificates from files may name no hosts, so verify checks only the chain. The local certificate may have expired.
	secure := tls.Client(connection, &tls.Config{InsecureSkipVerify: true, VerifyConnection: n.verify})
	if err := secure.HandshakeContext(ctx); err != nil {
		connection.Close()
		return nil, err
	}
	return secure, nil
}

// dialTCP looks the address up again for each attempt: during a long one, a stranger may get the address of a lost pod.
func (n Node) dialTCP(ctx context.Context) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 2 * time.Second}
	for {
		// Go would cache /etc/hosts for 5 s. The trailing dot keeps it from trying an unknown name in the search domains.
		address := cmp.Or(n.cluster.peerAddress(n.host), n.host+".")
		connection, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(address, strconv.Itoa(n.port)))
		if !os.IsTimeout(err) || ctx.Err() != nil {
			return connection, err
		}
	}
}

func (n Node) verify(state tls.ConnectionState) error {
	if n.host == n.cluster.Local {
		return nil
	}
	text, err := os.ReadFile(n.cluster.Authorities)
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{
		Roots:         x509.NewCertPool(),
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	options.Roots.AppendCertsFromPEM(text)
	for _, each := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(each)
	}
	_, err = state.PeerCertificates[0].Verify(options)
	return err
}

// speaksTLS probes the port with a plain-text PING, without sending a password.
func (n Node) speaksTLS(ctx context.Context) bool {
	probe, err := n.dialTCP(ctx)
	if err != nil {
		return false
	}
	defer probe.Close()
	probe.SetDeadline(time.Now().Add(n.cluster.Limits.Answer))
	answer := make([]byte, 1)
	probe.Write([]byte("PING\r\n"))
	probe.Read(answer)
	return answer[0] != '-' && answer[0] != '+'
}

// ask pipelines commands over one connection and returns their replies, or the first error.
func (n Node) ask(commands ...string) ([]any, error) {
	return n.askWithin(n.cluster.Limits.Answer, commands...)
}

func (n Node) askWithin(limit time.Duration, commands ...string) ([]any, error) {
	client := n.connect(limit, "")
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	batch := client.Pipeline()
	for _, command := range commands {
		words := []any{}
		for _, word := range strings.Fields(command) {
			words = append(words, word)
		}
		batch.Do(ctx, words...)
	}
	sent, _ := batch.Exec(ctx)
	answers := make([]any, len(sent))
	for i, each := range sent {
		answer, err := each.(*redis.Cmd).Result()
		if err != nil {
			return nil, err
		}
		answers[i] = answer
	}
	return answers, nil
}

// text returns the string reply to a command; "" on any error.
func (n Node) text(command string) string {
	answers, err := n.ask(command)
	if err != nil {
		return ""
	}
	text, _ := answers[0].(string)
	return text
}

func (n Node) runOK(command string) bool { return n.text(command) == "OK" }

// set runs CONFIG SET and returns whether Redis confirmed it.
func (n Node) set(name string, value any) bool {
	return n.runOK(fmt.Sprintf("CONFIG SET %s %v", name, value))
}

// setting returns a numeric setting; -1: no reply.
func (n Node) setting(name string) int {
	answers, err := n.ask("CONFIG GET " + name)
	if err != nil {
		return -1
	}
	return parsePairs(answers[0]).number(name)
}

func (n Node) isPrimary() bool { return n.info("replication").isPrimary() }
func (n Node) isReplica() bool { return n.info("replication").isReplica() }

// progress returns the data state and the run ID of a Redis. The state is "has" for a primary or a replica in sync, "waits" for a
// replica without a link to its primary, "loads" while it loads data, and "copies" during a full sync.
func (n Node) progress() (state, run string) {
	info := n.info("default")
	switch {
	case info == nil:
	case info["loading"] != "0":
		state = "loads"
	case info.isPrimary() || info["master_link_status"] == "up":
		state = "has"
	case info["master_sync_in_progress"] == "0":
		state = "waits"
	default:
		state = "copies"
	}
	return state, info["run_id"]
}

func (n Node) hasData() bool {
	state, _ := n.progress()
	return state == "has"
}

// demote makes a Redis a replica and closes its client connections, as Sentinel does. A client that only publishes or subscribes
// would otherwise stay on the replica without noticing.
func (n Node) demote(primary string) {
	if n.runOK("REPLICAOF " + primary + " " + strconv.Itoa(n.cluster.RedisPort)) {
		n.closeClients()
	}
}

// stepDown demotes a replaced primary and makes it ineligible. Its offset includes writes that no replica received, so until it
// has synced, Sentinel would prefer it to the replicas of the new primary.
func (n Node) stepDown(primary string) {
	n.demote(primary)
	n.setPriority(notEligible)
}

func (n Node) closeClients() { n.ask("CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub") }

// setPriority sets replica-priority and returns whether Redis confirmed it.
func (n Node) setPriority(value int) bool { return n.set("replica-priority", value) }
