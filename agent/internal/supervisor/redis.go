// Package supervisor runs the Redis and the Sentinel of this pod: it starts each in the right state, watches it, and stops it.
package supervisor

import (
	"context"
	"log/slog"
	"sync"
	"syscall"
	"time"

	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/shutdown"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// RunRedis starts Redis in the correct role and restarts it whenever it exits, until ctx is done.
func RunRedis(ctx context.Context) error {
	// Detach from ctx, because a graceful shutdown still sends requests.
	stopped := ctx.Done()
	ctx = context.WithoutCancel(ctx)
	syscall.Umask(0o077)
	files.Discard(config.RepairPermit)
	// Only past events outlive the agent.
	status.OfRedis.Update(func(s *status.Redis) {
		*s = status.Redis{ReplicaOf: s.ReplicaOf, Interventions: s.Interventions, FencedLogins: s.FencedLogins}
	})
	// Notify the charm only of restarts. The first start in a pod happens during a hook, which checks the result itself.
	l := &loop{notifiesCharm: files.Exists(config.LiveRedisConf), replied: make(poll.Signal, 1), logged: make(poll.Signal, 1)}
	l.newHistory = make(poll.Signal, 1)
	l.Applier = Applier{Pod: l, Voter: &l.voter, Memory: &l.memory}
	if !l.retry(stopped, func() (err error) { l.cluster, err = config.Load(); return err }) {
		return nil
	}
	go serveReadiness(l.cluster)
	go backup.FinalizeKilledRestores(ctx, l.cluster)
	l.standby.Load()
	l.writeErrorAt.Store(&time.Time{})
	var crashed *process
	for backoff := time.Duration(0); ; {
		isReady := l.retry(stopped, l.memoryWatcher.CheckRoom) && l.retry(stopped, func() error { return l.examineVolume(crashed) })
		if !isReady || l.runUntilExit(ctx, stopped) {
			return nil
		}
		crashed, backoff = l.noteExit(backoff)
		if !poll.Wait(stopped, backoff) {
			return nil
		}
	}
}

// retry repeats a step that precedes the start of Redis until it succeeds, or the agent is stopped. If the agent exited instead,
// the charm would not learn the cause.
func (l *loop) retry(stopped <-chan struct{}, step func() error) (hasSucceeded bool) {
	for err := step(); err != nil; err = step() {
		l.failures.Record(err, "guarded start: Redis cannot be started")
		l.reportStartFailure(err.Error())
		if !poll.Wait(stopped, time.Second) {
			return false
		}
	}
	l.reportStartFailure("")
	return true
}

// runUntilExit runs the control loop for one Redis process, from the choice of its role to its exit. The loop keeps running
// during a graceful shutdown.
func (l *loop) runUntilExit(ctx context.Context, stopped <-chan struct{}) (isStopped bool) {
	for l.redis == nil {
		if pause := l.tick(ctx); l.redis == nil && !poll.Wait(stopped, pause) {
			return true
		}
	}
	// The shutdown must not wait for a tick, because the other services of the pod exit unless they see it begin.
	var stopping sync.WaitGroup
	cluster, redis := l.cluster, l.redis
	stopping.Go(func() {
		select {
		case <-stopped:
			l.isStopping.Store(true)
			shutdown.Run(ctx, cluster, shutdown.Process{IsRunning: redis.isRunning, Stop: func() {
				l.voter.Position.PrepareExit(ctx, cluster.Reload(), l.voter.IsClosed())
				redis.stop()
			}})
		case <-redis.exited:
		}
	})
	for redis.isRunning() {
		l.sleep(l.tick(ctx))
	}
	stopping.Wait()
	l.voter.NoteExit(redis.command.ProcessState.Success())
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
		reportEnded(crashed.lastLogLine())
	}
	const crashReportTime = 5 * time.Second
	l.remember(l.memory.AfterExit(l.redis.hasFailed() && time.Since(*l.writeErrorAt.Load()) < crashReportTime), false)
	l.IsRefused.Store(false)
	l.redis, l.process, l.notifiesCharm = nil, control.Process{HasCrashed: crashed != nil}, true
	return crashed, backoff
}
