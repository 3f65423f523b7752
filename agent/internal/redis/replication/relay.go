package replication

import (
	"bufio"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

const (
	// Read and write timeout of relayed connections. It is longer than repl-timeout, so that Redis closes an idle link first.
	idleTimeout = 2 * time.Minute
	bufferBytes = 64 << 10
	// Size limits for commands from a replica.
	maxWords, maxWordBytes = 16, 1024
	maxInfoBytes           = 1 << 20
)

// Upstream is the agent's replication connection to the source. The source is the external Redis server that this application
// replicates from.
type Upstream struct{ link primaryLink }

// Handshake authenticates and performs the replica handshake. valkeyVersion is the local Valkey's version, or "" for Redis.
func Handshake(connection net.Conn, user, password, valkeyVersion string) (*Upstream, error) {
	link, err := handshake(connection, idleTimeout, handshakeOptions{
		user: user, password: password, port: config.StandbyPort, valkeyVersion: valkeyVersion,
		options: []string{"capa", "eof", "capa", "psync2"},
	})
	if err != nil {
		return nil, err
	}
	return &Upstream{link}, nil
}

// IsErrorReply reports whether err is an error reply, as opposed to a connection failure.
func IsErrorReply(err error) bool { return errors.As(err, new(errorReply)) }

// Info runs INFO on the source. It reuses the replication connection, because a load balancer could route a new connection to a
// different server.
func (u *Upstream) Info() (topology.Info, error) {
	header, err := u.link.query("INFO")
	if err != nil {
		return topology.Info{}, err
	}
	length, err := resp.ParseHeader([]byte(header), '$')
	if err != nil || length > maxInfoBytes {
		return topology.Info{}, resp.ErrProtocol
	}
	text := make([]byte, length+len("\r\n"))
	if _, err := io.ReadFull(u.link.replies, text); err != nil {
		return topology.Info{}, fmt.Errorf("INFO: %w", err)
	}
	return topology.ParseInfo(string(text)), nil
}

// CheckPermission returns an error if the ACL user may not run PSYNC. The test PSYNC has an invalid offset, so that Redis 7 and
// later reject it instead of starting a full sync.
func (u *Upstream) CheckPermission() error {
	if _, err := u.link.query("PSYNC", "?", "none"); err != nil && !strings.Contains(err.Error(), "not an integer") {
		return err
	}
	return nil
}

// FullSyncCheck validates head, the first bytes of a full sync. The err argument is any error from reading those bytes. If err is
// not nil, the check must fail.
type FullSyncCheck func(head []byte, err error) error

// Sample starts a full sync only to validate its header.
func (u *Upstream) Sample(check FullSyncCheck) error {
	if _, err := u.link.query("PSYNC", "?", "-1"); err != nil {
		return err
	}
	_, err := u.beginFullSync(io.Discard, check)
	return err
}

// beginFullSync reads the size line of a full sync and validates the RDB header.
func (u *Upstream) beginFullSync(replica io.Writer, check FullSyncCheck) (size string, err error) {
	var head []byte
	if size, err = u.link.nextLine(replica); err == nil {
		head, err = u.link.replies.Peek(rdb.SyncHeadBytes)
	}
	return size, check(head, err)
}

// Downstream is a connection from the local Redis that has sent PSYNC.
type Downstream struct {
	connection net.Conn
	commands   *bufio.Reader
	psync      []string
}

// AcceptReplica performs the primary's side of the handshake (PING, AUTH, REPLCONF), until the replica sends PSYNC.
func AcceptReplica(connection net.Conn, password string) (*Downstream, error) {
	if err := connection.SetDeadline(time.Now().Add(config.TransferTimeout / 2)); err != nil {
		return nil, err
	}
	d := &Downstream{connection: connection, commands: bufio.NewReader(connection)}
	for isAuthenticated := false; ; {
		words, err := resp.ReadWords(d.commands, maxWords, maxWordBytes)
		switch {
		case err != nil:
			return nil, err
		case len(words) == 0:
			continue
		case strings.EqualFold(words[0], "AUTH"):
			isAuthenticated = subtle.ConstantTimeCompare([]byte(words[len(words)-1]), []byte(password)) == 1
		case strings.EqualFold(words[0], "PSYNC") && !isAuthenticated:
			return nil, errors.New("a client without the password asks for the data")
		case strings.EqualFold(words[0], "PSYNC"):
			d.psync = words
			return d, connection.SetDeadline(time.Time{})
		}
		if _, err := io.WriteString(connection, "+OK\r\n"); err != nil {
			return nil, err
		}
	}
}

// Relay forwards the source's replication stream to the local Redis.
type Relay struct {
	From *Upstream
	To   *Downstream
	// CheckFullSync can reject a full sync before any of it is forwarded.
	CheckFullSync FullSyncCheck
	// HidesOffset reports whether to hide the replication offset from the source, given the stream's replication ID. If so, the
	// relay always sends REPLCONF ACK 0, so that WAIT on the source does not count this replica.
	HidesOffset func(replID string) bool
	// Databases is the number of databases of the local Redis.
	Databases int
	// Tail tracks the offsets relayed since the last write command. The same Tail is reused after a reconnect.
	Tail *Tail

	isFullSync      bool
	hasAcknowledged atomic.Bool
	showsOffset     atomic.Bool
}

// Run relays until either side disconnects, and then closes the upstream connection.
func (r *Relay) Run() error {
	defer files.CloseQuietly(r.From.link.connection)
	replica := timedConnection{r.To.connection, idleTimeout}
	if _, err := io.WriteString(r.From.link.commands, resp.Encode(r.To.psync...)); err != nil {
		return err
	}
	go r.forwardAcks()
	reply, err := r.From.link.nextLine(replica)
	if err != nil {
		return fmt.Errorf("PSYNC: %w", err)
	}
	start := startOf(r.To.psync, reply)
	r.showsOffset.Store(r.HidesOffset == nil || !r.HidesOffset(start.ReplID))
	if _, err := io.WriteString(replica, reply+"\r\n"); err != nil {
		return err
	}
	if r.isFullSync = strings.HasPrefix(reply, "+FULLRESYNC"); r.isFullSync {
		if err := r.forwardFullSync(replica); err != nil {
			return fmt.Errorf("the full sync failed: %w", err)
		}
	}
	r.Tail.begin(start)
	return forwardCommands(replica, r.From.link.replies, r.Databases, r.Tail)
}

// startOf derives the stream's start position from PSYNC and its reply. It returns the zero Position if that is unknown.
func startOf(psync []string, reply string) topology.Position {
	var start topology.Position
	if _, err := fmt.Sscanf(reply, "+FULLRESYNC %s %d", &start.ReplID, &start.Offset); err == nil {
		return start
	}
	if _, err := fmt.Sscanf(strings.Join(psync[1:], " ")+reply, "%s %d+CONTINUE %s", new(string), &start.Offset, &start.ReplID); err != nil {
		return topology.Position{}
	}
	start.Offset-- // PSYNC carries the offset of the next byte wanted, which is one past the last byte received.
	return start
}

// HasWastedFullSync reports whether the source sent a full sync that the local Redis did not load.
func (r *Relay) HasWastedFullSync() bool { return r.isFullSync && !r.hasAcknowledged.Load() }

func (r *Relay) forwardFullSync(replica io.Writer) error {
	size, err := r.From.beginFullSync(replica, r.CheckFullSync)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(replica, size+"\r\n"); err != nil {
		return err
	}
	if err := r.From.link.copyFile(replica, size); err != nil {
		return err
	}
	if marker, isMarker := strings.CutPrefix(size, markerPrefix); isMarker {
		_, err = io.WriteString(replica, marker)
	}
	return err
}

// forwardAcks forwards the local Redis's REPLCONF ACKs to the source. When the local Redis disconnects, forwardAcks closes the
// connection to the source, which makes Run return an error.
func (r *Relay) forwardAcks() {
	defer files.CloseQuietly(r.From.link.connection)
	for {
		words, err := resp.ReadWords(r.To.commands, maxWords, maxWordBytes)
		if err != nil {
			return
		}
		// While Redis loads an RDB file, it sends empty lines as keepalives. Forward those too.
		text := "\n"
		if len(words) > 0 {
			r.hasAcknowledged.Store(true)
			if !r.showsOffset.Load() {
				words = []string{"REPLCONF", "ACK", "0"}
			}
			text = resp.Encode(words...)
		}
		if _, err := io.WriteString(r.From.link.commands, text); err != nil {
			return
		}
	}
}
