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
	served time.Time // when this Redis was last seen as a replica, or as a primary that accepts writes
}

func shutDown(cluster *Cluster, server *Process) {
	s := Shutdown{cluster.reload(), server, time.Now(), time.Now()}
	// Stop Redis cleanly before Pebble kills the service.
	end := time.AfterFunc(s.Limits.Stay+time.Second, server.stop)
	defer end.Stop()
	defer s.own().subscribe(stoppingChannel, stoppingChannel)()
	s.waitForPeers()
	for s.own().isPrimary() {
		s.handOver()
		if !s.own().isPrimary() || !s.mayWait() {
			break
		}
		// The replica that should have taken over is stopping too.
		s.waitForPeers()
	}
	if !s.own().isPrimary() {
		defer s.withdraw()()
	}
	server.stop()
}

// waitForPeers waits until this pod may exit or time is up. keep-names keeps running: the handover target may have a new address.
func (s *Shutdown) waitForPeers() {
	// For a leaving unit, the charm does the waiting.
	if !s.isPlanned() || !s.own().hasData() || s.mayExit() {
		return
	}
	logf("handover", "waiting for the others to have the data")
	for s.mayWait() {
		time.Sleep(300 * time.Millisecond)
		s.Cluster = s.reload()
		if s.mayExit() {
			return
		}
	}
	logf("handover", "going, though not all others have the data")
}

// mayWait returns whether peers may need this pod and there is time left before Kubernetes kills it.
func (s *Shutdown) mayWait() bool {
	limit := s.Limits.Stay
	if s.own().isPrimary() {
		limit = s.Limits.StayAsPrimary
	}
	return s.server.isRunning() && s.isPlanned() && len(s.Peers) > 1 && time.Since(s.since) < limit && !s.waitsInVain()
}

// waitsInVain returns whether this is a primary that refuses writes. Its wait would serve nobody and only delay its next pod,
// which has the same data. Without persistence the next pod has none.
func (s *Shutdown) waitsInVain() bool {
	// A replica that stops lowers the write guard, which takes a moment.
	const patience = time.Second
	info := s.own().info("replication")
	if !info.isPrimary() || info.acceptsWrites(s.own().guard()) {
		s.served = time.Now()
	}
	return s.Persistence != "none" && time.Since(s.served) > patience
}

// mayExit returns whether the peers have the data, and this node is a replica or has a handover candidate. A replica becomes
// eligible a moment after it has synced, and never while the handover lock is held.
func (s *Shutdown) mayExit() bool {
	others := s.others(s.Host)
	have := askAll(others, func(host string) bool { return s.redis(host).hasData() })
	if s.isPlanned() && slices.Contains(have, false) {
		return false
	}
	return len(others) == 0 || !s.own().isPrimary() || newHandover(s.Cluster, s.Host).findCandidates()
}

// handOver makes a replica the primary. It retries the lock, because the pod that holds it may be stopping too.
func (s *Shutdown) handOver() {
	pollUntil(10*time.Second, 50*time.Millisecond, func() bool {
		release, err := s.own().lockHandover(withdrawalName)
		if err != nil {
			return !s.own().isPrimary()
		}
		defer release()
		if h := newHandover(s.Cluster, s.Host); h.findCandidates() {
			h.run(h.candidates)
		}
		return true
	})
	if s.own().isPrimary() {
		logf("handover", "this node is still the primary")
	}
}

// withdraw makes this replica ineligible, and waits until the primary's Sentinel has read that: once the pod is gone, that
// Sentinel is the only source. The remaining replicas may be too few for the write guard, as in a rollout with a long sync or
// when all pods stop. In that case it lowers the guard and holds the handover lock, which keeps the charm from counting this
// replica until it has exited. The returned function releases the lock.
func (s *Shutdown) withdraw() (release func()) {
	release = func() {}
	primary := s.own().info("replication")["master_host"]
	if primary == "" || s.redis(primary).lockHolders(withdrawalName) != 0 {
		return release
	}
	s.own().setPriority(notEligible)
	pollUntil(sentinelWait, poll, func() bool {
		seen, known := s.askSentinel(primary).replica(s.Host)
		return !known || seen.Priority == notEligible
	})
	if len(s.stayingReplicas(primary, s.Host)) < s.MinReplicas {
		release = s.redis(primary).subscribe(handoverChannel, withdrawalName)
		s.relaxGuard(primary, s.Host)
	}
	return release
}
