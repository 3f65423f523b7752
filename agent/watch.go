package main

import (
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// Watch stays beside a Redis. Until that serves, it makes a replica eligible once it is in sync with its primary, has a
// replica promoted in place of a primary that takes long to load, lets a primary that came back take writes once nobody
// takes it for down any more, and turns on the append-only file of one that began without. From then on it takes back what
// a handover that was cut off has left, and has the write guard follow the number of units.
type Watch struct {
	cluster    *Cluster
	redis      *Process
	role       Role
	wakesCharm bool // the charm that it serves

	hasLoaded atomic.Bool // its data were no reason for Redis to end
	isSlow    atomic.Bool // another has replaced it, since it would load for long

	serves              bool
	aofComplete         bool      // its append-only file has had all data, since it last copied them
	reachedSince        time.Time // since when most Sentinels hear it
	lastFailoverRequest time.Time // when a Sentinel was asked to fail over
	relaxed             bool
	noPrimarySince      time.Time // since when there is no primary to copy
	behindSince         time.Time // since when it is not in sync with a primary that serves

	restoring bool // it has followed a backup, and taken no write since
	transfer  Transfer
}

const (
	// By what a Redis has loaded after the first time, it takes longer than the second in all: then a replica is
	// promoted sooner.
	loadSampleTime = 400 * time.Millisecond
	slowLoadTime   = 2 * time.Second
	// After this time a primary that came back asks whether any replica could be promoted: few data are copied sooner.
	replicaWait = time.Second
	// Sentinel uses what the others thought of the primary for 5 s.
	sdownGrace = 6 * time.Second
)

func (w *Watch) run() {
	for w.redis.isRunning() {
		w.cluster = w.cluster.reload()
		pause, serves := w.step()
		if serves && !w.serves {
			os.Remove(liveDir + "ended")
			if w.wakesCharm {
				wake("now")
			} else if w.cluster.own().isPrimary() {
				// A new pod has no label, and its first hook may be over.
				go moveLabel()
			}
		}
		if serves {
			w.serves, w.restoring = true, false
			// A hook may have written it just after the start. It is not for the next one.
			os.Remove(liveDir + "may-start-empty")
		}
		time.Sleep(pause)
	}
}

// step does what can be done now; it returns when to look again, and whether this Redis serves and is as it should be.
func (w *Watch) step() (pause time.Duration, serves bool) {
	const soon, usual = 100 * time.Millisecond, 200 * time.Millisecond
	if w.serves && w.cluster.Limits.Tend == 0 {
		return usual, true
	}
	info := w.cluster.own().info("default")
	if info.followsBackup() {
		w.endTransfer(info)
		return soon, false
	}
	w.transfer = Transfer{}
	if !w.allowReadsAfterSync(info) {
		return soon, false
	}
	switch {
	case info == nil:
	case info["loading"] == "1":
		// One that has been replaced already loads its copy.
		if w.role.guarded && info.isPrimary() && w.loadsSlowly(info) {
			w.yieldToReplica()
		}
	case info.isPrimary():
		if w.role.skipsLoad {
			w.restart("this node has no data in memory, and was promoted")
			return usual, false
		}
		w.hasLoaded.Store(true)
		if !w.ensureAOF(info) {
			w.dropUnwrittenBackup(info)
			return soon, false
		}
		if w.role.guarded {
			// Of two units the other may be lost, and cannot have failed over by itself.
			if w.restoring && len(w.cluster.Peers) == 2 || w.isAccepted() {
				w.allowWrites()
			} else {
				w.followSuccessor()
			}
			return 50 * time.Millisecond, false
		}
		if w.cluster.own().isLocked() {
			// Its role is about to change.
			return soon, true
		}
		w.tendPrimary(info)
		return w.cluster.Limits.Tend, true
	case info.isReplica():
		w.hasLoaded.Store(true)
		if w.tendReplica(info) {
			return w.cluster.Limits.Tend, true
		}
	}
	return usual, false
}

// tendPrimary keeps the settings of a primary.
func (w *Watch) tendPrimary(info Info) {
	c, own := w.cluster, w.cluster.own()
	own.setPriority(eligible)
	own.set(pingSetting, defaultPing)
	switch guard, online := own.guard(), len(info.onlineReplicas()); {
	case guard < 0:
		return
	case guard >= startGuard:
		// Whoever has raised it has died over that. So this is like a primary that came back.
		w.role.guarded = true
		return
	case guard > c.MinReplicas || guard < c.MinReplicas && online >= c.MinReplicas:
		// It goes up only when there are enough replicas, so that growing refuses no write.
		own.setGuard(c.MinReplicas)
	case guard > online:
		c.relaxOwnGuard()
	}
	w.followSuccessor()
}

// followSuccessor has a primary follow the one that has replaced it, as when it stood still. Sentinel would wait for 8 s.
func (w *Watch) followSuccessor() {
	c, own := w.cluster, w.cluster.own()
	if c.askSentinel(c.Local).Advertised == c.Host {
		return
	}
	// Normally Sentinel's script has done it already.
	if named := c.successor(c.askSentinels(c.Peers)); named != "" && c.redis(named).isPrimary() {
		logf("watch", "%s is the primary; this Redis follows it", named)
		own.stepDown(named)
	}
}

// tendReplica makes a replica eligible once it is in sync; it returns whether it is. One that leaves, or copies all data anew, is
// not to be promoted.
func (w *Watch) tendReplica(info Info) bool {
	// Others have replaced it meanwhile; when it is promoted again it is to serve.
	w.liftGuard()
	primary := info["master_host"]
	if info["master_link_status"] != "up" {
		// What it copies is not in its file before that has been written anew.
		w.aofComplete = false
	}
	if w.role.skipsLoad {
		w.restartIfNoPrimary(info, primary)
	} else if !w.ensureAOF(info) {
		return false
	}
	isEligible := info.number("slave_priority") == eligible
	if info["master_link_status"] != "up" {
		w.withdrawIfBehind(primary, isEligible)
		return false
	}
	w.behindSince = time.Time{}
	if !w.cluster.isPlanned() {
		return !isEligible || w.cluster.own().setPriority(notEligible)
	}
	if isEligible {
		if guard := w.cluster.own().guard(); guard >= 0 && guard != w.cluster.MinReplicas {
			// It counts from the moment in which this one is promoted.
			w.cluster.own().setGuard(w.cluster.MinReplicas)
		}
		return true
	}
	if w.cluster.redis(primary).isLocked() || w.cluster.own().isStopping() || !w.raisePrimaryGuard(primary) {
		return false
	}
	w.cluster.own().setPriority(eligible)
	// Somebody may have found it unfit in the moment before.
	w.raisePrimaryGuard(primary)
	return true
}

// withdrawIfBehind withdraws a replica that lacks what its primary has: it may copy all for long, as one that only stood still and has
// more than the new primary. Until then it is not to replace that one, which need not wait for it.
func (w *Watch) withdrawIfBehind(primary string, isEligible bool) {
	if node := w.cluster.redis(primary); !node.isPrimary() || !node.hasData() || node.isLocked() {
		w.behindSince = time.Time{}
		return
	}
	if w.behindSince.IsZero() {
		w.behindSince = time.Now()
	}
	if isEligible && time.Since(w.behindSince) >= 2*time.Second || !w.serves && !w.relaxed {
		w.relaxed = w.cluster.own().setPriority(notEligible)
		w.cluster.relaxGuard(primary, "")
	}
}

// raisePrimaryGuard returns whether the primary takes no write without as many replicas as it has, this one among them. It
// may have gone on with fewer.
func (w *Watch) raisePrimaryGuard(primary string) bool {
	info := w.cluster.redis(primary).info("replication")
	online := info.onlineReplicas()
	return info.isPrimary() && slices.Contains(online, w.cluster.Host) &&
		w.cluster.redis(primary).raiseGuard(min(len(online), w.cluster.MinReplicas))
}

// allowReadsAfterSync has a replica that began without data answer readers once it has its copy; it is like any other from then
// on, and its primary may be gone by that time. False: it is to be told again.
func (w *Watch) allowReadsAfterSync(info Info) bool {
	hasCopy := info["master_link_status"] == "up" || info.hasKeys()
	if w.role.skipsLoad && info != nil && info["loading"] != "1" && hasCopy {
		w.role.skipsLoad = !w.cluster.own().set("replica-serve-stale-data", "yes")
		return !w.role.skipsLoad
	}
	return true
}

// restartIfNoPrimary has a Redis that has not loaded its own data do so after all if there has been no primary to copy from
// for long: they may be all that is left.
func (w *Watch) restartIfNoPrimary(info Info, primary string) {
	if info["master_sync_in_progress"] == "1" || w.cluster.redis(primary).isPrimary() {
		w.noPrimarySince = time.Time{}
	} else if w.noPrimarySince.IsZero() {
		w.noPrimarySince = time.Now()
	} else if time.Since(w.noPrimarySince) >= w.cluster.Limits.Source {
		w.restart("this node has no data in memory, and finds no primary to copy")
	}
}

// restart ends this Redis; the start decides again what it is to have.
func (w *Watch) restart(why string) {
	logf(startTopic, "%s; starting anew", why)
	w.hasLoaded.Store(true)
	w.redis.stop()
}

// ensureAOF has Redis keep an append-only file, if it is to; it returns whether all that it has is in there.
func (w *Watch) ensureAOF(info Info) bool {
	if w.cluster.Persistence != "none" && info["aof_enabled"] == "0" {
		w.aofComplete = false
		w.cluster.own().set("appendonly", "yes")
		return false
	}
	w.aofComplete = w.aofComplete || info.isAOFComplete(w.cluster.Persistence)
	return w.aofComplete
}

// loadsSlowly returns whether Redis, by what it has loaded, will not have all data before a replica could have been
// promoted.
func (w *Watch) loadsSlowly(info Info) bool {
	took, done := time.Since(w.redis.started), time.Duration(info.number("loading_loaded_perc"))
	return took >= loadSampleTime && info["loading_loaded_perc"] != "" && took*(100-done) > slowLoadTime*done
}

// yieldToReplica has a Sentinel promote a replica in place of this Redis, which takes no write before most of them have
// heard it. Where nobody is fit to be promoted the Sentinel says so.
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

// isAccepted returns whether most of the planned Sentinels have had an answer of this Redis, and nobody fails over from
// it or is about to. One that has had none yet goes by what the others thought, for five seconds.
func (w *Watch) isAccepted() bool {
	c := w.cluster
	upMS := int(time.Since(w.redis.started).Milliseconds())
	standing := c.standing(c.askSentinels(append(c.others(), c.Leaving...)), upMS)
	if standing == unreached {
		w.reachedSince = time.Time{}
	} else if w.reachedSince.IsZero() {
		w.reachedSince = time.Now()
	}
	return standing == accepted || standing == reportedDown && time.Since(w.reachedSince) >= sdownGrace
}

// allowWrites lifts the write guard of a primary that came back, once as many replicas have copied it as it must see; or where
// none that lacks the data could be promoted, as when all pods have started anew: with much data it takes long until
// one has copied them. One that does not answer might be.
func (w *Watch) allowWrites() {
	c := w.cluster
	online := c.own().info("replication").onlineReplicas()
	lacking := without(c.others(c.Host), online...)
	if len(online) >= c.MinReplicas {
		askAll(lacking, w.withdrawReplica)
		w.liftGuard()
		return
	}
	if time.Since(w.reachedSince) < replicaWait {
		return
	}
	found := c.eligibilities(lacking, c.Host)
	if count(found, func(f eligibility) bool { return f == unpromotable }) == len(lacking) &&
		c.lowerGuard(c.Local, len(online), c.MinReplicas, lacking) {
		w.role.guarded = false
		logf(startTopic, "this Redis takes writes with %d replicas in sync, since no more could replace it", len(online))
	}
}

func (w *Watch) liftGuard() {
	if w.role.guarded {
		w.role.guarded = !w.cluster.own().setGuard(w.cluster.MinReplicas)
	}
}

// withdrawReplica lets no replica be promoted before it has copied this Redis. What it counts its offset from is the process
// that was here before, so Sentinel would take it for the one with most data, though it lacks what this one is about to
// acknowledge.
// Its own watch makes it eligible then.
func (w *Watch) withdrawReplica(host string) bool {
	node := w.cluster.redis(host)
	return node.isReplica() && node.setPriority(notEligible)
}
