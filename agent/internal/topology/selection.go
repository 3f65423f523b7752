package topology

import "slices"

// Where Sentinel's selection of a replica differs from Rank.

// MayRefuse reports whether a Sentinel may refuse a replica because its link broke long before the primary was lost. The limit
// is ten times down-after before sdown, so nine before the last PING reply. One more is the margin for INFO's whole seconds.
func (s *Survey) MayRefuse(host string) bool {
	r := s.RedisAt(host)
	return r.IsReplica() && r.Link != LinkUp && slices.ContainsFunc(s.Sentinels, func(each Sentinel) bool {
		return r.SilentSeconds*1000 > each.PongAgeMS+8*each.DownAfterMS
	})
}

// Rivals returns the replicas that Sentinel could prefer to the best candidate, because it compares the offsets of any two histories.
func (s *Survey) Rivals(ranking []Ranked) (found []*Redis) {
	best := s.RedisAt(ranking[0].Host)
	if s.MayRefuse(best.Host) {
		return nil // Without them, Sentinel might have no replica to promote.
	}
	for i := range s.Redis {
		other := &s.Redis[i]
		isComparable := best.Stream.Covers(other.Stream) || other.Stream.Covers(best.Stream)
		if other.Host != best.Host && other.IsReplica() && best.IsEligible() && other.IsEligible() && !isComparable && other.ReplicaOffset >= best.ReplicaOffset {
			found = append(found, other)
		}
	}
	return found
}

// missesWithdrawal reports whether the Sentinel on host may still promote a replica that has become ineligible.
func (s *Survey) missesWithdrawal(host string) bool {
	return slices.ContainsFunc(s.SentinelAt(host).Replicas, func(seen KnownNode) bool {
		redis := s.RedisAt(seen.Host)
		return seen.MayBePromoted() && redis.IsReplica() && !redis.IsEligible()
	})
}

// runnerUpOffset returns the highest offset of the eligible candidates that got less from the lost primary than the best one. While
// that has a link, the offsets may still grow, and Sentinel might never see a lead.
func (s *Survey) runnerUpOffset(ranking []Ranked) (offset int, hasLead bool) {
	for _, each := range ranking {
		best, other := s.RedisAt(ranking[0].Host), s.RedisAt(each.Host)
		if best.Link != LinkUp && other.IsEligible() && other.ReplicaOffset < best.ReplicaOffset {
			offset, hasLead = max(offset, other.ReplicaOffset), true
		}
	}
	return offset, hasLead
}

// ReadySentinels returns those of hosts whose Sentinels may be asked to fail over now. A Sentinel chooses by its last INFO replies,
// so it must have seen each withdrawal, and any lead of the best candidate.
func (s *Survey) ReadySentinels(hosts []string, ranking []Ranked) []string {
	ready := slices.DeleteFunc(slices.Clone(hosts), s.missesWithdrawal)
	runnerUp, hasLead := s.runnerUpOffset(ranking)
	if !hasLead {
		return ready
	}
	bestSeenBy := func(host string) KnownNode {
		seen, _ := s.SentinelAt(host).Replica(ranking[0].Host)
		return seen
	}
	// The next INFO of a fit Sentinel is worth the wait: any other would promote a worse replica, or act seconds later.
	isFit := func(host string) bool { return bestSeenBy(host).MayBePromoted() && !s.SentinelAt(host).IsInTilt }
	hasFit := slices.ContainsFunc(hosts, isFit)
	return slices.DeleteFunc(ready, func(host string) bool {
		seen := bestSeenBy(host)
		return hasFit && !isFit(host) || seen.MayBePromoted() && seen.Offset <= runnerUp
	})
}
