package supervisor

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/standby"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// watcher supervises one Redis process.
//
// During startup, it gives a synced replica a non-zero replica-priority, and requests a failover if a primary loads slowly. It
// lets a restarted primary accept writes once the Sentinels accept it; see isAccepted. It also enables the AOF if necessary.
//
// Afterwards, it cleans up interrupted handovers, fences a primary that is partitioned or cannot write to its volume, kills a
// stalled primary that was replaced, and adjusts min-replicas-to-write to the number of units.
//
// See watch_primary.go, watch_replica.go and watch_standby.go for the checks of each role.
type watcher struct {
	cluster       *config.Cluster
	redis         *process
	role          role
	voter         *quorum.Unit
	notifiesCharm bool // notify the charm when Redis becomes ready
	failures      errlog.Log

	hasLoaded atomic.Bool // Redis finished loading or was stopped on purpose; if false, an exit may mean damaged data
	isSlow    atomic.Bool // Redis was replaced as primary because it loads slowly

	isServing           bool
	wasPrimary          bool      // role at the last successful INFO
	lastPrimary         string    // the host that Redis last replicated from
	lastReplicated      time.Time // when Redis was last seen as a replica
	aofComplete         bool      // the AOF rewrite that follows the last sync has finished
	lastDown            time.Time // when Redis was started or last fenced; isAccepted ignores older PING replies
	hasClosedLinks      bool      // the links of unresponsive replicas have already been closed
	reachedSince        time.Time // when a majority of Sentinels began to get replies from Redis
	lastFailoverRequest time.Time
	externalReplicas    []string // the external replicas that were last reported
	relaxed             bool
	backlogMaxMemory    int // maxmemory that the backlog was last sized for
	noPrimarySince      time.Time
	behindSince         time.Time // when this replica fell out of sync with a healthy primary

	restoring      bool // Redis is restoring a backup, or has restored one and does not accept writes yet
	transfer       transfer
	isUncompressed bool // rdbcompression is temporarily off, to speed up the AOF rewrite after a restore

	standby       *standby.Controller
	epoch         config.StandbyEpoch // latest known standby epoch
	storedEpoch   config.StandbyEpoch
	joinedEpoch   config.StandbyEpoch // value of epoch when joinSource last succeeded
	hadKeys       bool                // Redis had keys when it was last loaded or in sync
	linkDownSince time.Time           // when this standby's replication link to its source went down
}

const (
	// After Redis has been loading for loadSampleTime, the agent estimates the remaining load time. If the estimate exceeds
	// slowLoadTime, the agent requests a failover instead of waiting.
	loadSampleTime = 400 * time.Millisecond
	slowLoadTime   = 2 * time.Second
)

func (w *watcher) run(ctx context.Context) {
	w.lastDown = w.redis.started
	revision := 0
	for w.redis.isRunning() {
		w.cluster = w.cluster.Reload()
		if w.cluster.Limits.Revision > revision {
			revision = w.cluster.Limits.Revision
			slog.Info("watch: new limits apply", "generation", revision)
		}
		pause, isServing := w.step(ctx)
		if isServing && !w.isServing {
			files.Discard(config.RedisExitReport)
			if w.notifiesCharm {
				notify.Charm(notify.Now)
			}
		}
		if isServing {
			w.isServing, w.restoring = true, false
			// Remove the marker file that lets Redis start as an empty primary. A charm hook may have written the file just
			// after Redis started, and a leftover file would wrongly apply to the next start.
			files.Discard(config.EmptyPrimaryPermit)
		}
		time.Sleep(pause)
	}
}

func (w *watcher) local() node.Redis { return node.LocalRedis(w.cluster) }

// succeeded reports whether err is nil, and logs err otherwise. A repeated error is logged only once.
func (w *watcher) succeeded(err error, message string, fields ...any) bool {
	w.failures.Record(err, message, fields...)
	return err == nil
}

// step runs one check. It returns the delay until the next, and whether Redis is ready and correctly configured.
func (w *watcher) step(ctx context.Context) (pause time.Duration, isServing bool) {
	if w.isServing && w.cluster.Limits.CheckInterval == 0 {
		return poll.Long, true
	}
	askedAt := time.Now()
	info, err := w.local().Info(ctx, node.DefaultSections)
	// Do not log a refused connection. Redis is either not listening yet or has exited, which RunRedis logs.
	if !node.IsConnRefused(err) {
		w.failures.Record(err, "watch: Redis does not answer")
	}
	if err != nil {
		if node.IsTimeout(err) || node.HasErrorCode(err, "BUSY") {
			w.killIfReplaced(ctx, askedAt)
		}
		w.transfer = transfer{}
		return poll.Long, false
	}
	w.wasPrimary = info.IsPrimary()
	if info.IsReplica() {
		w.lastPrimary, w.lastReplicated = info.PrimaryHost, time.Now()
	}
	w.resizeBacklog(ctx, info)
	w.failures.Record(w.adjustCompression(ctx, info), "restore: compression cannot be changed")
	if info.IsRestoring(w.cluster) {
		w.endTransfer(ctx, info)
		return poll.Short, false
	}
	w.transfer = transfer{}
	if w.local().IsSuspended(ctx) && !w.local().IsLocked(ctx) {
		w.endAbandonedPause(ctx, info)
		return poll.Short, false
	}
	if !w.succeeded(w.allowReadsAfterSync(ctx, info), "watch: this replica has the data, but still refuses reads") {
		return poll.Short, false
	}
	if !w.succeeded(w.syncEpoch(ctx, info), "term: it cannot be set in Redis") {
		return poll.Long, false
	}
	if info.SyncState() == topology.HasData {
		w.hadKeys = info.HasKeys
	}
	switch {
	case info.Loading:
		w.aofComplete = false
		// Check the current role too: a Redis that started as the primary may since have been demoted, and be loading a full
		// sync.
		if w.role.isFenced && info.IsMaster() && w.loadsSlowly(info) {
			w.yieldToReplica(ctx)
		}
	case info.IsPrimary():
		return w.stepPrimary(ctx, info)
	case info.IsReplica() && !w.cluster.IsUnit(info.PrimaryHost):
		w.hasLoaded.Store(true)
		w.reconcileReplica(ctx, info)
		w.leaveExternalPrimary(ctx, info)
	case info.IsReplica():
		w.hasLoaded.Store(true)
		w.joinedEpoch = 0
		if w.epoch.IsReadOnly() {
			w.repointReplica(ctx, info)
		}
		if w.reconcileReplica(ctx, info) {
			return w.cluster.Limits.CheckInterval, true
		}
	}
	return poll.Long, false
}

// endAbandonedPause ends a CLIENT PAUSE that was left behind when an agent died during a handover. The handover also raised
// min-replicas-to-write to block writes. That setting is left as it is, because the failover may still be running.
func (w *watcher) endAbandonedPause(ctx context.Context, info topology.Info) {
	if info.IsPrimary() {
		w.stepDownIfReplaced(ctx)
	}
	if w.succeeded(w.local().Resume(ctx), "watch: the write pause of an interrupted handover cannot be lifted") {
		slog.Info("watch: no handover is in progress; writes are unpaused")
	}
}

// restart stops Redis; RunRedis then decides its role again.
func (w *watcher) restart(reason string) {
	slog.Warn("guarded start: " + reason + "; restarting")
	w.hasLoaded.Store(true)
	w.redis.stop()
}

// ensureAOF turns on the AOF if persistence requires it, and reports whether the file has all data.
func (w *watcher) ensureAOF(ctx context.Context, info topology.Info) bool {
	if w.cluster.Persists() && !info.AOFEnabled {
		w.aofComplete = false
		w.failures.Record(w.local().Set(ctx, "appendonly", "yes"), "watch: the append-only file cannot be turned on")
		return false
	}
	isComplete := w.aofComplete || info.IsPersisted(w.cluster)
	// During a full sync, the AOF looks complete but holds the old data.
	w.aofComplete = isComplete && !info.Syncing
	return isComplete
}

// loadsSlowly reports whether Redis needs more than slowLoadTime to finish loading, judging by its progress so far.
func (w *watcher) loadsSlowly(info topology.Info) bool {
	took, done := time.Since(w.redis.started), time.Duration(info.LoadedPercent)
	return took >= loadSampleTime && info.HasLoadedPercent && took*(100-done) > slowLoadTime*done
}

// yieldToReplica requests a failover while the local primary is still loading its data. No writes can be lost, because a
// restarted primary refuses writes until a majority of Sentinels has reached it. Sentinel rejects the request if no replica can
// be promoted.
func (w *watcher) yieldToReplica(ctx context.Context) {
	c := w.cluster
	sentinels := node.QuerySentinels(ctx, c, c.Peers)
	if named, isNamed := topology.MajorityPrimary(c.Peers, sentinels); isNamed && named != c.Host {
		w.isSlow.Store(true)
		w.restart("another node is primary, and this one would take long to load")
		return
	}
	isUnsettled := slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		return s.Advertised != c.Host || s.IsFailingOver() || s.ReportsDown()
	})
	executors := topology.HostsWithLatestEpoch(c, sentinels)
	if isUnsettled || len(executors) == 0 || time.Since(w.lastFailoverRequest) < topology.FailoverRetry {
		return
	}
	w.lastFailoverRequest = time.Now()
	requestFailover(ctx, c, executors[0], "guarded start: it takes long to load", &w.failures)
}
