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
// Redis could fsync by itself, with "appendfsync everysec". But while the disk is busy, Redis then acknowledges writes before
// they are in the file, and loses them if it is killed. With "appendfsync no", each write is in the kernel's page cache before it
// is acknowledged, and this loop flushes the cache even while Redis is stalled. The loop then makes Redis fsync too, because
// WAITAOF counts only Redis's own fsyncs.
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
			// A failed fsync may have lost data, so Redis should refuse writes. It does that only when its own fsync fails, so
			// let Redis do the fsyncs from now on.
			err := own.Set(ctx, node.FsyncSetting, "everysec")
			failures.Record(err, "sync: Redis cannot be told to fsync")
			hasFailed = err != nil
		}
	}
}

// repeatFsync makes Redis run a background fsync of its own, which WAITAOF needs. It returns an error only if an fsync has
// failed. That includes Redis's previous fsync, because the kernel does not report the same failure again to the agent.
func repeatFsync(ctx context.Context, server *process, cluster *config.Cluster, failures *errlog.Log) error {
	own := node.LocalRedis(cluster)
	info, policy, err := own.FsyncState(ctx)
	// An unreachable Redis is logged elsewhere. Unless appendfsync is "no", Redis already fsyncs by itself.
	if err != nil || policy != "no" || !info.AOFEnabled || info.PendingFsyncs > 0 {
		return nil
	}
	if info.HasFailedFsync() {
		return errors.New("the background fsync of Redis has failed")
	}
	err = own.StartFsync(ctx)
	failures.Record(err, "sync: Redis cannot be told to fsync, so WAITAOF is delayed")
	// StartFsync changes appendfsync, and may have overwritten an "always" that the charm has just set. The charm updates
	// cluster.json before Redis, so that file has the correct value.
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

// disableAOF turns appendonly off once Redis has loaded or synced its data. It first marks the files on the volume as outdated,
// because they will miss all later writes.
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
