package control

import (
	"time"

	"pod-agent/internal/topology"
)

// requestFailover asks the Sentinels on hosts to fail over, once they would promote the best eligible replica, and unless an
// earlier request may still be running. The caller has the state of the peers.
func (t *tick) requestFailover(hosts []string, reason string) {
	interval := FailoverRetry
	if t.Process.IsFailoverRefused {
		interval = time.Second // Sentinel has refreshed its view of the replicas by then.
	}
	ranking := t.rankEligible()
	if len(hosts) == 0 || t.since(t.Memory.requestedAt) < interval || t.withdrawRivals(ranking) {
		return
	}
	if hosts = t.Peers.ReadySentinels(hosts, ranking); len(hosts) > 0 {
		t.Memory.requestedAt = t.now
		t.do(Action{Kind: RequestFailover, Hosts: hosts}.info(reason))
	}
}

func (t *tick) rankEligible() []topology.Ranked {
	var candidates []topology.Candidate
	for i := range t.Peers.Redis {
		if r := &t.Peers.Redis[i]; r.IsReplica() && r.IsEligible() {
			candidates = append(candidates, topology.CandidateOf(r, t.now, time.Time{}))
		}
	}
	return topology.Rank(candidates)
}

// withdrawRivals withdraws the other replicas that Sentinel would prefer to a better one, and reports whether there are any.
func (t *tick) withdrawRivals(ranking []topology.Ranked) bool {
	if len(ranking) < 2 {
		return false
	}
	rivals := t.Peers.Rivals(ranking)
	for _, each := range rivals {
		t.do(Action{Kind: WithdrawReplica, Host: each.Host}.
			info("promotion: a replica is no longer eligible, since Sentinel would prefer its older data", "replica", each.Host))
	}
	return len(rivals) > 0
}
