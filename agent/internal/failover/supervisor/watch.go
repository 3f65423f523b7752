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

// watch supervises one Redis process.
//
// During startup, it makes a synced replica eligible, requests a failover from a slowly loading primary, unfences a restarted
// primary once no Sentinel reports it down, and enables the AOF if necessary.
//
// Afterwards, it cleans up interrupted handovers, fences a primary that is partitioned or cannot write to its volume, kills a
// stalled primary that was replaced, and adjusts min-replicas-to-write to the number of units.
//
// See watch_primary.go, watch_replica.go and watch_standby.go for the checks of each role.
type watch struct {
	cluster    *config.Cluster
	redis      *process
	role       role
	voter      *quorum.Unit
	wakesCharm bool // notify the charm when Redis becomes ready
	failures   errlog.Log

	hasLoaded atomic.Bool // if set, an exit is not blamed on unloadable data
	isSlow    atomic.Bool // Redis was replaced as primary because it loads slowly

	serves              bool
	wasPrimary          bool      // role at the last successful INFO
	aofComplete         bool      // the AOF has been complete since the last sync
	lastDown            time.Time // last time the Sentinels could get no valid reply: startup, partition or volume failure
	hasClosedLinks      bool      // the links of unresponsive replicas have already been closed
	reachedSince        time.Time // when a majority of Sentinels began to reach Redis
	lastFailoverRequest time.Time
	outsiders           []string // the external replicas that were last reported
	relaxed             bool
	backlogFits         int // maxmemory that the backlog was last sized for
	noPrimarySince      time.Time
	behindSince         time.Time // when this replica fell out of sync with a healthy primary

	restoring      bool // Redis has synced from a backup and accepted no write since
	transfer       transfer
	isUncompressed bool // compression is off until the rewrite after a restore has started

	follower      *standby.Follower
	term          config.Term // latest known standby epoch
	storedTerm    config.Term
	joinedTerm    config.Term // epoch in which this primary last attached to the source
	hadKeys       bool        // Redis had keys when it was last loaded or in sync
	linkDownSince time.Time   // when the link to the source went down
}

const (
	// The remaining load time is estimated after loadSampleTime. Above slowLoadTime, promoting a replica is faster.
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

// succeeded reports whether err is nil, and logs repeated errors once. Use it for requests that a later step retries.
func (w *watch) succeeded(err error, message string, fields ...any) bool {
	w.failures.Note(err, message, fields...)
	return err == nil
}

// step runs one check. It returns the delay until the next, and whether Redis is ready and correctly configured.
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

// endAbandonedPause unpauses writes after a handover's agent has died. A failover may still be running, so the primary keeps the
// fence that the handover raised.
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

// ensureAOF turns on the AOF if persistence requires it, and reports whether the file has all data.
func (w *watch) ensureAOF(ctx context.Context, info topology.Info) bool {
	if w.cluster.Persists() && !info.AOFEnabled {
		w.aofComplete = false
		w.failures.Note(w.own().Set(ctx, "appendonly", "yes"), "watch: the append-only file cannot be turned on")
		return false
	}
	isComplete := w.aofComplete || info.IsPersisted(w.cluster)
	// During a full sync, the AOF looks complete but holds the old data.
	w.aofComplete = isComplete && !info.Syncing
	return isComplete
}

// loadsSlowly estimates from the progress so far whether promoting a replica is faster than loading the rest.
func (w *watch) loadsSlowly(info topology.Info) bool {
	took, done := time.Since(w.redis.started), time.Duration(info.LoadedPercent)
	return took >= loadSampleTime && info.HasLoadedPercent && took*(100-done) > slowLoadTime*done
}

// yieldToReplica asks a Sentinel to promote a replica in place of this loading Redis. That is safe, because the primary refuses
// writes until a majority of Sentinels has reached it. Sentinel rejects the request if no replica is eligible.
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
