package main

import (
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// Watch supervises one Redis process. Until Redis serves, Watch makes a replica eligible once it is in sync, requests a failover
// from a primary that loads slowly, lifts the write guard of a restarted primary once no Sentinel reports it down, and turns on
// the append-only file if Redis started without it. After that, Watch reverts the settings of an interrupted handover, guards a
// primary that is cut off or cannot write to its volume, kills one that is stalled and replaced, and adjusts the write guard to
// the number of units. The checks for each role are in watch_primary.go and watch_replica.go.
type Watch struct {
	cluster    *Cluster
	redis      *Process
	role       Role
	wakesCharm bool // wake the charm when Redis begins to serve

	hasLoaded atomic.Bool // Redis did not exit because of its data
	isSlow    atomic.Bool // Redis was replaced as primary because it loads slowly

	serves              bool
	wasPrimary          bool      // at its last reply
	aofComplete         bool      // the append-only file has been complete since the last sync
	lastDown            time.Time // when the Sentinels last had no valid reply: at the start, in a cut, or with a failing volume
	hasClosedLinks      bool      // the replicas are silent, and their links were closed once
	reachedSince        time.Time // since when most Sentinels get replies from Redis
	lastFailoverRequest time.Time
	lastFailoverAnswer  string
	outsiders           []string // the outside replicas that were last reported
	relaxed             bool
	noPrimarySince      time.Time
	behindSince         time.Time // since when Redis is out of sync with a serving primary

	restoring bool // Redis has synced from a backup and accepted no write since
	transfer  Transfer
}

const (
	// Pauses between the checks of a Redis that does not serve yet, or is about to change.
	shortPause, longPause = 100 * time.Millisecond, 200 * time.Millisecond
	// After loadSampleTime, Watch estimates the remaining load time. Above slowLoadTime, promoting a replica is faster.
	loadSampleTime = 400 * time.Millisecond
	slowLoadTime   = 2 * time.Second
)

func (w *Watch) run() {
	w.lastDown = w.redis.started
	for w.redis.isRunning() {
		w.cluster = w.cluster.reload()
		pause, serves := w.step()
		if serves && !w.serves {
			os.Remove(liveDir + "ended")
			if w.wakesCharm {
				wake("now")
			}
		}
		if serves {
			w.serves, w.restoring = true, false
			// A hook may have written the permit just after the start. It must not apply to the next start.
			os.Remove(liveDir + "may-start-empty")
		}
		time.Sleep(pause)
	}
}

// step runs one check. It returns the delay until the next, and whether Redis serves with the right settings.
func (w *Watch) step() (pause time.Duration, serves bool) {
	if w.serves && w.cluster.Limits.Tend == 0 {
		return longPause, true
	}
	info, err := w.cluster.own().askInfo("default")
	if os.IsTimeout(err) || redis.HasErrorPrefix(err, "BUSY") {
		w.killIfReplaced()
	} else if err == nil {
		w.wasPrimary = info.isPrimary()
	}
	if info.followsBackup() {
		w.endTransfer(info)
		return shortPause, false
	}
	w.transfer = Transfer{}
	if !w.allowReadsAfterSync(info) {
		return shortPause, false
	}
	switch {
	case info == nil:
	case info["loading"] == "1":
		// A primary that was already replaced is loading the data of its full sync.
		if w.role.guarded && info.isPrimary() && w.loadsSlowly(info) {
			w.yieldToReplica()
		}
	case info.isPrimary():
		return w.stepPrimary(info)
	case info.isReplica() && !w.cluster.isUnit(info["master_host"]):
		w.hasLoaded.Store(true)
		w.tendReplica(info)
		w.leaveOutsider(info)
	case info.isReplica():
		w.hasLoaded.Store(true)
		if w.tendReplica(info) {
			return w.cluster.Limits.Tend, true
		}
	}
	return longPause, false
}

// restart stops Redis; runRedis then decides its role again.
func (w *Watch) restart(why string) {
	logf(startTopic, "%s; starting anew", why)
	w.hasLoaded.Store(true)
	w.redis.stop()
}

// ensureAOF turns on the append-only file if persistence requires it, and returns whether the file has all data.
func (w *Watch) ensureAOF(info Info) bool {
	if w.cluster.Persistence != "none" && info["aof_enabled"] == "0" {
		w.aofComplete = false
		w.cluster.own().set("appendonly", "yes")
		return false
	}
	w.aofComplete = w.aofComplete || info.isAOFComplete(w.cluster.Persistence)
	return w.aofComplete
}

// loadsSlowly estimates from the progress so far whether promoting a replica is faster than loading the rest.
func (w *Watch) loadsSlowly(info Info) bool {
	took, done := time.Since(w.redis.started), time.Duration(info.number("loading_loaded_perc"))
	return took >= loadSampleTime && info["loading_loaded_perc"] != "" && took*(100-done) > slowLoadTime*done
}

// yieldToReplica asks a Sentinel to promote a replica in place of this loading Redis. That is safe, because the primary refuses
// writes until most Sentinels have reached it. Sentinel rejects the request if no replica is eligible.
func (w *Watch) yieldToReplica() {
	c := w.cluster
	sentinels := c.askSentinels(c.Peers)
	named := c.majorityPrimary(sentinels)
	if named != "" && named != c.Host {
		w.isSlow.Store(true)
		w.restart("another node is primary, and this one would load for long")
		return
	}
	isOpen := slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Advertised != c.Host || s.isFailingOver() || s.reportsDown()
	})
	able := c.hostsWithLatestEpoch(sentinels)
	if isOpen || len(able) == 0 || time.Since(w.lastFailoverRequest) < failoverRetry {
		return
	}
	w.lastFailoverRequest = time.Now()
	logf(startTopic, "it takes long to load; %s was asked to fail over: %s", able[0], c.failOver(able[0]))
}
