package main

import (
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// How long a restarted primary waits for replicas before it checks whether any is promotable. Small data sync sooner.
	replicaWait = time.Second
	// Sentinel keeps the other Sentinels' sdown reports for 5 s.
	sdownGrace = 6 * time.Second
)

// stepPrimary is step for a primary that has loaded its data. It decides when the primary accepts writes.
func (w *Watch) stepPrimary(info Info) (pause time.Duration, serves bool) {
	if w.role.skipsLoad {
		w.restart("this node has no data in memory, and was promoted")
		return longPause, false
	}
	w.hasLoaded.Store(true)
	if !w.ensureAOF(info) {
		w.dropUnwrittenBackup(info)
		return shortPause, false
	}
	w.guardIfVolumeFails()
	mayBeCutOff := w.guardIfCutOff()
	w.guardIfOutsidersCount(info)
	w.cluster.own().dropSilentHolders()
	if w.role.guarded {
		// Leave the guard raised while a handover holds the lock, because it relies on the guard. A restore holds the lock
		// too, but waits for the guard to be lifted.
		if !w.restoring && w.cluster.own().lockHolders(withdrawalName) > 0 {
			return shortPause, false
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
		return shortPause, true
	}
	if mayBeCutOff {
		// tendPrimary may wait for other nodes, and would delay the next check.
		return shortPause, true
	}
	w.tendPrimary(info)
	return w.cluster.Limits.Tend, true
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
// It also closes the links of the replicas once they are silent for that long, even if no failover is possible.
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
	online := c.onlineUnits(c.own().info("replication"))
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

// tendPrimary reconciles the settings of a primary.
func (w *Watch) tendPrimary(info Info) {
	c, own := w.cluster, w.cluster.own()
	own.setPriority(eligible)
	own.set(pingSetting, defaultPing)
	switch guard, online := own.guard(), len(c.onlineUnits(info)); {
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
	w.reportOutsiders(info)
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
