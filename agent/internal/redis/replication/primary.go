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

const blockBytes = 1 << 20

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
	connection, err := awaitReplica(s.Port, s.TLSConfig, s.Password, config.TransferTimeout)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(connection)
	err = s.sendFile(connection, beforeLastBlock)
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

// Resume acts as a primary and grants a partial resync to the first authenticated replica. The caller writes the replication
// stream to the returned connection.
func Resume(port *net.TCPListener, password string, limit time.Duration) (net.Conn, error) {
	connection, err := awaitReplica(port, nil, password, limit)
	if err != nil {
		return nil, err
	}
	if _, err := io.WriteString(connection, "+CONTINUE\r\n"); err != nil {
		files.CloseQuietly(connection)
		return nil, err
	}
	// Discard the replica's ACKs. The next write detects a closed connection.
	go func() { _, _ = io.Copy(io.Discard, connection) }()
	return connection, nil
}

// awaitReplica returns the first connection that completes the handshake. An unrelated client may connect to the port too.
func awaitReplica(port *net.TCPListener, tlsConfig *tls.Config, password string, limit time.Duration) (net.Conn, error) {
	if err := port.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, err
	}
	for {
		connection, err := port.Accept()
		if err != nil {
			return nil, err
		}
		if tlsConfig != nil {
			connection = tls.Server(connection, tlsConfig)
		}
		if _, err := AcceptReplica(connection, password); err == nil {
			return connection, nil
		}
		files.CloseQuietly(connection)
	}
}
