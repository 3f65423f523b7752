package replication

import (
	"io"
	"net"
	"time"

	"pod-agent/internal/util/files"
)

// Resume acts as a primary and grants a partial resync to the first authenticated replica. The caller writes the replication
// stream to the returned connection.
func Resume(port *net.TCPListener, password string, limit time.Duration) (net.Conn, error) {
	if err := port.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, err
	}
	for {
		connection, err := port.Accept()
		if err != nil {
			return nil, err
		}
		if _, err := AcceptReplica(connection, password); err != nil {
			files.CloseQuietly(connection)
			continue
		}
		if _, err := io.WriteString(connection, "+CONTINUE\r\n"); err != nil {
			files.CloseQuietly(connection)
			return nil, err
		}
		// Discard the replica's ACKs. The next write detects a closed connection.
		go func() { _, _ = io.Copy(io.Discard, connection) }()
		return connection, nil
	}
}
