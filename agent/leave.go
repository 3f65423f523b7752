package main

import (
	"slices"
	"time"
)

// Shutdown stops Redis when its pod stops. A Redis that has the data keeps running until its peers have them too, for as long as
// Kubernetes allows, because a rollout counts a new pod as ready too early and then stops the next. A Redis that is still the
// primary then hands over to a replica.
type Shutdown struct {
	*Cluster
	server *Process
	since  time.Time
}

func shutDown(cluster *Cluster, server *Process) {
	l := Shutdown{cluster.reload(), server, time.Now()}
	// Stop Redis cleanly before Pebble kills the service.
	end := time.AfterFunc(l.Limits.Stay+time.Second, server.stop)
	defer end.Stop()
	defer l.own().subscribe(stoppingChannel, stoppingChannel)()
	l.waitForPeers()
	for l.own().isPrimary() {
		l.handOver()
		if !l.own().isPrimary() || !l.mayWait() {
			break
		}
		// The replica that should have taken over is stopping too.
		l.waitForPeers()
	}
	if !l.own().isPrimary() {
		defer l.withdraw()()
	}
	server.stop()
}

// waitForPeers waits until this pod may exit or time is up. keep-names keeps running: the handover target may have a new address.
func (l *Shutdown) waitForPeers() {
	// For a leaving unit, the charm does the waiting.
	if !l.isPlanned() || !l.own().hasData() || l.mayExit() {
		return
	}
	logf("handover", "waiting for the others to have the data")
	for l.mayWait() {
		time.Sleep(300 * time.Millisecond)
		l.Cluster = l.reload()
		if l.mayExit() {
			return
		}
	}
	logf("handover", "going, though not all others have the data")
}

// mayWait returns whether peers may need this pod and there is time left before Kubernetes kills it.
func (l *Shutdown) mayWait() bool {
	limit := l.Limits.Stay
	if l.own().isPrimary() {
		limit = l.Limits.StayAsPrimary
	}
	return l.server.isRunning() && l.isPlanned() && len(l.Peers) > 1 && time.Since(l.since) < limit
}

// mayExit returns whether the peers have the data, and this node is a replica or has a handover candidate. A replica becomes
// eligible a moment after it has synced, and never while the handover lock is held.
func (l *Shutdown) mayExit() bool {
	others := l.others(l.Host)
	have := askAll(others, func(host string) bool { return l.redis(host).hasData() })
	if l.isPlanned() && slices.Contains(have, false) {
		return false
	}
	return len(others) == 0 || !l.own().isPrimary() || newHandover(l.Cluster, l.Host).findCandidates()
}

// handOver makes a replica the primary. It retries the lock, because the pod that holds it may be stopping too.
func (l *Shutdown) handOver() {
	pollUntil(10*time.Second, 50*time.Millisecond, func() bool {
		release, err := l.own().lockHandover(withdrawalName)
		if err != nil {
			return !l.own().isPrimary()
		}
		defer release()
		if h := newHandover(l.Cluster, l.Host); h.findCandidates() {
			h.run(h.candidates)
		}
		return true
	})
	if l.own().isPrimary() {
		logf("handover", "this node is still the primary")
	}
}

// withdraw makes this replica ineligible, and waits until the primary's Sentinel has read that: once the pod is gone, that
// Sentinel is the only source. The remaining replicas may be too few for the write guard, as in a rollout with a long sync or
// when all pods stop. In that case it lowers the guard and holds the handover lock, which keeps the charm from counting this
// replica until it has exited. The returned function releases the lock.
func (l *Shutdown) withdraw() (release func()) {
	release = func() {}
	primary := l.own().info("replication")["master_host"]
	if primary == "" || l.redis(primary).lockHolders(withdrawalName) != 0 {
		return release
	}
	l.own().setPriority(notEligible)
	pollUntil(sentinelWait, poll, func() bool {
		seen, known := l.askSentinel(primary).replica(l.Host)
		return !known || seen.Priority == notEligible
	})
	if len(l.stayingReplicas(primary, l.Host)) < l.MinReplicas {
		release = l.redis(primary).subscribe(handoverChannel, withdrawalName)
		l.relaxGuard(primary, l.Host)
	}
	return release
}
