package replication

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

const (
	blockBytes = 1 << 20
)

// Source acts as a primary and sends an RDB file to a replica as a full sync. The alternative, loading the file into a second
// Redis server, would double the memory use.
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
	if err := s.Port.SetDeadline(time.Now().Add(config.TransferTimeout)); err != nil {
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
		// An unrelated client may connect to this port. If the handshake fails, wait for the next connection.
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
	// Let Redis close the connection, because closing it here could drop data in transit. Redis disconnects when it is promoted
	// back to primary.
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
