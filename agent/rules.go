package main

import "slices"

// What the watch and the handover decide by, as pure functions. decide.go has the start.

// Standing is what the Sentinels make of a primary that has just come back.
type Standing int

const (
	unreached    Standing = iota // most have had no answer from this process yet
	contested                    // one fails over, or has a later primary
	reportedDown                 // one still reports it as down
	accepted
)

// standing returns that of the Redis of this pod, which started so many milliseconds ago.
func (c *Cluster) standing(sentinels []Sentinel, upMS int) Standing {
	reached := count(sentinels, func(s Sentinel) bool {
		return slices.Contains(c.Peers, s.Host) && s.isSteady(c.Host) && s.PongAgeMS < upMS
	})
	ownEpoch, otherEpoch, isDown := 0, 0, false
	for _, each := range sentinels {
		if each.Recorded == c.Host {
			ownEpoch = max(ownEpoch, each.Epoch)
			isDown = isDown || each.reportsDown()
		}
		if each.Advertised != c.Host {
			otherEpoch = max(otherEpoch, each.Epoch)
		}
	}
	switch {
	case 2*reached <= len(c.Peers):
		return unreached
	case otherEpoch > ownEpoch || slices.ContainsFunc(sentinels, Sentinel.isFailingOver):
		return contested
	case isDown:
		return reportedDown
	}
	return accepted
}

// successor returns the host that has replaced this one as primary; empty: none, or it is still open. Just after a failover to
// this host, most Sentinels may still name the former primary.
func (c *Cluster) successor(sentinels []Sentinel) string {
	latest := latestEpoch(sentinels)
	isOpen := slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.isFailingOver() || s.Advertised == c.Host && s.Epoch == latest
	})
	if named := c.majorityPrimary(sentinels); !isOpen && named != c.Host {
		return named
	}
	return ""
}

// neededReplicas returns how many of some replicas a primary has to see in sync: those that could be promoted, and those that are
// in sync anyway.
func neededReplicas(hosts []string, found []eligibility, inSync []string) (number int) {
	for i, host := range hosts {
		if found[i] != unpromotable || slices.Contains(inSync, host) {
			number++
		}
	}
	return number
}

// follows returns whether a Redis is a replica in sync with a host.
func (i Info) follows(primary string) bool {
	return i.isReplica() && i["master_host"] == primary && i["master_link_status"] == "up"
}

// canTakeOver returns whether a replica may be the target of a handover from a host: it is in sync and eligible, and the Sentinel
// beside it is calm and has the latest epoch. Eligible implies that its append-only file has all data.
func canTakeOver(host string, info Info, source string, sentinels []Sentinel) bool {
	latest := latestEpoch(sentinels)
	return info.follows(source) && info.number("slave_priority") != notEligible && slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Host == host && s.isSteady(source) && s.Epoch == latest
	})
}

// promotesOnly returns whether a Sentinel would promote the target, and no other replica.
func (s Sentinel) promotesOnly(target string) bool {
	mayPromote := func(r KnownReplica) bool { return r.Priority != notEligible && r.isUp() }
	known, is := s.replica(target)
	return is && mayPromote(known) && !slices.ContainsFunc(s.Replicas, func(r KnownReplica) bool { return r.Host != target && mayPromote(r) })
}
