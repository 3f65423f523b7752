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

// watch supervises one Redis process. Until Redis serves, watch makes a replica eligible once it is in sync, requests a failover
// from a primary that loads slowly, lifts the write guard of a restarted primary once no Sentinel reports it down, and turns on
// the append-only file if Redis started without it. After that, watch reverts the settings of an interrupted handover, guards a
// primary that is cut off or cannot write to its volume, kills one that is stalled and replaced, and adjusts the write guard to
// the number of units. The checks for each role are in watch_primary.go and watch_replica.go, and those for a
// standby in watch_term.go.
type watch struct {
	cluster    *config.Cluster
	redis      *process
	role       role
	voter      *quorum.Unit
	wakesCharm bool // wake the charm when Redis begins to serve
	failures   errlog.Log

	hasLoaded atomic.Bool // Redis did not exit because of its data
	isSlow    atomic.Bool // Redis was replaced as primary because it loads slowly

	serves              bool
	wasPrimary          bool      // at its last reply
	aofComplete         bool      // the append-only file has been complete since the last sync
	lastDown            time.Time // when the Sentinels last had no valid reply: at the start, in a cut, or with a failing volume
	hasClosedLinks      bool      // the replicas are silent, and their links were closed once
	reachedSince        time.Time // since when most Sentinels get replies from Redis
	lastFailoverRequest time.Time
	outsiders           []string // the external replicas that were last reported
	relaxed             bool
	backlogFits         int // the maxmemory for which the backlog has its size
	noPrimarySince      time.Time
	behindSince         time.Time // since when Redis is out of sync with a serving primary

	restoring      bool // Redis has synced from a backup and accepted no write since
	transfer       transfer
	isUncompressed bool // compression is off until the rewrite after a restore has started

	follower      *standby.Follower
	term          config.Term // the latest that is known
	storedTerm    config.Term
	joinedTerm    config.Term // in which this primary last began to replicate from the source
	hadKeys       bool        // when Redis last had the data
	linkDownSince time.Time   // since when the primary waits for its source
}

const (
	// After loadSampleTime, watch estimates the remaining load time. Above slowLoadTime, promoting a replica is faster.
	loadSampleTime = 400 * time.Millisecond
	slowLoadTime   = 2 * time.Second
)

func (w *watch) run(ctx context.Context) {
	w.lastDown = w.redis.started
	generation := 0
	for w.redis.isRunning() {
		w.cluster = w.cluster.Reload()
		if w.cluster.Limits.Generation > generation {
			generation = w.cluster.Limits.Generation
			slog.Info("watch: new limits apply", "generation", generation)
		}
		pause, serves := w.step(ctx)
		if serves && !w.serves {
			files.Discard(config.EndedReport)
			if w.wakesCharm {
				notify.Charm(notify.Now)
			}
		}
		if serves {
			w.serves, w.restoring = true, false
			// A hook may have written the permit just after the start. It must not apply to the next start.
			files.Discard(config.EmptyPrimaryPermit)
		}
		time.Sleep(pause)
	}
}

func (w *watch) own() node.Redis { return node.LocalRedis(w.cluster) }

// succeeded takes the result of a request that a later step repeats if need be, and logs a lasting failure once.
func (w *watch) succeeded(err error, message string, fields ...any) bool {
	w.failures.Note(err, message, fields...)
	return err == nil
}

// step runs one check. It returns the delay until the next, and whether Redis serves with the right settings.
func (w *watch) step(ctx context.Context) (pause time.Duration, serves bool) {
	if w.serves && w.cluster.Limits.Tend == 0 {
		return poll.Long, true
	}
	askedAt := time.Now()
	info, err := w.own().Info(ctx, node.DefaultSections)
	// Redis refuses connections just after its start, and RunRedis logs its exit.
	if !node.IsRefused(err) {
		w.failures.Note(err, "watch: Redis does not answer")
	}
	if err != nil {
		if node.IsTimeout(err) || node.IsReplyOf(err, "BUSY") {
			w.killIfReplaced(ctx, askedAt)
		}
		w.transfer = transfer{}
		return poll.Long, false
	}
	w.wasPrimary = info.IsPrimary()
	w.fitBacklog(ctx, info)
	w.failures.Note(w.fitCompression(ctx, info), "restore: compression cannot be changed")
	if info.FollowsBackup(w.cluster) {
		w.endTransfer(ctx, info)
		return poll.Short, false
	}
	w.transfer = transfer{}
	if w.own().IsSuspended(ctx) && !w.own().IsLocked(ctx) {
		w.endAbandonedPause(ctx, info)
		return poll.Short, false
	}
	if !w.succeeded(w.allowReadsAfterSync(ctx, info), "watch: this replica has the data, but still refuses reads") {
		return poll.Short, false
	}
	if !w.succeeded(w.syncTerm(ctx, info), "term: it cannot be set in Redis") {
		return poll.Long, false
	}
	if info.Progress() == topology.HasData {
		w.hadKeys = info.HasKeys
	}
	switch {
	case info.Loading:
		w.aofComplete = false
		// A primary that was already replaced is loading the data of its full sync.
		if w.role.guarded && info.IsMaster() && w.loadsSlowly(info) {
			w.yieldToReplica(ctx)
		}
	case info.IsPrimary():
		return w.stepPrimary(ctx, info)
	case info.IsReplica() && !w.cluster.IsUnit(info.PrimaryHost):
		w.hasLoaded.Store(true)
		w.tendReplica(ctx, info)
		w.leaveOutsider(ctx, info)
	case info.IsReplica():
		w.hasLoaded.Store(true)
		w.joinedTerm = 0
		if w.term.HoldsWrites() {
			w.turnToPrimary(ctx, info)
		}
		if w.tendReplica(ctx, info) {
			return w.cluster.Limits.Tend, true
		}
	}
	return poll.Long, false
}

// endAbandonedPause ends the pause of a handover whose agent is gone. A failover may still be running, so a primary then refuses
// writes as after a start, by the guard that the handover has raised.
func (w *watch) endAbandonedPause(ctx context.Context, info topology.Info) {
	if info.IsPrimary() {
		w.followSuccessor(ctx)
	}
	if w.succeeded(w.own().Resume(ctx), "watch: the write pause of an interrupted handover cannot be lifted") {
		slog.Info("watch: no handover is in progress; writes are unpaused")
	}
}

// restart stops Redis; RunRedis then decides its role again.
func (w *watch) restart(why string) {
	slog.Warn("guarded start: " + why + "; restarting")
	w.hasLoaded.Store(true)
	w.redis.stop()
}

// ensureAOF turns on the append-only file if persistence requires it, and returns whether the file has all data.
func (w *watch) ensureAOF(ctx context.Context, info topology.Info) bool {
	if w.cluster.Persists() && !info.AOFEnabled {
		w.aofComplete = false
		w.failures.Note(w.own().Set(ctx, "appendonly", "yes"), "watch: the append-only file cannot be turned on")
		return false
	}
	isComplete := w.aofComplete || info.IsPersisted(w.cluster)
	// The file is complete with the old data until a full sync has been loaded.
	w.aofComplete = isComplete && !info.Syncing
	return isComplete
}

// loadsSlowly estimates from the progress so far whether promoting a replica is faster than loading the rest.
func (w *watch) loadsSlowly(info topology.Info) bool {
	took, done := time.Since(w.redis.started), time.Duration(info.LoadedPercent)
	return took >= loadSampleTime && info.HasLoadedPercent && took*(100-done) > slowLoadTime*done
}

// yieldToReplica asks a Sentinel to promote a replica in place of this loading Redis. That is safe, because the primary refuses
// writes until most Sentinels have reached it. Sentinel rejects the request if no replica is eligible.
func (w *watch) yieldToReplica(ctx context.Context) {
	c := w.cluster
	sentinels := node.AskSentinels(ctx, c, c.Peers)
	if named, isNamed := topology.MajorityPrimary(c.Peers, sentinels); isNamed && named != c.Host {
		w.isSlow.Store(true)
		w.restart("another node is primary, and this one would take long to load")
		return
	}
	isOpen := slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		return s.Advertised != c.Host || s.IsFailingOver() || s.ReportsDown()
	})
	able := topology.HostsWithLatestEpoch(c, sentinels)
	if isOpen || len(able) == 0 || time.Since(w.lastFailoverRequest) < topology.FailoverRetry {
		return
	}
	w.lastFailoverRequest = time.Now()
	requestFailover(ctx, c, able[0], "guarded start: it takes long to load", &w.failures)
}
