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
// the number of units.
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
	hasClosedLinks      bool      // of the replicas, since they fell silent
	reachedSince        time.Time // since when most Sentinels get replies from Redis
	lastFailoverRequest time.Time
	relaxed             bool
	noPrimarySince      time.Time
	behindSince         time.Time // since when Redis is out of sync with a serving primary

	restoring bool // Redis has synced from a backup and accepted no write since
	transfer  Transfer
}

const (
	// After loadSampleTime, Watch estimates the remaining load time. Above slowLoadTime, promoting a replica is faster.
	loadSampleTime = 400 * time.Millisecond
	slowLoadTime   = 2 * time.Second
	// How long a restarted primary waits for replicas before it checks whether any is promotable. Small data sync sooner.
	replicaWait = time.Second
	// Sentinel keeps the other Sentinels' sdown reports for 5 s.
	sdownGrace = 6 * time.Second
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
			} else if w.cluster.own().isPrimary() {
				// A new pod has no role label, and its first hook may already be over.
				go moveLabel()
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
	const soon, usual = 100 * time.Millisecond, 200 * time.Millisecond
	if w.serves && w.cluster.Limits.Tend == 0 {
		return usual, true
	}
	info, err := w.cluster.own().askInfo("default")
	if os.IsTimeout(err) || redis.HasErrorPrefix(err, "BUSY") {
		w.killIfReplaced()
	} else if err == nil {
		w.wasPrimary = info.isPrimary()
	}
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
		// A primary that was already replaced is loading the data of its full sync.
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
		w.guardIfVolumeFails()
		mayBeCutOff := w.guardIfCutOff()
		w.cluster.own().dropSilentHolders()
		if w.role.guarded {
			// Leave the guard raised while a handover holds the lock, because it relies on the guard. A restore holds the lock
			// too, but waits for the guard to be lifted.
			if !w.restoring && w.cluster.own().lockHolders(withdrawalName) > 0 {
				return soon, false
			}
			// With two units, the other unit may be lost, and cannot have failed over alone.
			if w.restoring && len(w.cluster.Peers) == 2 || w.isAccepted() {
				w.allowWrites()
			} else {
				w.followSuccessor()
			}
			return 50 * time.Millisecond, false
		}
		if w.cluster.own().isLocked() {
			// A handover is about to change the role.
			return soon, true
		}
		if mayBeCutOff {
			// tendPrimary may wait for other nodes, and would delay the next check.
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

// guardAsRestarted makes the primary refuse writes until most Sentinels have had a new reply from it, and none replaces it.
func (w *Watch) guardAsRestarted() {
	w.role.guarded, w.lastDown = true, time.Now()
	// After a restore with two units, step would lift the guard without asking the Sentinels.
	w.restoring = false
	w.cluster.own().raiseGuard(startGuard)
}

// guardIfVolumeFails guards a primary that cannot write to its volume. It replies to PING with an error, so the Sentinels replace
// it, and its volume may recover in the middle of that failover.
func (w *Watch) guardIfVolumeFails() {
	if _, err := w.cluster.own().ask("PING"); redis.HasErrorPrefix(err, "MISCONF") && !w.cluster.isAlone() {
		w.guardAsRestarted()
	}
}

// guardIfCutOff guards a primary that has been cut off for half of down-after, and returns whether a partition may have begun.
// A partition may end just as the Sentinels fail over. Clients then reach this primary sooner than its writes reach the replicas.
func (w *Watch) guardIfCutOff() bool {
	c := w.cluster
	own, others := c.askSentinel(c.Local), c.sentinel(c.Local).list("SENTINEL SENTINELS "+c.MasterName)
	if c.isCutOff(own, others, own.DownAfterMS/2) {
		if !w.role.guarded {
			logf("write guard", "this primary is cut off; it refuses writes until most Sentinels reach it")
		}
		w.guardAsRestarted()
	}
	hasLost := c.hasLostReplicas(own, own.DownAfterMS/2)
	if hasLost && !w.hasClosedLinks {
		// After the partition, a replica would count as in sync while its old link still waits for a retransmission.
		c.own().ask("CLIENT KILL TYPE replica")
	}
	w.hasClosedLinks = hasLost
	// Any unanswered PING counts here, so that step checks again soon.
	return c.isCutOff(own, others, 1) || c.hasLostReplicas(own, 1) && !hasLost
}

// killIfReplaced kills a stalled Redis that was the primary and has been replaced; runRedis starts it again as a replica. It
// cannot be demoted, and would acknowledge writes as soon as it continues.
func (w *Watch) killIfReplaced() {
	c := w.cluster
	// It may have been promoted since its last reply.
	w.wasPrimary = w.wasPrimary || c.askSentinel(c.Local).Advertised == c.Host
	if named := c.servingSuccessor(); named != "" && w.wasPrimary {
		logf("watch", "%s is the primary; this Redis is stalled, and is killed", named)
		w.redis.kill()
	}
}

// tendPrimary reconciles the settings of a primary.
func (w *Watch) tendPrimary(info Info) {
	c, own := w.cluster, w.cluster.own()
	own.setPriority(eligible)
	own.set(pingSetting, defaultPing)
	switch guard, online := own.guard(), len(info.onlineReplicas()); {
	case guard < 0:
		return
	case guard >= startGuard:
		// The agent that raised the guard has died. Lift the guard as after a restart.
		w.role.guarded = true
		return
	case guard > c.MinReplicas || guard < c.MinReplicas && online >= c.MinReplicas:
		// Raise the guard only when enough replicas are online, so that scaling up refuses no writes.
		own.setGuard(c.MinReplicas)
	case guard > online:
		c.relaxOwnGuard()
	}
	w.followSuccessor()
}

// followSuccessor demotes a primary that was replaced, for example while it was stalled. Sentinel would wait 8 s.
func (w *Watch) followSuccessor() {
	// Normally onSwitch has done this already.
	if named := w.cluster.servingSuccessor(); named != "" {
		logf("watch", "%s is the primary; this Redis follows it", named)
		w.cluster.own().stepDown(named)
	}
}

// servingSuccessor returns the host that has replaced this one and answers as the primary; "" if there is none.
func (c *Cluster) servingSuccessor() string {
	if c.askSentinel(c.Local).Advertised == c.Host {
		return ""
	}
	if named := c.successor(c.askSentinels(c.Peers)); named != "" && c.redis(named).isPrimary() {
		return named
	}
	return ""
}

// tendReplica makes a replica eligible once it is in sync, and returns whether it is in sync with the right priority. A replica
// that is leaving or needs a full sync must not be promoted.
func (w *Watch) tendReplica(info Info) bool {
	// A guarded primary may have been demoted meanwhile, and must accept writes if it is promoted again.
	w.liftGuard()
	primary := info["master_host"]
	if info["master_link_status"] != "up" {
		// The data of a full sync are not in the append-only file until that is rewritten.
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
			// The guard takes effect as soon as this replica is promoted.
			w.cluster.own().setGuard(w.cluster.MinReplicas)
		}
		return true
	}
	if w.cluster.redis(primary).isLocked() || w.cluster.own().isStopping() || !w.raisePrimaryGuard(primary) {
		return false
	}
	w.cluster.own().setPriority(eligible)
	// Another agent may have just found this replica ineligible, and lowered the guard.
	w.raisePrimaryGuard(primary)
	return true
}

// withdrawIfBehind makes a replica ineligible while it lacks data of its primary, and lowers the primary's guard. The full sync
// may take long, as for a node that was stalled and is ahead of the new primary.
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

// raisePrimaryGuard raises the primary's guard, which may have been lowered, to the number of online replicas, up to MinReplicas.
// It returns whether that is confirmed and this replica is among them.
func (w *Watch) raisePrimaryGuard(primary string) bool {
	info := w.cluster.redis(primary).info("replication")
	online := info.onlineReplicas()
	return info.isPrimary() && slices.Contains(online, w.cluster.Host) &&
		w.cluster.redis(primary).raiseGuard(min(len(online), w.cluster.MinReplicas))
}

// allowReadsAfterSync lets a replica that skipped loading serve reads once it has synced. From then on it is an ordinary replica,
// even if its primary is already gone. It returns false if the CONFIG SET must be retried.
func (w *Watch) allowReadsAfterSync(info Info) bool {
	hasCopy := info["master_link_status"] == "up" || info.hasKeys()
	if w.role.skipsLoad && info != nil && info["loading"] != "1" && hasCopy {
		w.role.skipsLoad = !w.cluster.own().set("replica-serve-stale-data", "yes")
		return !w.role.skipsLoad
	}
	return true
}

// restartIfNoPrimary restarts a replica that skipped loading and finds no primary: its own data may be the only copy left.
func (w *Watch) restartIfNoPrimary(info Info, primary string) {
	if info["master_sync_in_progress"] == "1" || w.cluster.redis(primary).isPrimary() {
		w.noPrimarySince = time.Time{}
	} else if w.noPrimarySince.IsZero() {
		w.noPrimarySince = time.Now()
	} else if time.Since(w.noPrimarySince) >= w.cluster.Limits.Source {
		w.restart("this node has no data in memory, and finds no primary to copy")
	}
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

// isAccepted returns whether most planned Sentinels have had a reply from this Redis since lastDown, and no failover is running
// or imminent. A Sentinel that has had no reply yet uses the others' sdown reports for five seconds.
func (w *Watch) isAccepted() bool {
	c := w.cluster
	upMS := int(time.Since(w.lastDown).Milliseconds())
	standing := c.standing(c.askSentinels(append(c.others(), c.Leaving...)), upMS)
	if standing == unreached {
		w.reachedSince = time.Time{}
	} else if w.reachedSince.IsZero() {
		w.reachedSince = time.Now()
	}
	return standing == accepted || standing == reportedDown && time.Since(w.reachedSince) >= sdownGrace
}

// allowWrites lifts the write guard of a restarted primary once MinReplicas replicas are online. It also lowers the guard if no
// missing replica is promotable, as after a restart of all pods, because syncing much data takes long. A replica that does not
// reply may be promotable.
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

// withdrawReplica makes a replica ineligible until it has synced from this Redis; its own Watch then restores the priority. The
// replica's offset comes from the previous process, so Sentinel would rank it first although it lacks the writes that this Redis
// is about to acknowledge.
func (w *Watch) withdrawReplica(host string) bool {
	node := w.cluster.redis(host)
	return node.isReplica() && node.setPriority(notEligible)
}
