// Package replication speaks the part of Redis' replication protocol that the agent needs, as a replica and as a primary.
package replication

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/resp"
	"pod-agent/internal/util/files"
)

// Fetch requests a full sync from a Redis and writes the RDB file. valkeyVersion is that of the file's reader; "" for Redis.
func Fetch(ctx context.Context, c *config.Cluster, from node.Redis, to io.Writer, valkeyVersion string) error {
	ctx, cancel := context.WithTimeout(ctx, c.Limits.Patient)
	defer cancel()
	connection, err := from.Dial(ctx)
	if err != nil {
		return err
	}
	defer files.Release(connection)
	primary := newPrimaryLink(connection, c.Limits.Patient)
	if err := primary.greet(greeting{
		user: c.User, password: c.Password, port: config.DumpPort, valkeyVersion: valkeyVersion,
		// With rdb-only, Redis buffers no later writes for this connection.
		options: []string{"capa", "eof", "rdb-only", "1"},
	}); err != nil {
		return err
	}
	size, err := primary.ask("SYNC")
	if err != nil {
		return err
	}
	return primary.copyFile(to, size)
}

// primaryLink is the connection of a replica.
type primaryLink struct {
	commands io.Writer
	replies  *bufio.Reader
}

// newPrimaryLink returns a link on which a read or a write fails after limit.
func newPrimaryLink(connection net.Conn, limit time.Duration) primaryLink {
	timed := timedConnection{connection, limit}
	return primaryLink{timed, bufio.NewReaderSize(timed, bufferBytes)}
}

// greeting is what a replica says of itself before it asks for data.
type greeting struct {
	user, password string
	port           int      // by which the primary's INFO tells this kind of replica
	options        []string // of REPLCONF
	valkeyVersion  string
}

// greet logs in and announces a replica.
func (l primaryLink) greet(g greeting) error {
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
		if _, err := l.ask(words...); err != nil {
			return err
		}
	}
	if g.valkeyVersion != "" {
		// Without it Valkey 9 sends the format of Valkey 7, and fails at a value which that format lacks. Servers that do not
		// know the option have only one format.
		if _, err := l.ask("REPLCONF", "version", g.valkeyVersion); err != nil && !IsRefusal(err) {
			return err
		}
	}
	return nil
}

// markerPrefix begins the line before a file that has a marker at its end, in place of a known size.
const markerPrefix = "$EOF:"

// copyFile copies the RDB file that the line size has announced, without its marker.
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

// ask sends a command and returns the first line of the reply. An error names only the first word, because AUTH has a password.
func (l primaryLink) ask(words ...string) (string, error) {
	if _, err := io.WriteString(l.commands, resp.Encode(words...)); err != nil {
		return "", fmt.Errorf("%s: %w", words[0], err)
	}
	// Redis sends empty lines until the transfer begins.
	for {
		line, err := l.replies.ReadString('\n')
		line = strings.TrimSpace(line)
		if refusal, isRefusal := strings.CutPrefix(line, "-"); isRefusal {
			err = errorReply(refusal)
		}
		if err != nil {
			return "", fmt.Errorf("%s: %w", words[0], err)
		} else if line != "" {
			return line, nil
		}
	}
}

// errorReply is the reply of a Redis that refuses a command.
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

// copyUntil copies everything before the marker that ends the source.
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
