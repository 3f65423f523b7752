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

// Rivals returns the candidates that Sentinel could prefer to the best one, because it compares the offsets of any two histories.
func (s *Survey) Rivals(ranking []Ranked) (found []*Redis) {
	best := s.RedisAt(ranking[0].Host)
	if s.MayRefuse(best.Host) {
		return nil // Without them, Sentinel might have no replica to promote.
	}
	for _, each := range ranking[1:] {
		other := s.RedisAt(each.Host)
		isComparable := best.Stream.Covers(other.Stream) || other.Stream.Covers(best.Stream)
		if best.IsEligible() && other.IsEligible() && !isComparable && other.ReplicaOffset >= best.ReplicaOffset {
			found = append(found, other)
		}
	}
	return found
}

// MissesWithdrawal reports whether the Sentinel on host may still promote a replica that has become ineligible.
func (s *Survey) MissesWithdrawal(host string) bool {
	return slices.ContainsFunc(s.SentinelAt(host).Replicas, func(seen KnownNode) bool {
		redis := s.RedisAt(seen.Host)
		return seen.MayBePromoted() && redis.IsReplica() && !redis.IsEligible()
	})
}

// MissesLead reports whether the Sentinel on host has yet to learn that the best candidate got more from the lost primary than
// another. A requested failover chooses by INFO replies that are up to a second old.
func (s *Survey) MissesLead(host string, ranking []Ranked) bool {
	if len(ranking) < 2 {
		return false
	}
	best := s.RedisAt(ranking[0].Host)
	seen, _ := s.SentinelAt(host).Replica(best.Host)
	return best.Link != LinkUp && seen.MayBePromoted() && slices.ContainsFunc(ranking[1:], func(each Ranked) bool {
		other := s.RedisAt(each.Host)
		return other.IsEligible() && seen.Offset <= other.ReplicaOffset && other.ReplicaOffset < best.ReplicaOffset
	})
}
