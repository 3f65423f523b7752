package replication

import (
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

// Stream is a replication link that reads commands from a given offset, without a full sync.
type Stream struct {
	ReplID string // replication ID from the +CONTINUE reply
	link   primaryLink
}

// Continue requests a partial resync that starts after offset.
func Continue(ctx context.Context, c *config.Cluster, from node.Redis, replID string, offset int64) (*Stream, error) {
	s, err := openStream(ctx, c, from, "capa", "psync2")
	if err != nil {
		return nil, err
	}
	reply, err := s.link.query("PSYNC", replID, strconv.FormatInt(offset+1, 10))
	var continues bool
	if s.ReplID, continues = strings.CutPrefix(reply, "+CONTINUE "); err == nil && !continues {
		err = errors.New("its backlog no longer has the offset")
	}
	if err != nil {
		files.CloseQuietly(s)
		return nil, err
	}
	return s, nil
}

// StartBacklog makes Redis create its replication backlog. Redis does that only when the first replica syncs, so StartBacklog
// requests a full sync with all data filtered out.
func StartBacklog(ctx context.Context, c *config.Cluster, from node.Redis) error {
	s, err := openStream(ctx, c, from, "capa", "eof", "rdb-only", "1", "rdb-filter-only", "")
	if err != nil {
		return err
	}
	defer files.CloseQuietly(s)
	if _, err := s.link.query("SYNC"); err != nil {
		return err
	}
	// Redis closes the connection after the RDB file.
	_, err = io.Copy(io.Discard, s.link.replies)
	return err
}

func openStream(ctx context.Context, c *config.Cluster, from node.Redis, options ...string) (*Stream, error) {
	return open(ctx, from, 3*c.Limits.ReplyTimeout, handshakeOptions{user: c.User, password: c.Password, port: config.ArchiverPort, options: options})
}

func open(ctx context.Context, from node.Redis, limit time.Duration, options handshakeOptions) (*Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	connection, err := from.Dial(ctx)
	if err != nil {
		return nil, err
	}
	link, err := handshake(connection, limit, options)
	if err != nil {
		files.CloseQuietly(connection)
		return nil, err
	}
	return &Stream{link: link}, nil
}

// ReadWithin reads the available bytes, waiting up to limit. The stream remains usable after a timeout.
func (s *Stream) ReadWithin(block []byte, limit time.Duration) (int, error) {
	if s.link.replies.Buffered() > 0 {
		return s.link.replies.Read(block)
	}
	if err := s.link.connection.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return 0, err
	}
	return s.link.connection.Read(block)
}

// Read implements io.Reader with the stream's default timeout.
func (s *Stream) Read(block []byte) (int, error) { return s.link.replies.Read(block) }

// Acknowledge sends REPLCONF ACK, which keeps the link alive. WAIT then counts this connection as having all writes up to offset.
func (s *Stream) Acknowledge(offset int64) error {
	_, err := io.WriteString(s.link.commands, resp.Encode("REPLCONF", "ACK", strconv.FormatInt(offset, 10)))
	return err
}

// Close may be called while another goroutine reads.
func (s *Stream) Close() error { return s.link.connection.Close() }
