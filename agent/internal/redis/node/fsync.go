package node

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"

	"pod-agent/internal/formats/resp"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// FsyncSetting is the Redis setting for the AOF fsync policy.
const FsyncSetting = "appendfsync"

// readBoundary is 24 KiB of padding to send between two commands. Redis reads 16 to 20 KiB from a socket at a time, so the two
// commands arrive in consecutive reads. The padding is a CONFIG GET, which has no effect and does not appear in MONITOR.
var readBoundary = resp.Encode("CONFIG", "GET", strings.Repeat("x", 24<<10))

// FsyncState is the state of a Redis that determines whether it needs an fsync.
type FsyncState struct {
	topology.Info
	Policy            string // the value of appendfsync
	HasBlockedClients bool   // a client may be waiting in WAITAOF
	// Activity changes when the AOF grows, when a fork starts or ends, and when WAITAOF is called here or blocks on the primary.
	// The replication offset would not do, because PINGs and the messages of the Sentinels advance it.
	Activity string
}

// FsyncState reads the FsyncState.
func (r Redis) FsyncState(ctx context.Context) (FsyncState, error) {
	replies, err := r.Query(ctx,
		Command{"INFO", string(Persistence)},
		Command{"INFO", "clients", string(Replication), "commandstats"},
		Command{"CONFIG", "GET", FsyncSetting},
	)
	if err != nil {
		return FsyncState{}, err
	}
	persistence, _ := replies[0].(string)
	others, _ := replies[1].(string)
	state := FsyncState{
		Info:              topology.ParseInfo(persistence),
		Policy:            topology.ParsePairs(replies[2])[FsyncSetting],
		HasBlockedClients: infoField(others, "blocked_clients") != "0",
		Activity:          persistence + infoField(others, "cmdstat_waitaof"),
	}
	if topology.Role(infoField(others, "role")) == topology.RoleReplica {
		// When a client blocks in WAITAOF, the primary sends REPLCONF GETACK to its replicas.
		state.Activity += infoField(others, "cmdstat_replconf")
	}
	return state, nil
}

// infoField returns one value of an INFO reply, or "" if it is missing.
func infoField(text, name string) string {
	_, rest, _ := strings.Cut(text, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

// StartFsync starts one background fsync on a Redis server that runs with "appendfsync no". Do not call StartFsync while a
// background fsync is pending. After an error, the caller must set appendfsync back to "no".
//
// WAITAOF counts only fsyncs that Redis itself runs, but Redis has no fsync command. StartFsync therefore sets "appendfsync
// everysec" for exactly one iteration of Redis's event loop, which is enough to start an fsync. If "everysec" stayed on longer,
// Redis would acknowledge new writes but not append them to the AOF until the fsync ends.
//
// Redis reads from a connection once per iteration. StartFsync sends both CONFIG SET commands at once, but separates them so that
// one read gets "everysec" and the next read gets "no". Each call needs a new connection, because the padding enlarges the
// connection's query buffer, and one read would then get both commands.
func (r Redis) StartFsync(ctx context.Context) error {
	if err := r.toggleFsync(ctx); err != nil {
		return r.wrapError(ConfigSet(FsyncSetting, "everysec"), err)
	}
	return nil
}

func (r Redis) toggleFsync(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.cluster.Limits.ReplyTimeout)
	defer cancel()
	socket := &batchedConn{}
	connection, err := r.dialOver(ctx, func(ctx context.Context) (_ net.Conn, err error) {
		socket.Conn, err = r.dialTCP(ctx)
		return socket, err
	})
	if err != nil {
		return err
	}
	defer files.CloseQuietly(connection)
	// Wait for the replies without a timeout. A timeout would close the connection, and a stalled Redis server might then never
	// run the final "CONFIG SET appendfsync no".
	replies := bufio.NewReader(connection)
	if err := sendAndConfirm(connection, replies, resp.Encode("AUTH", r.cluster.User, r.cluster.Reload().Password)); err != nil {
		return err
	}
	on, off := resp.Encode("CONFIG", "SET", FsyncSetting, "everysec"), resp.Encode("CONFIG", "SET", FsyncSetting, "no")
	socket.batch = new(bytes.Buffer)
	if isPlain := connection == net.Conn(socket); isPlain {
		return sendAndConfirm(connection, replies, on, readBoundary, off)
	}
	// TLS needs no padding between the commands: each is a separate TLS record, and Redis reads one record at a time.
	return sendAndConfirm(connection, replies, on, off)
}

// sendAndConfirm writes each command separately, then reads a one-line reply for each.
func sendAndConfirm(connection net.Conn, replies *bufio.Reader, commands ...string) error {
	for _, command := range commands {
		if _, err := io.WriteString(connection, command); err != nil {
			return err
		}
	}
	for range commands {
		reply, err := replies.ReadString('\n')
		if err != nil {
			return err
		}
		if strings.HasPrefix(reply, "-") {
			return errors.New(strings.Trim(reply, "-\r\n"))
		}
	}
	return nil
}

// batchedConn is a connection that buffers writes while batch is set. The next Read sends the buffer in one system call.
type batchedConn struct {
	net.Conn
	batch *bytes.Buffer // writes not sent yet; nil when not batching
}

func (c *batchedConn) Write(data []byte) (int, error) {
	if c.batch != nil {
		return c.batch.Write(data)
	}
	return c.Conn.Write(data)
}

func (c *batchedConn) Read(data []byte) (int, error) {
	if batch := c.batch; batch != nil {
		c.batch = nil
		if _, err := batch.WriteTo(c.Conn); err != nil {
			return 0, err
		}
	}
	return c.Conn.Read(data)
}
