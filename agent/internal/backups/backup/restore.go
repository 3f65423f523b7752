package backup

import (
	"bufio"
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
	"pod-agent/internal/failover/guard"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// The primary loads a backup through a full sync, so it keeps its process and its clients. The restore command sets
// replica-priority 0 on the replicas, makes the primary replicate from the command, and sends the file. The primary's own agent
// does the rest, even if the command dies: it makes Redis a primary again, with the backup or the old data, and lowers
// min-replicas-to-write to allow writes, as it does after a restart.

// A backup's replication offset is this far ahead of the old data, so a node that has the backup counts as newer.
const offsetLead = 1 << 30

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

	// The file is complete, so the restore no longer needs the charm. markFile shows that its outcome is pending.
	if err := files.WriteAtomic(markFile, ""); err != nil {
		return result, err
	}
	advanceStatus(Fetching, Loading, "")
	if result.Keys, err = verify(ctx, c, request); err == nil {
		err = replaceData(ctx, c.Reload(), port)
	}
	return result, finalize(ctx, c, err)
}

// openBackupPort listens on config.BackupPort. The port also acts as a lock that allows one restore per pod.
func openBackupPort(c *config.Cluster) (*net.TCPListener, error) {
	// Like Redis, listen on all addresses unless the host is an IP address: in a dual-stack cluster the primary may use either
	// family.
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(c.Host), Port: config.BackupPort})
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("another restore may be in progress: %w", err)
	} else if err != nil {
		return nil, fmt.Errorf("open the port for the primary: %w", err)
	}
	return port, nil
}

// replaceData makes the primary sync from the backup. finalize determines later whether that succeeded.
func replaceData(ctx context.Context, c *config.Cluster, port *net.TCPListener) error {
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
	if err := primary.Do(ctx,
		node.Pause(c),
		node.ConfigSet(config.GuardSetting, config.StartGuard),
		node.Command{"REPLICAOF", c.Host, config.BackupPort},
	); err != nil {
		return err
	}
	if err := source.Serve(func() error { return recordMark(mark) }); err != nil {
		return fmt.Errorf("the primary did not sync it from port %d: %w", config.BackupPort, err)
	}
	if poll.Until(c.Pause(), poll.Fast, func() bool { return primary.IsUnfenced(ctx) }) {
		errlog.Warn(primary.Do(ctx, node.Unpause()), "restore: writes cannot be unpaused; the pause will expire")
	}
	return nil
}

// makeReplicasIneligible makes sure that no replica can be promoted. Sentinel reports a primary that has become a replica as down, and
// would fail over. Each replica makes itself eligible again after it has synced from a primary.
func makeReplicasIneligible(ctx context.Context, c *config.Cluster, primary string) error {
	others := c.Others(primary)
	// Errors from setting the priority are reported below, and only for replicas that Sentinel might still promote.
	failures := poll.All(others, func(host string) error { return node.RedisAt(c, host).SetPriority(ctx, config.NotEligible) })
	for i, found := range guard.Eligibilities(ctx, c, others, primary) {
		if found != topology.Unpromotable {
			return errlog.Join(fmt.Errorf("%s does not answer as a replica", config.ShortName(others[i])), failures[i])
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
		Offset:    int64(info.Offset) + offsetLead,
		Password:  password,
		TLSConfig: tlsConfig,
		Timeout:   c.Limits.SlowReplyTimeout,
	}
	// Once unlinked, the file frees its space as soon as it is closed or this process is killed.
	defer files.Discard(config.RestoreIncoming)
	source.File, err = os.Open(config.RestoreIncoming)
	return source, err
}
