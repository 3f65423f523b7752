package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"pod-agent/internal/backups/replay"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// A restore loads the backup into the primary through a full sync, so Redis does not restart and clients stay connected.
//
//  1. This process sets replica-priority 0 on the replicas, to prevent a failover.
//  2. This process acts as a Redis master: it sends REPLICAOF with its own address to the primary, and serves the backup file.
//  3. The agent in the primary's pod promotes Redis again and lowers min-replicas-to-write to allow writes.
//
// Step 3 happens even if this process dies. Redis then has either the backup or the old data.

// RestoreRequest describes a restore. The charm sends it before the backup data.
type RestoreRequest struct {
	Name     string `json:"name"`    // display name of the backup
	BeganS   int64  `json:"began-s"` // start time, which identifies this restore
	Bytes    int64  `json:"bytes"`   // stored size of the backup
	Digest   string `json:"digest"`  // SHA-256 of the stored backup, if known
	Point    *Point `json:"point"`   // nil unless this is a point-in-time restore
	IsDryRun bool   `json:"is-dry-run"`

	ReservedBytes int64 `json:"reserved-bytes"` // disk space that a dry run must leave free for Redis
}

// RestoreResult describes the data that was restored, or verified in a dry run.
type RestoreResult struct {
	Keys  int   `json:"keys"`
	Bytes int64 `json:"bytes"` // size of the RDB file
	replay.Failures
}

// Restore fetches a backup, replays segments if there are any, verifies the result, and replaces all data with it.
func Restore(ctx context.Context, c *config.Cluster, request RestoreRequest, from *bufio.Reader, caller io.Writer) (result RestoreResult, err error) {
	port, err := openBackupPort(c)
	if err != nil {
		return result, err
	}
	defer files.CloseQuietly(port)
	syscall.Umask(0o077)
	defer files.Discard(config.RestoreIncoming)
	if request.IsDryRun {
		defer watchDryRun(request, caller)()
	} else {
		Status{Name: request.Name, BeganS: request.BeganS, Phase: Fetching}.save()
	}
	if request.Point == nil {
		err = receive(from, config.RestoreIncoming, request)
	} else {
		result.Failures, err = replayToPoint(ctx, c, from, request)
	}
	if err != nil {
		return result, err
	}
	result.Bytes = files.Size(config.RestoreIncoming)
	if request.IsDryRun {
		result.Keys, err = verify(ctx, c, request)
		return result, err
	}

	// The whole backup has arrived, so the restore can finish without the charm. Create markFile, so that the agent determines
	// the outcome even if this process is killed.
	if err := files.WriteAtomic(markFile, ""); err != nil {
		return result, err
	}
	advanceStatus(Fetching, Loading, "")
	var load loadWatcher
	watching, stopWatching := context.WithCancel(ctx)
	defer stopWatching()
	if result.Keys, err = verify(ctx, c, request); err == nil {
		err = replaceData(ctx, c.Reload(), port, func(primary node.Redis) { go load.run(watching, primary) })
	}
	return result, finalize(ctx, c, func() error { return cmp.Or(load.shortage(), err) })
}

// openBackupPort listens on config.BackupPort. The port also acts as a lock that allows one restore per pod.
func openBackupPort(c *config.Cluster) (*net.TCPListener, error) {
	// If c.Host is a name, ParseIP returns nil and the port listens on all addresses, as Redis does. In a dual-stack cluster,
	// the primary may connect over either IPv4 or IPv6.
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(c.Host), Port: config.BackupPort})
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("another restore may be in progress: %w", err)
	} else if err != nil {
		return nil, fmt.Errorf("open the port for the primary: %w", err)
	}
	return port, nil
}

// replaceData makes the primary load the backup through a full sync from this process. A nil error does not prove that the backup
// was loaded; finalize checks that afterwards. onTransfer is called once the primary is about to sync.
func replaceData(ctx context.Context, c *config.Cluster, port *net.TCPListener, onTransfer func(primary node.Redis)) error {
	primary, err := findServingPrimary(ctx, c)
	if err != nil {
		return fmt.Errorf("no primary accepts writes now: %w", err)
	}
	source, err := newSource(ctx, c, primary, port)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(source.File)
	release, err := primary.LockHandover(ctx, config.StoppingChannel)
	if err != nil {
		return err
	}
	defer release()
	// Wait one check interval, so that every pod's agent has noticed the handover lock.
	time.Sleep(c.Limits.CheckInterval)
	if err := makeReplicasIneligible(ctx, c, primary.Host); err != nil {
		return err
	}
	mark, err := markOldData(ctx, c, primary)
	if err != nil {
		return fmt.Errorf("the primary cannot be prepared: %w", err)
	}
	undo, err := flushBeforeLoading(ctx, primary)
	if err != nil {
		return fmt.Errorf("the primary cannot be prepared: %w", err)
	}
	defer undo()
	if err := primary.Do(ctx,
		node.Pause(c),
		node.ConfigSet(config.GuardSetting, config.StartGuard),
		node.Command{"REPLICAOF", c.Host, config.BackupPort},
	); err != nil {
		return err
	}
	onTransfer(primary)
	if err := source.Serve(func() error { return files.WriteDurably(markFile, mark) }); err != nil {
		return fmt.Errorf("the primary did not sync it from port %d: %w", config.BackupPort, err)
	}
	if poll.Until(c.Pause(), poll.Fast, func() bool { return primary.IsUnfenced(ctx) }) {
		errlog.Warn(primary.Do(ctx, node.Unpause()), "restore: writes cannot be unpaused; the pause will expire")
	}
	return nil
}

// flushBeforeLoading makes the primary free its old data before it loads the backup. Large values load faster than small ones are
// freed, and both together may exceed the memory limit.
func flushBeforeLoading(ctx context.Context, primary node.Redis) (undo func(), err error) {
	const name = "replica-lazy-flush"
	before, err := primary.Settings(ctx, name)
	if err != nil {
		return nil, err
	}
	undo = func() {
		errlog.Warn(primary.Set(ctx, name, before[name]), "restore: "+name+" stays off until Redis restarts")
	}
	return undo, primary.Set(ctx, name, "no")
}

// makeReplicasIneligible sets replica-priority 0 on all replicas, to prevent a failover during the restore. The primary runs as a
// replica while it loads the backup, and Sentinel treats that as a failure. Each replica's priority is reset after its next sync.
func makeReplicasIneligible(ctx context.Context, c *config.Cluster, primary string) error {
	others := c.Others(primary)
	// A failure to set the priority matters only if Sentinel could still promote that replica. The loop below checks this.
	failures := poll.All(others, func(host string) error { return node.RedisAt(c, host).SetPriority(ctx, config.NotEligible) })
	peers := node.Survey(ctx, c, others, append(c.Others(primary), primary), nil)
	for i, host := range others {
		if control.EligibilityOf(host, peers, peers.SentinelAt(primary)) != control.Unpromotable {
			return errlog.Join(fmt.Errorf("%s does not answer as a replica", config.ShortName(host)), failures[i])
		}
	}
	return nil
}

// findServingPrimary returns the Redis that a majority of Sentinels advertises, if it accepts writes.
func findServingPrimary(ctx context.Context, c *config.Cluster) (node.Redis, error) {
	host, err := node.FindPrimary(ctx, c)
	if err != nil {
		return node.Redis{}, err
	}
	primary := node.RedisAt(c, host)
	if !primary.IsPrimary(ctx) {
		return node.Redis{}, fmt.Errorf("%s does not answer as the primary", config.ShortName(host))
	} else if !primary.IsUnfenced(ctx) {
		return node.Redis{}, fmt.Errorf("the write guard of %s is raised", config.ShortName(host))
	}
	return primary, nil
}

// newSource prepares to serve the received file, with the primary's replication password and TLS settings.
func newSource(ctx context.Context, c *config.Cluster, primary node.Redis, port *net.TCPListener) (*replication.Source, error) {
	password, tlsConfig, err := replication.PrimaryLogin(ctx, c, primary)
	if err != nil {
		return nil, err
	}
	info, err := primary.Info(ctx, node.Replication)
	if err != nil {
		return nil, err
	}
	source := &replication.Source{
		Port:      port,
		Size:      files.Size(config.RestoreIncoming),
		Offset:    int64(info.Offset) + config.RestoreOffsetLead,
		Password:  password,
		TLSConfig: tlsConfig,
		Timeout:   c.Limits.SlowReplyTimeout,
	}
	// Unlink the file right after opening it, so that its disk space is freed even if this process is killed.
	defer files.Discard(config.RestoreIncoming)
	source.File, err = os.Open(config.RestoreIncoming)
	return source, err
}
