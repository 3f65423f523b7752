// Package supervisor runs the Redis and the Sentinel of this pod: it starts each in the right state, watches it, and stops it.
package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"syscall"
	"time"

	"pod-agent/internal/backups/archiver"
	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// RunRedis starts Redis in the correct role and restarts it whenever it exits, until ctx is done.
func RunRedis(ctx context.Context, cluster *config.Cluster) error {
	// Detach from ctx, because a graceful shutdown still sends requests.
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	syscall.Umask(0o077)
	// Keep this OS thread alive. Redis is started with Pdeathsig so that it never outlives the agent, but the kernel sends that
	// signal as soon as the thread that started Redis exits.
	runtime.LockOSThread()
	files.Discard(config.DamageReport, config.RepairPermit, config.UnreadableReport, config.RedisExitReport)
	go backup.FinalizeKilledRestores(ctx, cluster)
	standby := &standby.Controller{}
	go standby.Run(ctx, cluster)
	voter := &quorum.Unit{}
	go voter.Run(ctx)
	s := &startup{cluster: cluster, voter: voter}
	// Notify the charm only of restarts. The first start in a pod happens during a hook, which checks the result itself.
	notifiesCharm := files.Exists(config.RedisConf)
	pause := time.Duration(0)
	for {
		volume.RemoveStaleFiles()
		if err := volume.ExposeLostManifest(); err != nil {
			return fmt.Errorf("the append-only file has no manifest: %w", err)
		}
		role, isReady := s.waitForRole(ctx, stopped)
		if !isReady {
			return nil
		}
		redis, err := launch(s.cluster, standby.ReadLog, config.RedisConf)
		if err != nil {
			return err
		}
		w := &watcher{
			cluster: s.cluster, redis: redis, role: role, notifiesCharm: notifiesCharm, standby: standby, epoch: s.epoch, voter: voter,
		}
		notifiesCharm = true
		go w.run(ctx)
		go limitClients(ctx, redis, func(c *config.Cluster) node.Server { return node.LocalRedis(c).Server })
		go closeRefusedWriters(ctx, redis, s.cluster)
		go clientlog.Copy(ctx, node.LocalRedis(s.cluster).Server, redis.exited, &clientlog.SlowlogReader{}, &clientlog.ACLLogReader{})
		go maintainAOF(ctx, redis, voter)
		go archiver.PublishTime(ctx, s.cluster, redis.exited)
		select {
		case <-stopped:
			shutDown(ctx, s.cluster, redis)
			return nil
		case <-redis.exited:
		}
		slog.Warn("watch: Redis exited; restarting it", "status", redis.exitStatus())
		voter.NoteExit()
		s = &startup{cluster: s.cluster.Reload(), voter: voter, isSlow: w.isSlow.Load()}
		if w.hasLoaded.Load() && time.Since(redis.started) > time.Second {
			pause = 0
			continue
		}
		if !w.hasLoaded.Load() {
			s.crashed = redis
			if pause > 0 {
				// Redis has failed more than once in a row.
				errlog.Warn(files.WriteAtomic(config.RedisExitReport, redis.lastLogLine()), "watch: the charm cannot be told why Redis exits")
			}
		}
		pause = min(2*pause+100*time.Millisecond, 5*time.Second)
		select {
		case <-stopped:
			return nil
		case <-time.After(pause):
		}
	}
}

// syncedFile holds the run ID of the last local Redis process that passed the readiness check.
const syncedFile = config.LiveDir + "synced"

// CheckReady is the readiness check. Redis must be a primary that has loaded its data, or a replica that has synced. A synced
// replica that loses the link to its primary stays ready, unless the replica restarts.
func CheckReady(ctx context.Context, c *config.Cluster) error {
	info, err := node.LocalRedis(c).Info(ctx, node.DefaultSections)
	if err != nil {
		return fmt.Errorf("Redis does not respond: %w", err)
	}
	synced, err := files.ReadIfExists(syncedFile)
	wasInSync := err == nil && synced != "" && synced == info.RunID
	switch progress := info.SyncState(); {
	case wasInSync && (progress == topology.HasData || progress == topology.Disconnected):
		return nil
	case progress == topology.HasData:
		return files.WriteAtomic(syncedFile, info.RunID)
	case progress == topology.Loading:
		return errors.New("Redis is loading its data")
	case progress == topology.Syncing:
		return errors.New("Redis is doing a full sync")
	}
	return errors.New("Redis is waiting for its data")
}

// requestFailover sends SENTINEL FAILOVER to host and logs the result. Repeated errors are logged once.
func requestFailover(ctx context.Context, c *config.Cluster, host, reason string, failures *errlog.Log) (isAccepted bool) {
	err := node.SentinelAt(c, host).FailOver(ctx)
	failures.Record(err, reason+"; a Sentinel does not fail over", "sentinel", host)
	if err == nil {
		slog.Info(reason+"; a Sentinel was asked to fail over", "sentinel", host, "answer", "OK")
	}
	return err == nil
}
