package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// maintainAOF fsyncs the AOF once a second. It also turns appendonly off when the persistence option asks for that.
//
// The pod agent runs the fsyncs because "appendfsync everysec" is unsafe on a busy disk. Redis then acknowledges writes that are
// only in its memory, and a crash loses them. With "appendfsync no", each write reaches the kernel's page cache before it is
// acknowledged. This loop flushes that cache, even while Redis is stalled.
//
// After each flush, the loop makes Redis run an fsync too, because WAITAOF counts only Redis's own fsyncs. It then stores the
// position that it has flushed. A signal on early starts the next pass at once.
func maintainAOF(ctx context.Context, server *process, voter *quorum.Unit, early poll.Signal) {
	var failures errlog.Log
	var schedule fsyncSchedule
	var repair aofRepair
	hasFailed := false // an fsync failed, and Redis is not yet set to fsync by itself
	for pause := time.Second; server.isRunning(); pause = schedule.pause(time.Now()) {
		poll.Wait(early, pause)
		cluster, err := config.Load()
		failures.Record(err, "sync: the settings cannot be read")
		if err != nil {
			continue
		}
		own := node.LocalRedis(cluster)
		if !cluster.Persists() {
			failures.Record(disableAOF(ctx, cluster, own), "sync: the append-only file cannot be turned off")
			continue
		}
		failures.Record(unmarkAOF(ctx, own), "sync: the append-only file stays marked as outdated")
		sample := voter.Position.Sample(ctx, cluster, voter.IsClosed())
		if !hasFailed && cluster.Persistence != config.Durable { // With "durable", Redis fsyncs every write itself.
			err := volume.FlushAOF()
			if err == nil {
				err = repeatFsync(ctx, server, cluster, &schedule, &failures)
			}
			failures.Record(err, "sync: the append-only file cannot be fsynced; leaving that to Redis")
			hasFailed = err != nil
		}
		if !hasFailed && !repair.isNeeded {
			voter.Position.Store(ctx, cluster, sample)
		}
		if hasFailed {
			voter.NoteFailedFsync()
			repair.noteFailure()
			// A failed fsync may have lost data. Redis refuses writes when its own fsync fails, but cannot see a failure of the
			// pod agent's fsync. So let Redis run the fsyncs from now on.
			if cluster.Persistence != config.Durable {
				err = own.Set(ctx, node.FsyncSetting, "everysec")
			}
			failures.Record(err, "sync: Redis cannot be told to fsync")
			hasFailed = err != nil
		} else if repair.advance(ctx, own, &failures) {
			if hasFailed = resetFsyncPolicy(ctx, server, cluster, &failures) != nil; !hasFailed && server.isRunning() {
				voter.NoteRepairedAOF()
				slog.Info("sync: the append-only file is rewritten, and has every write again")
			}
		}
	}
}

// fsyncSchedule spares an idle Redis most fsync requests, each of which needs a new connection.
type fsyncSchedule struct {
	activity              string
	activeAt, requestedAt time.Time
}

const (
	// Requests continue for this long after the last activity, because Redis ignores one that closely follows another fsync.
	fsyncIdleAfter = 3 * time.Second
	// Interval between the requests to an idle Redis.
	idleFsyncInterval = 10 * time.Second
)

// pause returns the time until the next pass. After a request it is a full second, or Redis would ignore the next one.
func (s *fsyncSchedule) pause(now time.Time) time.Duration {
	if now.Sub(s.requestedAt) < 2*time.Second {
		return time.Second
	}
	return poll.Aligned(time.Second)
}

// advance records the state of Redis, and reports whether to request an fsync now.
func (s *fsyncSchedule) advance(state node.FsyncState, now time.Time) (isDue bool) {
	if state.HasBlockedClients || state.Activity != s.activity {
		s.activity, s.activeAt = state.Activity, now
	}
	if isDue = now.Sub(s.activeAt) < fsyncIdleAfter || now.Sub(s.requestedAt) >= idleFsyncInterval; isDue {
		s.requestedAt = now
	}
	return isDue
}

// repeatFsync makes Redis run a background fsync after the agent's fsync, because WAITAOF counts only Redis's own fsyncs.
//
// It returns an error only if an fsync has failed. It also checks the result of Redis's previous fsync, because the kernel does
// not report that failure a second time to the pod agent.
func repeatFsync(ctx context.Context, server *process, cluster *config.Cluster, schedule *fsyncSchedule, failures *errlog.Log) error {
	own := node.LocalRedis(cluster)
	state, err := own.FsyncState(ctx)
	// An unreachable Redis is logged elsewhere. Unless appendfsync is "no", Redis already fsyncs by itself.
	if err != nil || state.Policy != "no" || !state.AOFEnabled || state.PendingFsyncs > 0 {
		return nil
	}
	if state.HasFailedFsync() {
		return errors.New("the background fsync of Redis has failed")
	}
	if !schedule.advance(state, time.Now()) {
		return nil
	}
	err = own.StartFsync(ctx)
	failures.Record(err, "sync: Redis cannot be told to fsync, so WAITAOF is delayed")
	// StartFsync sets appendfsync to "everysec" and back to "no". If the charm has just set "always", that value was
	// overwritten. Restore the value from cluster.json, which the charm updates before it configures Redis.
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
		node.RecordErrorReply(failures, err, "sync: appendfsync cannot be reset")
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

// fsyncPolicy returns the appendfsync value that the charm's persistence option currently requires.
func fsyncPolicy(cluster *config.Cluster) string {
	if cluster.Reload().Persistence == config.Durable {
		return "always"
	}
	return "no"
}

// disableAOF turns appendonly off once Redis has the data in memory, or can sync it from its primary. It first marks the files on
// the volume as outdated, because they will miss all later writes. Then it deletes them, so that a full volume has room again.
func disableAOF(ctx context.Context, c *config.Cluster, own node.Redis) error {
	info, err := own.Info(ctx, node.DefaultSections) // The control loop logs an unreachable Redis.
	wasMarked := files.Exists(config.OutdatedMarker)
	if err != nil || info.Loading || wasMarked && !info.AOFEnabled {
		return nil
	}
	canSync := func() bool {
		return info.IsReplica() && c.IsUnit(info.PrimaryHost) && isServingPrimary(ctx, c, info.PrimaryHost)
	}
	if info.SyncState() != topology.HasData && !canSync() {
		return nil
	}
	if err := volume.MarkOutdated(); err != nil {
		return err
	}
	if err := own.Set(ctx, "appendonly", "no"); err != nil {
		if !wasMarked {
			err = errlog.Join(err, files.RemoveDurably(config.OutdatedMarker))
		}
		return err
	}
	volume.RemoveOutdatedFiles()
	return nil
}

func isServingPrimary(ctx context.Context, c *config.Cluster, host string) bool {
	seen, err := node.RedisAt(c, host).Observe(ctx)
	return err == nil && seen.IsPrimary() && !seen.IsFenced() && seen.SyncState() == topology.HasData
}

// unmarkAOF deletes the file that marks the volume's data as outdated, once the AOF is on again and complete.
func unmarkAOF(ctx context.Context, own node.Redis) error {
	if !files.Exists(config.OutdatedMarker) {
		return nil
	}
	info, err := own.Info(ctx, node.Persistence)
	switch {
	case err != nil:
		return err
	case info.HasCompleteAOF() && info.LastAOFRewrite == topology.WriteOK:
		// If a power failure brought the marker back, the next start would delete the AOF.
		return files.RemoveDurably(config.OutdatedMarker)
	}
	return nil
}
