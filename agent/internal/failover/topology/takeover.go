package topology

import (
	"slices"

	"pod-agent/internal/config"
)

// Verdict is Fit, or the first thing that keeps a replica from taking over. The charm has the same rule, and both are tested by
// tests/contract/take_over.json.
type Verdict string

const (
	Fit               Verdict = "fit"
	Silent            Verdict = "silent"
	AlreadyPrimary    Verdict = "primary"
	FollowsAnother    Verdict = "follows-another"
	NotInSync         Verdict = "not-in-sync"
	NotEligible       Verdict = "not-eligible"
	SentinelSilent    Verdict = "sentinel-silent"
	SentinelDisagrees Verdict = "sentinel-disagrees"
	SentinelBehind    Verdict = "sentinel-behind"
	Stopping          Verdict = "stopping"
)

// JudgeTarget says whether the Redis of host may be the target of a handover from source. Eligible implies that its append-only
// file has all data. isStopping costs a request, so it is called last, and only if it matters.
func JudgeTarget(host string, info Info, source string, sentinels []Sentinel, isStopping func() bool) Verdict {
	own := slices.IndexFunc(sentinels, func(s Sentinel) bool { return s.Host == host })
	switch {
	case info.IsPrimary():
		return AlreadyPrimary
	case !info.IsReplica():
		return Silent
	case info.PrimaryHost != source:
		return FollowsAnother
	case info.Link != LinkUp:
		return NotInSync
	case !info.IsEligible():
		return NotEligible
	case own < 0:
		return SentinelSilent
	case !sentinels[own].IsSteady(source):
		return SentinelDisagrees
	case sentinels[own].Epoch != LatestEpoch(sentinels):
		return SentinelBehind
	case isStopping():
		return Stopping
	}
	return Fit
}

// PromotesOnly returns whether a Sentinel would promote the target, and no other replica. Every other unit has to be ineligible.
// The agent cannot do that to an outsider, which has to rank after the target.
func PromotesOnly(c *config.Cluster, s Sentinel, target string) bool {
	known, isKnown := s.Replica(target)
	competes := func(r KnownNode) bool {
		return r.Host != target && r.mayBePromoted() && (c.IsUnit(r.Host) || r.Priority <= known.Priority)
	}
	return isKnown && known.mayBePromoted() && !slices.ContainsFunc(s.Replicas, competes)
}
