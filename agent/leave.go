package main

import (
	"slices"
	"time"
)

// Shutdown is what a Redis does for the others before it ends. One that has the data stays until they have them too, for as
// long as Kubernetes allows: a rollout takes a new pod for ready before it is, and would go on to this one. If it is the
// primary then, it first hands over to a replica.
type Shutdown struct {
	*Cluster
	server *Process
	since  time.Time
}

func shutDown(cluster *Cluster, server *Process) {
	l := Shutdown{cluster.reload(), server, time.Now()}
	// Redis is to end in good order before Pebble ends all of this by force.
	end := time.AfterFunc(l.Limits.Stay+time.Second, server.stop)
	defer end.Stop()
	defer l.own().subscribe(stoppingChannel, stoppingChannel)()
	l.waitForPeers()
	for l.own().isPrimary() {
		l.handOver()
		if !l.own().isPrimary() || !l.mayWait() {
			break
		}
		// Whoever was to take over goes as well.
		l.waitForPeers()
	}
	if !l.own().isPrimary() {
		defer l.withdraw()()
	}
	server.stop()
}

// waitForPeers waits until this pod may go, or it is time to. The names of the others are kept all the while: a pod that comes has
// another address, and is the one to hand over to.
func (l *Shutdown) waitForPeers() {
	// What a unit that leaves owes the others is the charm's affair.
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

// mayWait returns whether others need this pod, and Kubernetes lets it stay.
func (l *Shutdown) mayWait() bool {
	limit := l.Limits.Stay
	if l.own().isPrimary() {
		limit = l.Limits.StayAsPrimary
	}
	return l.server.isRunning() && l.isPlanned() && len(l.Peers) > 1 && time.Since(l.since) < limit
}

// mayExit returns whether the others have the data, and this node is no primary or can hand over to one of them. One that has
// just got them becomes fit a moment later, and none does while somebody claims the handover.
func (l *Shutdown) mayExit() bool {
	others := l.others(l.Host)
	have := askAll(others, func(host string) bool { return l.redis(host).hasData() })
	if l.isPlanned() && slices.Contains(have, false) {
		return false
	}
	return len(others) == 0 || !l.own().isPrimary() || newHandover(l.Cluster, l.Host).findCandidates()
}

// handOver hands over to another. A handover that runs already may be cut off like this pod.
func (l *Shutdown) handOver() {
	pollUntil(10*time.Second, 50*time.Millisecond, func() bool {
		release, err := l.own().lockHandover(withdrawalName)
		if err != nil {
			return !l.own().isPrimary()
		}
		defer release()
		if h := newHandover(l.Cluster, l.Host); h.findCandidates() {
			h.run()
		}
		return true
	})
	if l.own().isPrimary() {
		logf("handover", "this node is still the primary")
	}
}

// withdraw keeps this replica from being promoted any more. The Sentinel of the primary hears of that first: it is the one to
// say so of a pod that is gone. Those that stay may be too few for the primary to take writes, as in a rollout that copies for
// long, or when all are stopped. Until this one has gone the charm would count it, and does not while the primary is claimed.
// It returns what ends that.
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
