package replication

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"pod-agent/internal/util/files"
)

const (
	// StallTimeout is how long the agent, acting as a primary, waits for Redis to connect. A restore is also abandoned if its
	// transfer makes no progress for this long, and Redis then keeps its old data.
	StallTimeout = 5 * time.Second

	blockBytes = 1 << 20
)

// Source poses as a primary and sends an RDB file in a full sync. Serving the file from a real Redis would double the memory use.
type Source struct {
	Port      *net.TCPListener
	File      *os.File // the RDB file; closed as soon as it is sent
	Size      int64
	Offset    int64
	Password  string      // the replica's masterauth
	TLSConfig *tls.Config // nil for plain text
	Timeout   time.Duration
}

// Serve sends the RDB file to the first replica that authenticates. It calls beforeLastBlock just before the end of the file, and
// aborts the transfer if that call fails.
func (s *Source) Serve(beforeLastBlock func() error) error {
	if err := s.Port.SetDeadline(time.Now().Add(StallTimeout)); err != nil {
		return err
	}
	for {
		connection, err := s.Port.Accept()
		if err != nil {
			return err
		}
		if s.TLSConfig != nil {
			connection = tls.Server(connection, s.TLSConfig)
		}
		// Any pod may connect, so ignore failed handshakes.
		if _, err := AcceptReplica(connection, s.Password); err == nil {
			defer files.CloseQuietly(connection)
			return s.send(connection, beforeLastBlock)
		}
		files.CloseQuietly(connection)
	}
}

func (s *Source) send(connection net.Conn, beforeLastBlock func() error) error {
	err := s.sendFile(connection, beforeLastBlock)
	files.CloseQuietly(s.File)
	if err != nil {
		return err
	}
	// Wait for Redis to disconnect when it becomes a primary again. Closing first could drop data in transit.
	_, _ = io.Copy(io.Discard, timedConnection{connection, s.Timeout})
	return nil
}

func (s *Source) sendFile(connection net.Conn, beforeLastBlock func() error) error {
	replicationID := make([]byte, 20)
	rand.Read(replicationID)
	if _, err := fmt.Fprintf(connection, "+FULLRESYNC %x %d\r\n$%d\r\n", replicationID, s.Offset, s.Size); err != nil {
		return err
	}
	for left := s.Size; left > 0; left -= blockBytes {
		if left <= blockBytes {
			if err := beforeLastBlock(); err != nil {
				return err
			}
		}
		if err := connection.SetDeadline(time.Now().Add(s.Timeout)); err != nil {
			return err
		}
		if _, err := io.CopyN(connection, s.File, min(left, blockBytes)); err != nil {
			return err
		}
	}
	return nil
}
