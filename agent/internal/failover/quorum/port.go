package quorum

import (
	"bufio"
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

const (
	maxWords       = 8
	maxWordBytes   = 64 << 10
	maxConnections = 64
)

// Listen opens the quorum port and serves requests in the background until the listener is closed.
func (container) Listen(ctx context.Context, c *config.Cluster, handle Handler) (io.Closer, error) {
	// Like Redis, listen on all addresses unless the host is an IP address.
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(c.Host), Port: config.QuorumPort})
	if err != nil {
		return nil, err
	}
	go func() {
		var failures errlog.Log
		slots := make(chan struct{}, maxConnections)
		for {
			slots <- struct{}{}
			connection, err := port.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			failures.Record(err, "quorum: a connection cannot be accepted")
			go func() {
				defer func() { <-slots }()
				if err == nil {
					defer files.CloseQuietly(connection)
					failures.Record(serve(ctx, c.Reload(), connection, handle), "quorum: a request cannot be answered")
				}
			}()
		}
	}()
	return port, nil
}

// serve handles one connection to the quorum port. Any pod can reach the port, so malformed requests and dropped connections are
// not returned as errors.
func serve(ctx context.Context, c *config.Cluster, connection net.Conn, handle Handler) error {
	extendDeadline := func() error {
		return connection.SetDeadline(time.Now().Add(storeTimeoutFactor * c.Limits.ReplyTimeout))
	}
	if err := extendDeadline(); err != nil {
		return err
	}
	if served := c.Metrics.Certificate; served.Cert != "" {
		settings, err := node.ServerTLS(c, served.Cert, served.Key)
		if err != nil {
			return err
		}
		connection = tls.Server(connection, settings)
	}
	commands, isAuthenticated := bufio.NewReader(connection), false
	for {
		words, readErr := resp.ReadWords(commands, maxWords, maxWordBytes)
		reply := "-NOAUTH only the pod agents use this port"
		switch {
		case readErr != nil:
		case len(words) == 3 && strings.EqualFold(words[0], "AUTH"):
			if isAuthenticated = isCharmPassword(ctx, c, words[2]); isAuthenticated {
				reply = "+OK"
			}
		case len(words) == 2 && isAuthenticated:
			// Keep a connection in use open, unless the password or the certificate has changed since it was accepted.
			current := c.Reload()
			if current.Password == c.Password && current.Metrics.Certificate == c.Metrics.Certificate {
				if err := extendDeadline(); err != nil {
					return err
				}
			}
			if text, err := handle(ctx, current, words[0], words[1]); err != nil {
				reply = "-ERR " + strings.Join(strings.Fields(err.Error()), " ")
			} else {
				reply = "+" + string(text)
			}
		}
		if _, err := io.WriteString(connection, reply+"\r\n"); err != nil || readErr != nil {
			return nil
		}
	}
}

// isCharmPassword reports whether password is valid for the charm's Redis user. It accepts the configured password, and any
// password that the local Redis accepts. The second check is needed because units learn a rotated password at different times.
func isCharmPassword(ctx context.Context, c *config.Cluster, password string) bool {
	return subtle.ConstantTimeCompare([]byte(password), []byte(c.Password)) == 1 || node.LocalRedis(c).AcceptsPassword(ctx, password)
}
