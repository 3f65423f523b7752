package main

import (
	"slices"
	"time"
)

// Leaver is what a Redis does for the others before it ends. One that has the data stays until they have them too, for as
// long as Kubernetes allows: a rollout takes a new pod for ready before it is, and would go on to this one. If it is the
// primary then, it first hands over to a replica.
type Leaver struct {
	*Cluster
	server *Process
	since  time.Time
}

func leave(cluster *Cluster, server *Process) {
	l := Leaver{cluster.reload(), server, time.Now()}
	// Redis is to end in good order before Pebble ends all of this by force.
	end := time.AfterFunc(l.Limits.Stay+time.Second, server.end)
	defer end.Stop()
	defer l.own().subscribe(stayChannel, stayChannel)()
	l.stay()
	for l.own().isPrimary() {
		l.moveAway()
		if !l.own().isPrimary() || !l.mayStay() {
			break
		}
		// Whoever was to take over goes as well.
		l.stay()
	}
	if !l.own().isPrimary() {
		defer l.withdraw()()
	}
	server.end()
}

// stay waits until this pod may go, or it is time to. The names of the others are kept all the while: a pod that comes has
// another address, and is the one to hand over to.
func (l *Leaver) stay() {
	// What a unit that leaves owes the others is the charm's affair.
	if !l.isPlanned() || !l.own().hasData() || l.mayGo() {
		return
	}
	say("handover", "waiting for the others to have the data")
	for l.mayStay() {
		time.Sleep(300 * time.Millisecond)
		l.Cluster = l.reload()
		if l.mayGo() {
			return
		}
	}
	say("handover", "going, though not all others have the data")
}

// mayStay returns whether others need this pod, and Kubernetes lets it stay.
func (l *Leaver) mayStay() bool {
	limit := l.Limits.Stay
	if l.own().isPrimary() {
		limit = l.Limits.StayAsPrimary
	}
	return l.server.runs() && l.isPlanned() && len(l.Peers) > 1 && time.Since(l.since) < limit
}

// mayGo returns whether the others have the data, and this node is no primary or can hand over to one of them. One that has
// just got them becomes fit a moment later, and none does while somebody claims the handover.
func (l *Leaver) mayGo() bool {
	others := l.others(l.Host)
	have := askAll(others, func(host string) bool { return l.redis(host).hasData() })
	if l.isPlanned() && slices.Contains(have, false) {
		return false
	}
	return len(others) == 0 || !l.own().isPrimary() || newHandover(l.Cluster, l.Host).findHeirs()
}

// moveAway hands over to another. A handover that runs already may be cut off like this pod.
func (l *Leaver) moveAway() {
	until(10*time.Second, 50*time.Millisecond, func() bool {
		release, err := l.own().claim(withdrawal)
		if err != nil {
			return !l.own().isPrimary()
		}
		defer release()
		if h := newHandover(l.Cluster, l.Host); h.findHeirs() {
			h.toFirst()
		}
		return true
	})
	if l.own().isPrimary() {
		say("handover", "this node is still the primary")
	}
}

// withdraw keeps this replica from being promoted any more. The Sentinel of the primary hears of that first: it is the one to
// say so of a pod that is gone. Those that stay may be too few for the primary to take writes, as in a rollout that copies for
// long, or when all are stopped. Until this one has gone the charm would count it, and does not while the primary is claimed.
// It returns what ends that.
func (l *Leaver) withdraw() (release func()) {
	release = func() {}
	primary := l.own().info("replication")["master_host"]
	if primary == "" || l.redis(primary).claims(withdrawal) != 0 {
		return release
	}
	l.own().setPriority(notEligible)
	until(shown, poll, func() bool {
		seen, known := l.askSentinel(primary).replica(l.Host)
		return !known || seen.Priority == notEligible
	})
	if len(l.staying(primary, l.Host)) < l.MinReplicas {
		release = l.redis(primary).subscribe(handoverChannel, withdrawal)
		l.relaxGuard(primary, l.Host)
	}
	return release
}
