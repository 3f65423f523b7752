// Package replay applies an archived replication stream to an RDB file, using a temporary Redis that replicates from the agent.
//
// The temporary Redis runs as a replica for two reasons. A replica never expires keys itself, so a key lives until the stream
// deletes it. A replica also applies a transaction or a script's writes only once they have arrived completely.
package replay

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/redis/tempredis"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// File is the RDB file in a Player's directory. It holds the base backup at first, and the result after Save.
const File = "dump.rdb"

// Matches the TLS and authentication lines of redis.conf, which are removed for the temporary Redis. Overriding them would not
// work, because a Redis built without TLS rejects the tls-* settings.
var accessSetting = regexp.MustCompile(`(?m)^(tls-\S+|aclfile|requirepass|masteruser|masterauth) .*\n`)

// Settings of the temporary Redis. Timeouts are off because downloads from the object store may stall. Eviction is off because the
// replayed stream already deletes the keys that the primary evicted.
const ownSettings = `
dbfilename %s
appendonly no
replicaof 127.0.0.1 %d
masterauth %s
repl-timeout 2000000
repl-backlog-size 16kb
timeout 0
maxmemory 0
io-threads 1
loglevel notice
crash-log-enabled no`

// Player is a temporary Redis that applies archived commands on top of a base backup.
type Player struct {
	// ReplicationID and Offset are the base backup's position, as recorded in the RDB file.
	ReplicationID string
	Offset        int64

	helper  *tempredis.Server
	link    net.Conn
	written int64

	inTransaction bool // the commands sent so far end inside a transaction
}

// Failures summarises the replayed commands that returned an error.
type Failures struct {
	Count int    `json:"failed-commands"`
	First string `json:"first-failure"` // name and error of the first failed command
}

// Start starts a temporary Redis that loads the base backup from dir. settings must be this unit's redis.conf, so that commands
// behave as they did originally. The Player aborts if memory runs low or the volume has less than spareBytes free. The caller
// must call Stop.
func Start(ctx context.Context, c *config.Cluster, dir, settings string, spareBytes int64) (*Player, error) {
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return nil, fmt.Errorf("open a port for a helper Redis: %w", err)
	}
	defer files.CloseQuietly(port)
	password := rand.Text()
	own := fmt.Sprintf(ownSettings, File, port.Addr().(*net.TCPAddr).Port, password)
	helper, err := tempredis.Start(tempredis.Options{
		Program: c.Server, Socket: config.LiveDir + "playback", Dir: dir,
		Settings: []string{accessSetting.ReplaceAllString(settings+"\n", ""), own},
	})
	if err != nil {
		return nil, err
	}
	go helper.EnforceLimits(spareBytes)
	p := &Player{helper: helper}
	if err = p.load(ctx); err == nil {
		p.link, err = replication.Resume(port, password, c.Limits.SlowReplyTimeout)
	}
	if err == nil {
		// Remove the base backup to make space for the result.
		err = os.Remove(filepath.Join(dir, File))
	}
	if err != nil {
		return nil, helper.Failure("load the base backup", err)
	}
	return p, nil
}

func (p *Player) load(ctx context.Context) error {
	if err := p.helper.AwaitReady(ctx); err != nil {
		return err
	}
	info, err := p.helper.InfoMap(ctx, "replication").Result()
	if err == nil {
		p.ReplicationID = info["Replication"]["master_replid"]
		p.Offset, err = strconv.ParseInt(info["Replication"]["master_repl_offset"], 10, 64)
	}
	return err
}

// Apply replays the next commands of the stream.
func (p *Player) Apply(commands *io.SectionReader) error {
	stream, err := makeTimeIndependent(commands, func(command resp.Command) {
		p.inTransaction = command.Is("MULTI") || p.inTransaction && !command.Is("EXEC") && !command.Is("DISCARD")
	})
	if err != nil {
		return err
	}
	return p.send(stream)
}

func (p *Player) send(stream io.Reader) error {
	// The struct hides the connection's ReadFrom method from io.Copy. ReadFrom would allocate a buffer for each part of the stream.
	written, err := io.Copy(struct{ io.Writer }{p.link}, stream)
	p.written += written
	if err != nil {
		return p.helper.Failure("apply the writes", err)
	}
	return nil
}

// Save writes the replayed data to dump.rdb and stops the temporary Redis. An incomplete last transaction is discarded. Unless
// allowsFailures is set, Save returns an error if any replayed command failed, because the data may then differ from the original.
func (p *Player) Save(ctx context.Context, allowsFailures bool) (Failures, error) {
	if p.inTransaction {
		// Abort the open transaction. Redis does not advance its replication offset inside MULTI, so awaitApplied would hang.
		if err := p.send(strings.NewReader(resp.Encode("DISCARD"))); err != nil {
			return Failures{}, err
		}
	}
	info, err := p.awaitApplied(ctx)
	if err != nil {
		return Failures{}, p.helper.Failure("apply the writes", err)
	}
	count, err := strconv.Atoi(info["Stats"]["unexpected_error_replies"])
	switch selects := info["Commandstats"]["cmdstat_select"]; {
	case err != nil:
		return Failures{}, fmt.Errorf("a helper Redis does not count failed commands: %w", err)
	case selects != "" && !strings.HasSuffix(selects, ",failed_calls=0"):
		return Failures{}, errors.New("the writes use a database that this application lacks: raise the option databases")
	case count > 0 && !allowsFailures:
		return Failures{}, fmt.Errorf("%w. If the command failed on the primary too, restore with allow-failed-commands=true",
			p.helper.Failure("apply the writes", errors.New("a command has failed")))
	}
	if err := p.helper.Save(ctx).Err(); err != nil {
		return Failures{}, p.helper.Failure("save the result", err)
	}
	if first := p.helper.Stop(); count > 0 {
		return Failures{count, first}, nil
	}
	return Failures{}, nil
}

// awaitApplied waits until all commands are applied and returns the final INFO. It checks the applied offset, not the read
// offset: during a background FLUSHALL or FLUSHDB, Redis 7.4 and later keep reading the stream without executing it.
func (p *Player) awaitApplied(ctx context.Context) (map[string]map[string]string, error) {
	end := strconv.FormatInt(p.Offset+p.written, 10)
	for {
		info, err := p.helper.InfoMap(ctx, "stats", "replication", "commandstats").Result()
		switch fields := info["Replication"]; {
		case err != nil:
			return nil, err
		case fields["master_link_status"] == "up" && fields["slave_repl_offset"] == end:
			return info, nil
		case fields["master_link_status"] != "up" && fields["master_link_down_since_seconds"] != "-1":
			return nil, errors.New("it has closed the connection")
		}
		time.Sleep(poll.Fast)
	}
}

// Stop stops the temporary Redis.
func (p *Player) Stop() {
	files.CloseQuietly(p.link)
	p.helper.Stop()
}
