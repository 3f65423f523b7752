// Package playback applies a recorded replication stream to an RDB file, in a helper Redis that is a replica of the agent.
//
// A replica expires no key by itself, so a key lives until the stream deletes it. It applies a transaction, and the effects of a
// script, only when their end has arrived.
package playback

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/files"
	"pod-agent/internal/poll"
	"pod-agent/internal/replication"
)

// File is the RDB file in the directory of a Player: first the base, in the end the result.
const File = "dump.rdb"

// Player has the data of a base and of all that was written to it since.
type Player struct {
	// ReplicationID and Offset say where in a stream the base was taken, according to the file itself.
	ReplicationID string
	Offset        int64

	helper  *helper
	link    net.Conn
	written int64
}

// Start loads File in dir. The caller stops the Player. It ends by itself before it leaves the volume less than spareBytes, or the
// container too little memory.
func Start(ctx context.Context, c *config.Cluster, dir string, spareBytes int64) (*Player, error) {
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("open a port for a helper Redis: %w", err)
	}
	defer files.Release(port)
	password := rand.Text()
	h, err := startHelper(c.Server, dir, port.Addr().(*net.TCPAddr).Port, password)
	if err != nil {
		return nil, err
	}
	go watchRoom(ctx, c, h, spareBytes)
	p := &Player{helper: h}
	if err = p.load(ctx); err == nil {
		p.link, err = replication.Resume(port, password, c.Limits.Patient)
	}
	if err == nil {
		// Its space is needed for the result.
		err = os.Remove(filepath.Join(dir, File))
	}
	if err != nil {
		return nil, h.failure("load the full backup", err)
	}
	return p, nil
}

func (p *Player) load(ctx context.Context) error {
	for !p.helper.hasExited() {
		// It opens its socket a moment after its start.
		if info, err := p.helper.info(ctx); err == nil && info["loading"] == "0" {
			p.ReplicationID = info["master_replid"]
			p.Offset, err = strconv.ParseInt(info["master_repl_offset"], 10, 64)
			return err
		}
		time.Sleep(poll.Fast)
	}
	return errors.New("it has exited")
}

// Write takes the next bytes of the stream. They may end anywhere.
func (p *Player) Write(stream []byte) (int, error) {
	written, err := p.link.Write(stream)
	p.written += int64(written)
	if err != nil {
		return written, p.helper.failure("apply the writes", err)
	}
	return written, nil
}

// Save writes File, with every command and every transaction that has arrived whole. It fails if one of them has failed.
func (p *Player) Save(ctx context.Context) error {
	if err := p.awaitApplied(ctx); err != nil {
		return p.helper.failure("apply the writes", err)
	}
	if err := p.helper.client.Save(ctx).Err(); err != nil {
		return p.helper.failure("save the result", err)
	}
	return nil
}

// awaitApplied relies on the one thread of the helper: it runs what it has read before it answers another client.
func (p *Player) awaitApplied(ctx context.Context) error {
	end := strconv.FormatInt(p.Offset+p.written, 10)
	for {
		info, err := p.helper.info(ctx)
		switch {
		case err != nil:
			return err
		case info["unexpected_error_replies"] != "0":
			// A replica only logs that, and goes on with other data than its primary had.
			return errors.New("a command has failed")
		case info["master_link_status"] == "up" && info["slave_read_repl_offset"] == end:
			return nil
		case info["master_link_status"] != "up" && info["master_link_down_since_seconds"] != "-1":
			return errors.New("it has closed the connection")
		}
		time.Sleep(poll.Fast)
	}
}

// Stop ends the helper, and frees its memory.
func (p *Player) Stop() {
	files.Release(p.link)
	p.helper.stop()
}
