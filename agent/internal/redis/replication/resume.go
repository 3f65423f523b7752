package replication

import (
	"io"
	"net"
	"time"

	"pod-agent/internal/util/files"
)

// Resume acts as the primary of a Redis that has loaded its data: it grants the partial sync that the first client with the
// password asks for. What is written to the connection is then the replication stream of that Redis.
func Resume(port *net.TCPListener, password string, limit time.Duration) (net.Conn, error) {
	if err := port.SetDeadline(time.Now().Add(limit)); err != nil {
		return nil, err
	}
	for {
		connection, err := port.Accept()
		if err != nil {
			return nil, err
		}
		if _, err := Welcome(connection, password); err != nil {
			files.Release(connection)
			continue
		}
		if _, err := io.WriteString(connection, "+CONTINUE\r\n"); err != nil {
			files.Release(connection)
			return nil, err
		}
		// The replica reports its offset each second. The next write shows if the connection has ended.
		go func() { _, _ = io.Copy(io.Discard, connection) }()
		return connection, nil
	}
}
