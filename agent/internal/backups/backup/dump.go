// Package backup creates and restores RDB backups.
package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Summary describes a backup.
type Summary struct {
	Keys   int    `json:"keys"`
	Format string `json:"format"` // RDB format, such as REDIS0010
	Server string `json:"server"`
	Host   string `json:"host"` // host that the backup was taken from

	Encrypted bool `json:"encrypted"`
	rdb.Position
}

var keysRead = regexp.MustCompile(`(\d+) keys read`)

// Dump writes the dataset as an RDB file and validates the file with redis-check-rdb. Dump must not log, because stdout may carry
// the file and stderr carries the JSON result.
func Dump(ctx context.Context, c *config.Cluster, to io.WriteCloser) (Summary, error) {
	stored, err := encrypted(to)
	if err != nil {
		return Summary{}, err
	}
	source, err := findDumpSource(ctx, c, reconnectWait)
	if err != nil {
		return Summary{}, err
	}
	server := rdb.Server(c.Server)
	checker := exec.Command(server.RDBChecker(), "/dev/stdin")
	var output bytes.Buffer
	checker.Stdout, checker.Stderr = &output, &output
	checkerInput, err := checker.StdinPipe()
	if err != nil {
		return Summary{}, err
	}
	if err := checker.Start(); err != nil {
		return Summary{}, fmt.Errorf("start the checker: %w", err)
	}
	var begin head
	store := &storeWriter{to: stored}
	before, _ := source.Info(ctx, node.DefaultSections) // The fetch reports an unreachable Redis.
	progress := startProgress(before.DatasetMemory)
	defer progress.end()
	fetch := func(to io.Writer) error { return replication.Fetch(ctx, c, source, to) }
	all, hint := io.MultiWriter(&begin, store, checkerInput, progress), ""
	if os.Getenv("BACKUP_RETRY") == "" {
		err = fetch(all)
	} else if room := newDumpRoom(c, before); room.check(room.fileBytes) == nil {
		err = throughFile(ctx, room, fetch, all, progress.startUpload)
	} else {
		err, hint = fetch(all), "; the volume has no room to hold the backup for a slow store"
	}
	files.CloseQuietly(checkerInput)
	checkErr := checker.Wait()
	switch {
	case store.err != nil:
		return Summary{}, fmt.Errorf("the upload of the backup stopped early: %w", store.err)
	case errors.Is(err, errNoFile):
		return Summary{}, err
	case checkErr != nil && (err == nil || errors.Is(err, syscall.EPIPE)):
		return Summary{}, fmt.Errorf("the RDB file is corrupt: %s", rdb.CheckerCause(output.String(), checkErr))
	case err != nil && store.longestWait >= storeStall:
		return Summary{}, fmt.Errorf("the store is too slow: it accepted nothing for %.0f s, and the sync from %s was aborted: %w",
			store.longestWait.Seconds(), config.PodOf(source.Host), err)
	case err != nil && hasLostOnlyFork(ctx, source, before, err):
		return Summary{}, errlog.AbortedError("the fork of Redis on %s was ended, as when memory runs out: raise memory, or write less%s",
			config.PodOf(source.Host), hint)
	case err != nil:
		return Summary{}, errlog.AbortedError("Redis on %s did not send a complete RDB file; see its log: %w", config.PodOf(source.Host), err)
	}
	if err := stored.Close(); err != nil {
		return Summary{}, fmt.Errorf("the upload of the backup stopped early: %w", err)
	}
	found := Summary{Host: source.Host, Encrypted: stored != to, Keys: maxMatch(keysRead, output.Bytes())}
	origin := rdb.ParseOrigin(begin)
	found.Format, found.Server = origin.Format, origin.Server
	found.Position = rdb.ParsePosition(begin)
	return found, nil
}

// hasLostOnlyFork reports whether a Redis has broken off a dump, although it goes on as before.
func hasLostOnlyFork(ctx context.Context, source node.Redis, before topology.Info, cause error) bool {
	now, err := source.Info(ctx, node.DefaultSections)
	return errors.Is(cause, io.ErrUnexpectedEOF) && err == nil &&
		now.RunID == before.RunID && now.PrimaryHost == before.PrimaryHost && now.SyncState() == topology.HasData
}

// An upload that blocks for this long counts as stalled. If Redis then aborts the dump, the error message names the object store
// as the cause. The value is below repl-timeout, after which Redis drops a stalled connection.
const storeStall = 5 * time.Second

// storeWriter records upload errors and stalls, so that a failure can be attributed to the object store or to Redis.
type storeWriter struct {
	to          io.Writer
	longestWait time.Duration
	err         error
}

func (w *storeWriter) Write(block []byte) (written int, err error) {
	started := time.Now()
	written, w.err = w.to.Write(block)
	w.longestWait = max(w.longestWait, time.Since(started))
	return written, w.err
}

// Keys returns the encryption keys from BACKUP_KEYS; the first encrypts new backups. They are passed in the environment because
// other processes can see command-line arguments.
func Keys() ([]age.Identity, error) {
	text := os.Getenv("BACKUP_KEYS")
	if text == "" {
		return nil, nil
	}
	keys, err := age.ParseIdentities(strings.NewReader(text))
	if err != nil {
		return nil, errors.New("the backup-key secret has an invalid key")
	}
	return keys, nil
}

// encrypted wraps a writer in age encryption, or returns it unchanged if there is no key.
func encrypted(to io.WriteCloser) (io.WriteCloser, error) {
	keys, err := Keys()
	if err != nil || keys == nil {
		return to, err
	}
	return age.Encrypt(to, keys[0].(*age.X25519Identity).Recipient())
}

// A replica tries to connect to its primary once a second.
const reconnectWait = 2 * time.Second

// findDumpSource picks the Redis server to dump. A dump costs memory and time, so it prefers an in-sync replica, ideally the local
// one. Otherwise it uses the primary, unless that would delay a replica's full sync; see shouldAwaitReplica.
// wait is how long a disconnected replica may take to connect.
func findDumpSource(ctx context.Context, c *config.Cluster, wait time.Duration) (node.Redis, error) {
	sentinel, sentinelErr := node.LocalSentinel(c).State(ctx)
	primary := sentinel.Recorded
	hosts := append([]string{c.Host}, c.Others(c.Host)...)
	infos := queryInfos(ctx, c, hosts)
	if slices.ContainsFunc(infos, topology.Info.IsBeingDumped) {
		return node.Redis{}, errors.New("another backup is in progress")
	} else if sentinelErr != nil {
		return node.Redis{}, fmt.Errorf("no Redis has the data now, as far as is known: %w", sentinelErr)
	}
	for i, info := range infos {
		if info.IsInSyncWith(primary) {
			return node.RedisAt(c, hosts[i]), nil
		}
	}
	source := node.RedisAt(c, primary)
	own, err := source.Info(ctx, node.Replication)
	if err != nil {
		return node.Redis{}, fmt.Errorf("no Redis has the data now: %w", err)
	} else if !own.IsPrimary() {
		return node.Redis{}, errors.New("no Redis has the data now")
	}
	guard, err := source.Guard(ctx)
	if err != nil {
		return node.Redis{}, fmt.Errorf("read the write guard of the primary: %w", err)
	} else if shouldAwaitReplica(own, guard, hosts, infos) {
		return node.Redis{}, errors.New("no replica is in sync now")
	} else if wait > 0 && slices.ContainsFunc(infos, topology.Info.IsReplica) {
		time.Sleep(wait)
		return findDumpSource(ctx, c, 0)
	}
	return source, nil
}

// shouldAwaitReplica reports whether an out-of-sync replica is catching up, or the primary needs it to accept writes. A replica
// that cannot connect may never catch up, and must not prevent backups of a primary that works. infos[i] describes hosts[i].
//
// The charm's _has_source predicts this result, so that it postpones an automatic backup that would fail here.
func shouldAwaitReplica(primary topology.Info, guard int, hosts []string, infos []topology.Info) bool {
	for i, info := range infos {
		isConnected := slices.ContainsFunc(primary.Replicas, func(r topology.Replica) bool { return r.Host == hosts[i] })
		hasOtherPrimary := info.Link == topology.LinkUp // The local Sentinel may have missed a failover.
		if info.IsReplica() && (isConnected || hasOtherPrimary || info.Loading || primary.GoodReplicas < guard) {
			return true
		}
	}
	return false
}

func queryInfos(ctx context.Context, c *config.Cluster, hosts []string) []topology.Info {
	return poll.All(hosts, func(host string) topology.Info {
		info, _ := node.RedisAt(c, host).Info(ctx, node.DefaultSections) // An unreachable Redis yields a zero Info.
		return info
	})
}

// head keeps the first rdb.PositionBytes written to it.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	*h = append(*h, text[:min(len(text), rdb.PositionBytes-len(*h))]...)
	return len(text), nil
}
