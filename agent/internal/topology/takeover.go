package topology

import (
	"slices"

	"pod-agent/internal/config"
)

// Verdict says whether a replica can take over as primary: either Fit, or the first check that failed. The charm has the same
// checks in Python, and both implementations are tested against tests/contract/take_over.json.
type Verdict string

const (
	Fit                 Verdict = "fit"
	Unreachable         Verdict = "silent"
	AlreadyPrimary      Verdict = "primary"
	HasOtherPrimary     Verdict = "follows-another"
	NotInSync           Verdict = "not-in-sync"
	NotEligible         Verdict = "not-eligible"
	SentinelUnreachable Verdict = "sentinel-silent"
	SentinelDisagrees   Verdict = "sentinel-disagrees"
	SentinelBehind      Verdict = "sentinel-behind"
	Stopping            Verdict = "stopping"
)

// HasDataOnVolume is IsPersisted for a replica, whose agent says whether a running rewrite is the first.
func (r *Redis) HasDataOnVolume(c *config.Cluster) bool {
	return r.IsPersisted(c) || r.AOFEnabled && r.IsRoutineRewrite
}

// MayBeHandedOverTo reports whether this replica has the data safely enough for a handover. With fewer than three units no write
// guard counts a replica, so it has priority 0 until a handover makes it eligible.
func (r *Redis) MayBeHandedOverTo(c *config.Cluster) bool {
	return r.IsEligible() || !c.HasGuard() && r.Link == LinkUp && r.HasDataOnVolume(c) && !r.LacksVolume && !r.HasDiskError
}

// EvaluateTarget decides whether a replica can take over as primary. source is the host of the current primary.
func EvaluateTarget(c *config.Cluster, info Redis, source string, sentinels []Sentinel) Verdict {
	own := slices.IndexFunc(sentinels, func(s Sentinel) bool { return s.Host == info.Host })
	switch {
	case info.IsPrimary():
		return AlreadyPrimary
	case !info.IsReplica():
		return Unreachable
	case info.PrimaryHost != source:
		return HasOtherPrimary
	case info.Link != LinkUp:
		return NotInSync
	case !info.MayBeHandedOverTo(c):
		return NotEligible
	case own < 0:
		return SentinelUnreachable
	case !sentinels[own].IsSteady(source):
		return SentinelDisagrees
	case sentinels[own].Epoch != LatestEpoch(sentinels):
		return SentinelBehind
	case info.IsStopping:
		return Stopping
	}
	return Fit
}

// PromotesOnly reports whether target is the only replica that a Sentinel would promote. Other units must be down or have
// replica-priority 0. External replicas, which the agent cannot configure, only need a higher priority number than the target.
func PromotesOnly(c *config.Cluster, s Sentinel, target string) bool {
	known, isKnown := s.Replica(target)
	competes := func(r KnownNode) bool {
		return r.Host != target && r.MayBePromoted() && (c.IsUnit(r.Host) || r.Priority <= known.Priority)
	}
	return isKnown && known.MayBePromoted() && !slices.ContainsFunc(s.Replicas, competes)
}
