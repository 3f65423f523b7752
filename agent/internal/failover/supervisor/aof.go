package supervisor

import (
	"context"
	"errors"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// maintainAOF fsyncs the AOF once a second, and turns it off or on when the persistence option changes.
//
// Redis can fsync by itself (appendfsync everysec). But while the disk is busy, Redis then acknowledges writes before they are in
// the file, and loses them if it is killed. With "no", each write is in the kernel's page cache before it is acknowledged, and
// this loop flushes the cache, even while Redis is stalled. It then has Redis repeat the fsync, for WAITAOF.
func maintainAOF(ctx context.Context, server *process, voter *quorum.Unit) {
	var failures errlog.Log
	hasFailed := false // an fsync failed, and Redis is not yet set to fsync by itself
	for server.isRunning() {
		time.Sleep(time.Second)
		cluster, err := config.Load()
		failures.Record(err, "sync: the settings cannot be read")
		if err != nil {
			continue
		}
		own := node.LocalRedis(cluster)
		if !cluster.Persists() {
			failures.Record(disableAOF(ctx, own), "sync: the append-only file cannot be turned off")
			continue
		}
		failures.Record(enableAOF(ctx, own), "sync: the append-only file cannot be turned on")
		if cluster.Persistence == config.Durable {
			continue // Redis fsyncs every write itself.
		}
		if !hasFailed {
			err := volume.FlushAOF()
			if err == nil {
				err = repeatFsync(ctx, server, cluster, &failures)
			}
			failures.Record(err, "sync: the append-only file cannot be fsynced; leaving that to Redis")
			hasFailed = err != nil
		}
		if hasFailed {
			voter.NoteFailedFsync()
			// The data of a failed fsync is lost. Redis then has to refuse writes, but detects only failures of its own fsync.
			err := own.Set(ctx, node.FsyncSetting, "everysec")
			failures.Record(err, "sync: Redis cannot be told to fsync")
			hasFailed = err != nil
		}
	}
}

// repeatFsync has Redis fsync in the background. It returns an error only for a failed fsync, including Redis's previous one:
// the kernel does not report that failure again to the agent.
func repeatFsync(ctx context.Context, server *process, cluster *config.Cluster, failures *errlog.Log) error {
	own := node.LocalRedis(cluster)
	info, policy, err := own.FsyncState(ctx)
	// The watcher logs an unreachable Redis. With any other policy, Redis fsyncs by itself.
	if err != nil || policy != "no" || !info.AOFEnabled || info.PendingFsyncs > 0 {
		return nil
	}
	if info.HasFailedFsync() {
		return errors.New("the background fsync of Redis has failed")
	}
	err = own.StartFsync(ctx)
	failures.Record(err, "sync: Redis cannot be told to fsync, so WAITAOF is delayed")
	// The charm may have just set "always", which StartFsync would overwrite. It updates cluster.json first, so check there.
	if err != nil || fsyncPolicy(cluster) != "no" {
		return resetFsyncPolicy(ctx, server, cluster, failures)
	}
	return nil
}

// resetFsyncPolicy retries until appendfsync matches the persistence option or Redis exits. It keeps fsyncing meanwhile, and
// returns any fsync error.
func resetFsyncPolicy(ctx context.Context, server *process, cluster *config.Cluster, failures *errlog.Log) error {
	for server.isRunning() {
		policy := fsyncPolicy(cluster)
		err := node.LocalRedis(cluster).Set(ctx, node.FsyncSetting, policy)
		logErrorReply(failures, err, "sync: appendfsync cannot be reset")
		if err == nil && policy == fsyncPolicy(cluster) {
			break
		}
		time.Sleep(poll.Short)
		if err := volume.FlushAOF(); err != nil {
			return err
		}
	}
	return nil
}

// fsyncPolicy returns the appendfsync for the current value of the persistence option.
func fsyncPolicy(cluster *config.Cluster) string {
	if cluster.Reload().Persistence == config.Durable {
		return "always"
	}
	return "no"
}

// disableAOF turns appendonly off once Redis has the data. It first marks the files as outdated, because they will fall behind.
func disableAOF(ctx context.Context, own node.Redis) error {
	if files.Exists(config.OutdatedMarker) || !own.HasData(ctx) {
		return nil
	}
	if err := volume.MarkOutdated(); err != nil {
		return err
	}
	if err := own.Set(ctx, "appendonly", "no"); err != nil {
		files.Discard(config.OutdatedMarker)
		return err
	}
	return nil
}

// enableAOF turns appendonly back on, and removes the outdated marker once the file has all data.
func enableAOF(ctx context.Context, own node.Redis) error {
	if !files.Exists(config.OutdatedMarker) {
		return nil
	}
	info, err := own.Info(ctx, node.Persistence)
	switch {
	case err != nil:
		return err
	case !info.AOFEnabled:
		return own.Set(ctx, "appendonly", "yes")
	case info.HasCompleteAOF() && info.LastAOFRewrite == topology.WriteOK:
		files.Discard(config.OutdatedMarker)
	}
	return nil
}
