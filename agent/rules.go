package main

import "slices"

// Pure decision functions for Watch and Handover. decide.go has those for the start.

// Standing is the Sentinels' view of a primary that has just restarted.
type Standing int

const (
	unreached    Standing = iota // no majority has had a reply from this process yet
	contested                    // a Sentinel is failing over, or names a newer primary
	reportedDown                 // a Sentinel still reports the primary as down
	accepted
)

// standing returns the Standing of the local Redis, which has been able to reply for upMS milliseconds.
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

// successor returns the host that has replaced this host as primary; "" if none has, or the outcome is open. Just after a
// failover to this host, most Sentinels may still name the former primary.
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

// hasLostReplicas returns whether the local primary has too few replicas left, while a promotable one may be behind a network
// partition. A node counts as lost once the local Sentinel, own, has waited limitMS for its reply.
func (c *Cluster) hasLostReplicas(own Sentinel, limitMS int) bool {
	planned := slices.DeleteFunc(slices.Clone(own.Replicas), func(r KnownReplica) bool { return !slices.Contains(c.Peers, r.Host) })
	left := count(planned, func(r KnownReplica) bool { return r.SilentMS < limitMS })
	promotable := count(planned, func(r KnownReplica) bool { return r.SilentMS >= limitMS && r.Priority != notEligible })
	return left < c.MinReplicas && promotable > 0
}

// isCutOff returns whether the other side of a network partition could replace the local primary: it has the replicas, and enough
// Sentinels for a failover. others are the Sentinels that own knows.
func (c *Cluster) isCutOff(own Sentinel, others []Info, limitMS int) bool {
	lost := count(others, func(each Info) bool { return silentMS(each) >= limitMS })
	return c.hasLostReplicas(own, limitMS) && lost >= own.Quorum && 2*lost > len(others)
}

// neededReplicas returns how many of hosts the write guard must count: those that might be promoted or are in sync anyway.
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

// canTakeOver returns whether a replica may be the target of a handover from source: it is in sync and eligible, and its Sentinel
// is steady and has the latest epoch. Eligible implies that its append-only file has all data.
func canTakeOver(host string, info Info, source string, sentinels []Sentinel) bool {
	latest := latestEpoch(sentinels)
	return info.follows(source) && info.number("slave_priority") != notEligible && slices.ContainsFunc(sentinels,
		func(s Sentinel) bool { return s.Host == host && s.isSteady(source) && s.Epoch == latest })
}

// promotesOnly returns whether a Sentinel would promote the target, and no other replica. Every other unit has to be ineligible.
// The agent cannot do that to an outsider, which has to rank after the target.
func (c *Cluster) promotesOnly(s Sentinel, target string) bool {
	mayPromote := func(r KnownReplica) bool { return r.Priority != notEligible && r.isUp() }
	known, is := s.replica(target)
	competes := func(r KnownReplica) bool {
		return r.Host != target && mayPromote(r) && (c.isUnit(r.Host) || r.Priority <= known.Priority)
	}
	return is && mayPromote(known) && !slices.ContainsFunc(s.Replicas, competes)
}
