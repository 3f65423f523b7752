// Package supervisor runs the Redis and the Sentinel of this pod: it starts each in the right state, watches it, and stops it.
package supervisor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"syscall"
	"time"

	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// RunRedis starts Redis in the correct role and restarts it whenever it exits, until ctx is done.
func RunRedis(ctx context.Context) error {
	// Detach from ctx, because a graceful shutdown still sends requests.
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	syscall.Umask(0o077)
	// Keep this OS thread alive. Redis is started with Pdeathsig so that it never outlives the agent, but the kernel sends that
	// signal as soon as the thread that started Redis exits.
	runtime.LockOSThread()
	files.Discard(config.DamageReport, config.RepairPermit, config.UnreadableReport, config.RedisExitReport)
	files.Discard(config.FenceReport, config.QuorumWaiting, config.MaxMemoryMarker)
	// Notify the charm only of restarts. The first start in a pod happens during a hook, which checks the result itself.
	l := &loop{notifiesCharm: files.Exists(config.RedisConf), replied: make(signal, 1), logged: make(signal, 1)}
	if !l.retry(stopped, func() (err error) { l.cluster, err = config.Load(); return err }) {
		return nil
	}
	go backup.FinalizeKilledRestores(ctx, l.cluster)
	l.standby.Load()
	l.writeErrorAt.Store(&time.Time{})
	var crashed *process
	for backoff := time.Duration(0); ; {
		if !l.retry(stopped, func() error { return l.examineVolume(crashed) }) || l.runUntilExit(ctx, stopped) {
			return nil
		}
		crashed, backoff = l.noteExit(backoff)
		select {
		case <-stopped:
			return nil
		case <-time.After(backoff):
		}
	}
}

// retry repeats a step that precedes the start of Redis until it succeeds, or the agent is stopped. If the agent exited instead,
// the charm would not learn the cause.
func (l *loop) retry(stopped <-chan struct{}, step func() error) (hasSucceeded bool) {
	for err := step(); err != nil; err = step() {
		l.failures.Record(err, "guarded start: Redis cannot be started")
		l.reportStartFailure(err.Error())
		select {
		case <-stopped:
			return false
		case <-time.After(time.Second):
		}
	}
	l.reportStartFailure("")
	return true
}

// runUntilExit runs the control loop for one Redis process, from the choice of its role to its exit. The loop keeps running
// during a graceful shutdown.
func (l *loop) runUntilExit(ctx context.Context, stopped <-chan struct{}) (isStopped bool) {
	for l.redis == nil {
		if pause := l.tick(ctx); l.redis == nil {
			select {
			case <-stopped:
				return true
			case <-time.After(pause):
			}
		}
	}
	// The shutdown must not wait for a tick, because the other services of the pod exit unless they see it begin.
	var shutdown sync.WaitGroup
	cluster, redis := l.cluster, l.redis
	shutdown.Go(func() {
		select {
		case <-stopped:
			l.isStopping.Store(true)
			shutDown(ctx, cluster, redis)
		case <-redis.exited:
		}
	})
	for redis.isRunning() {
		l.sleep(l.tick(ctx))
	}
	shutdown.Wait()
	return l.isStopping.Load()
}

// noteExit resets the loop after Redis has exited. It returns that process if it had not loaded its data, and the time to wait
// before the next start.
func (l *loop) noteExit(lastBackoff time.Duration) (crashed *process, backoff time.Duration) {
	slog.Warn("watch: Redis exited; restarting it", "status", l.redis.exitStatus())
	if !l.memory.HasLoaded {
		crashed = l.redis
	}
	if crashed != nil || time.Since(l.redis.started) <= time.Second {
		backoff = min(2*lastBackoff+100*time.Millisecond, 5*time.Second)
	}
	if crashed != nil && lastBackoff > 0 {
		errlog.Warn(files.WriteAtomic(config.RedisExitReport, crashed.lastLogLine()), "watch: the charm cannot be told why Redis exits")
	}
	l.voter.NoteExit()
	const crashReportTime = 5 * time.Second
	l.remember(l.memory.AfterExit(l.redis.hasFailed() && time.Since(*l.writeErrorAt.Load()) < crashReportTime), false)
	l.isRefused.Store(false)
	l.redis, l.process, l.notifiesCharm = nil, control.Process{HasCrashed: crashed != nil}, true
	return crashed, backoff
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
