// Package replication implements parts of the Redis replication protocol, both as a replica and as a primary.
package replication

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

// Fetch requests a full sync and writes the RDB file, in the format of the local server. The error is io.ErrUnexpectedEOF if
// Redis closes the connection at any point after the request.
func Fetch(ctx context.Context, c *config.Cluster, from node.Redis, to io.Writer) error {
	return fetch(ctx, c, from, to, config.DumpPort)
}

// Measure returns the size of an RDB file with the data of the local Redis, without storing it.
func Measure(ctx context.Context, c *config.Cluster) (bytes int64, err error) {
	var size files.Counter
	err = fetch(ctx, c, node.LocalRedis(c), &size, config.MeasurePort)
	return int64(size), err
}

func fetch(ctx context.Context, c *config.Cluster, from node.Redis, to io.Writer, port int) error {
	// With rdb-only, Redis buffers no later writes for this connection.
	s, err := open(ctx, from, c.Limits.SlowReplyTimeout, handshakeOptions{
		user: c.User, password: c.Password, port: port, valkeyVersion: rdb.Server(c.Server).ValkeyVersion(),
		options: []string{"capa", "eof", "rdb-only", "1"},
	})
	if err != nil {
		return err
	}
	defer files.CloseQuietly(s)
	size, err := s.link.query("SYNC")
	if err == nil {
		err = s.link.copyFile(to, size)
	}
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// primaryLink is the replica's end of a replication connection.
type primaryLink struct {
	connection net.Conn
	commands   io.Writer
	replies    *bufio.Reader
}

// handshakeOptions holds the parameters of the replica handshake.
type handshakeOptions struct {
	user, password string
	port           int      // sent as REPLCONF listening-port; distinguishes this connection from real replicas in INFO
	options        []string // REPLCONF arguments
	valkeyVersion  string
}

// handshake sends AUTH and REPLCONF, and returns a link whose reads and writes time out after limit.
func handshake(connection net.Conn, limit time.Duration, g handshakeOptions) (primaryLink, error) {
	timed := timedConnection{connection, limit}
	l := primaryLink{connection, timed, bufio.NewReaderSize(timed, bufferBytes)}
	var commands [][]string
	if g.user != "" {
		commands = append(commands, []string{"AUTH", g.user, g.password})
	} else if g.password != "" {
		commands = append(commands, []string{"AUTH", g.password})
	}
	commands = append(commands,
		[]string{"REPLCONF", "listening-port", strconv.Itoa(g.port)},
		append([]string{"REPLCONF"}, g.options...),
	)
	for _, words := range commands {
		if _, err := l.query(words...); err != nil {
			return l, err
		}
	}
	if g.valkeyVersion != "" {
		// Without REPLCONF version, Valkey 9 sends the RDB format of Valkey 7, which cannot encode all values. An error reply is
		// harmless: a server that does not know this option always sends its own format.
		if _, err := l.query("REPLCONF", "version", g.valkeyVersion); err != nil && !IsErrorReply(err) {
			return l, err
		}
	}
	return l, nil
}

// markerPrefix introduces a diskless transfer, which ends with an EOF marker instead of having a known size.
const markerPrefix = "$EOF:"

// copyFile copies the RDB file of a full sync, without any EOF marker. size is the preceding line: "$LENGTH" or "$EOF:MARKER".
func (l primaryLink) copyFile(to io.Writer, size string) error {
	if marker, isMarker := strings.CutPrefix(size, markerPrefix); isMarker {
		return copyUntil(to, l.replies, []byte(marker))
	}
	length, err := strconv.ParseInt(strings.TrimPrefix(size, "$"), 10, 64)
	if err != nil {
		return fmt.Errorf("read the size of the RDB file: %w", err)
	}
	_, err = io.CopyN(to, l.replies, length)
	return err
}

// query sends a command and returns the first line of the reply. Errors omit the arguments, which may include a password.
func (l primaryLink) query(words ...string) (string, error) {
	if _, err := io.WriteString(l.commands, resp.Encode(words...)); err != nil {
		return "", fmt.Errorf("%s: %w", words[0], err)
	}
	line, err := l.nextLine(io.Discard)
	if err != nil {
		return "", fmt.Errorf("%s: %w", words[0], err)
	}
	return line, nil
}

// nextLine returns the next non-empty line. Empty lines are keepalives, and are forwarded to the replica.
func (l primaryLink) nextLine(replica io.Writer) (string, error) {
	for {
		line, err := l.replies.ReadString('\n')
		if err != nil {
			return "", err
		}
		if text := strings.TrimSpace(line); strings.HasPrefix(text, "-") {
			return "", errorReply(text[1:])
		} else if text != "" {
			return text, nil
		}
		if _, err := io.WriteString(replica, "\n"); err != nil {
			return "", err
		}
	}
}

// errorReply is a RESP error reply.
type errorReply string

func (e errorReply) Error() string { return string(e) }

// timedConnection fails a read or a write that takes longer than limit.
type timedConnection struct {
	connection net.Conn
	limit      time.Duration
}

func (t timedConnection) Read(block []byte) (int, error) {
	if err := t.connection.SetDeadline(time.Now().Add(t.limit)); err != nil {
		return 0, err
	}
	return t.connection.Read(block)
}

func (t timedConnection) Write(block []byte) (int, error) {
	if err := t.connection.SetDeadline(time.Now().Add(t.limit)); err != nil {
		return 0, err
	}
	return t.connection.Write(block)
}

// copyUntil copies data up to, but not including, the trailing EOF marker.
func copyUntil(to io.Writer, from io.Reader, marker []byte) error {
	block, kept := make([]byte, 256<<10), 0
	for {
		read, err := from.Read(block[kept:])
		end := kept + read
		if bytes.HasSuffix(block[:end], marker) {
			_, err := to.Write(block[:end-len(marker)])
			return err
		} else if err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		// The marker may span two reads.
		kept = min(end, len(marker))
		if _, err := to.Write(block[:end-kept]); err != nil {
			return err
		}
		copy(block, block[end-kept:end])
	}
}
