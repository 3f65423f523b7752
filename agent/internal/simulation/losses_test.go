package simulation

import (
	"slices"
	"time"
)

// A rule names a case of docs/contribute/design/losses.md in which an acknowledged write may be lost. A lost write without a
// rule is a violation, whatever the faults were.
type rule string

// These depend on the state of the primary when it acknowledges the write.
const (
	noReplicaYet  rule = "a new primary is lost before its only replica, the old one, has attached"
	isolated      rule = "a partition isolates the primary"
	notYetFenced  rule = "Sentinel replaces the primary before its write guard is raised"
	outlasted     rule = "the primary's whole pod continues after a freeze beyond the limit"
	hidden        rule = "the Sentinel of a failover has not told the others"
	notYetDemoted rule = "the others have just learned of a hidden promotion, without persistence"
)

// These depend on the unit that becomes the primary without the write.
const (
	unreplicated rule = "the primary fails before it has sent its last write"
	staleReplica rule = "an eligible replica has missed writes"
	restarted    rule = "a replica restarts just before its promotion"
	rival        rule = "two Sentinels fail over at the same time"
	noneEligible rule = "no replica is eligible, and the primary stays away"
	noCopy       rule = "all units have stopped, without persistence"
)

const (
	untilFenced   = 1600 * ms  // from the start of a partition, if the primary's Sentinel sees it
	untilGuarded  = 4 * second // otherwise
	untilScripted = 1500 * ms  // from an event of a Sentinel, until its script has fenced or demoted the primary
	stallLimit    = 15 * second
)

// write is an acknowledged write. With its predecessors, it is also the dataset that resulted from it; nil is no data.
type write struct {
	previous *write
	number   int // of writes in the dataset
	at       instant
	by       *redis
	atRisk   rule
}

func (data *write) includes(other *write) bool {
	for data != nil && data.number > other.number {
		data = data.previous
	}
	return data == other
}

// missingFrom returns the writes since the application last settled that a dataset lacks.
func (w *world) missingFrom(data *write) (missing []*write) {
	for _, each := range slices.Backward(w.writes) {
		if each == data {
			data = data.previous
		} else {
			missing = append(missing, each)
		}
	}
	slices.Reverse(missing)
	return missing
}

// riskOfWrite returns the rule by which a write that this primary acknowledges now may be lost, if any.
func (r *redis) riskOfWrite() rule {
	cutOffFor, limit := r.since(r.replicatedAt), untilGuarded
	isReached := func(other *unit) bool { return other != r.unit && (r.sendsTo(other) || other.sendsTo(r.unit)) }
	if !slices.ContainsFunc(r.units, isReached) && r.sentinel.isRunning() && r.sentinel.upSince < r.replicatedAt && r.flakyUntil < r.replicatedAt {
		limit = untilFenced
	}
	switch {
	case r.hiddenPrimary() != nil && !(r.wasHeld && r.hiddenPrimary() == r.unit), !r.wasHeld && slices.ContainsFunc(r.units, (*unit).hidesPromotion):
		return hidden
	case r.isTarget && r.guard == 0 && r.since(r.promotedAt) <= 5*second:
		return noReplicaYet
	case r.since(r.deposedAt) <= untilScripted:
		return notYetFenced
	case r.isCutOff() && (r.cluster.HasGuard() || r.guard > 0) && cutOffFor <= limit:
		return isolated
	case r.isVolatile && r.since(r.revealedAt) <= untilScripted:
		return notYetDemoted
	}
	return ""
}

// noteRevelation runs before this Sentinel adopts a primary. It notes on the old one when it is the first to learn of a promotion
// that has stayed hidden. An undisturbed failover is known sooner: after one INFO, and a hello that is sent at once.
func (s *sentinel) noteRevelation(primary *unit) {
	old, promoted := s.primary.redis, primary.redis
	isLate := promoted == nil || s.since(promoted.promotedAt) > helloPeriod
	if old != nil && s.primary != primary && s.hiddenPrimary() == primary && isLate {
		old.revealedAt = s.now
	}
}

// riskOfQueuedWrite is riskOfWrite for a request that has waited through a stall.
func (r *redis) riskOfQueuedWrite() rule {
	isCut := func(other *unit) bool { return max(r.cutUntil[r.id][other.id], r.cutUntil[other.id][r.id]) > r.ranAt }
	switch {
	case r.frozenUntil > r.ranAt+stallLimit:
		return outlasted
	case slices.ContainsFunc(r.units, isCut):
		return isolated
	}
	return r.lastWrite.atRisk
}

// hidesPromotion reports whether the Sentinel of an unplanned failover has stalled between its promotion and the next INFO.
func (u *unit) hidesPromotion() bool {
	s := u.sentinel
	return s != nil && s.stage == awaitingPromotion && s.chosen.redis.isPrimary() && (!s.isRunning() || s.isInTilt()) && !s.isForced
}

// isCutOff reports whether a partition has kept this primary from enough replicas since its last fully replicated write.
func (r *redis) isCutOff() bool {
	return r.replicatedAt < r.now && slices.ContainsFunc(r.units, func(other *unit) bool {
		return max(r.cutUntil[r.id][other.id], r.cutUntil[other.id][r.id]) > r.replicatedAt
	})
}

// becomePrimary notes the rules for the writes that this Redis lacks.
func (r *redis) becomePrimary(by *sentinel) {
	isDown := !by.isForced || by.seesPrimaryDown() || !by.primary.redis.isRunning()
	for _, each := range r.missingFrom(r.data) {
		source := each.by
		hasFailed := isDown || source.unit.redis != source || source.isFull()
		switch {
		case each.atRisk != "":
		case r != by.chosenBy:
			each.atRisk = restarted
		case r.isAppointed:
			each.atRisk = noneEligible
		case source.promotedAt > 0 && !source.wasHeld && source.unit != by.primary && source.predecessor == by.primary:
			each.atRisk = rival
		case !hasFailed:
		case each == source.lastWrite:
			each.atRisk = unreplicated
		case r.wasEligibleAt(each.at), r.wasCutOffAsPrimary(each, by):
			each.atRisk = staleReplica
		}
	}
}

// wasEligibleAt reports whether this replica was eligible before a write, and Sentinel cannot know better yet [stale-info].
func (r *redis) wasEligibleAt(then instant) bool {
	return r.eligibleSince <= then+untilApplied && r.since(r.eligibleAt) <= 3*infoPeriod+failoverTimeout
}

// wasCutOffAsPrimary reports whether this is a former primary that was partitioned or frozen at a write, and an elected
// Sentinel still takes it for an eligible replica [stale-info].
func (r *redis) wasCutOffAsPrimary(missed *write, by *sentinel) bool {
	healedAt := max(r.cutUntil[r.id][missed.by.id], r.cutUntil[missed.by.id][r.id], r.frozenUntil, r.stalledUntil)
	return !by.isForced && by.servers[r.id].isPrimary && healedAt > missed.at
}

// startEmpty lets a primary begin without data, if no unit has any. A unit is single until its hook or its Sentinel knows another.
func (r *redis) startEmpty() {
	isKnown := func(u *unit) bool { return u != r.unit && u.hasCopy() && r.volume.sentinel.knowsRedis[u.id] }
	isSingle := len(r.cluster.PeersAndLeaving()) == 1 && len(r.planned) > 1 && !slices.ContainsFunc(r.units, isKnown)
	if r.isVolatile && isSingle || !slices.ContainsFunc(r.units, (*unit).hasCopy) {
		for _, each := range r.writes {
			each.atRisk = noCopy
		}
		r.data = &write{}
		r.confirmed = r.data
	}
}

func (u *unit) hasCopy() bool { return u.volume.aof != nil || u.redis != nil && u.redis.data != nil }

// checkLosses requires a rule for each lost write, and limits their number. A client writes once in each step.
func (w *world) checkLosses(data *write, limit time.Duration) {
	lost := w.missingFrom(data)
	for i, each := range lost {
		if each.atRisk == "" {
			w.fail("acknowledged writes are lost, and no rule allows it: %d in all, the first without a rule from %s on %s", len(lost), each.at-origin, each.by.unit)
		} else if i == 0 || lost[i-1].atRisk != each.atRisk {
			each.by.note("LOSS: " + string(each.atRisk))
		}
	}
	isCounted := func(each *write) bool {
		return each.atRisk != noCopy && (each.atRisk != noReplicaYet || len(w.planned) > 2)
	}
	if counted := time.Duration(count(lost, isCounted)) * step; counted > limit {
		w.fail("too many acknowledged writes are lost: %s of them, and %s are allowed", counted, limit)
	}
	w.writes, w.exposed = nil, nil
}

func count[T any](all []T, matches func(T) bool) (n int) {
	for _, each := range all {
		if matches(each) {
			n++
		}
	}
	return n
}
