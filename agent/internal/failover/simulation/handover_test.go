package simulation

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/topology"
)

// handover models package handover, with one attempt for each call.
type handover struct {
	*task
	source, target, executor *unit
	candidates               []string
	epoch, savedGuard        int
}

// whileLocked runs body with the handover lock of a primary, if that is free.
func (t *task) whileLocked(primary *unit, body func()) {
	own := &lock{id: t.newID(), holder: t, pingedAt: t.now}
	if t.redisSays(primary, func(r *redis) bool {
		isFree := !r.isHandingOver()
		r.locks = append(r.locks, own)
		return isFree
	}) {
		body()
	}
	t.releaseLocks()
}

func (t *task) releaseLocks() {
	for _, u := range t.units {
		if r := u.redis; r != nil {
			r.locks = slices.DeleteFunc(r.locks, func(l *lock) bool { return l.holder == t })
		}
	}
}

// prepareHandover returns nil if no replica can take over.
func (t *task) prepareHandover(source *unit) *handover {
	sentinels := t.survey().Sentinels
	h := &handover{task: t, source: source, epoch: topology.LatestEpoch(sentinels)}
	for _, host := range t.cluster.Others(source.host) {
		r := t.readRedis(t.at(host))
		if topology.EvaluateTarget(host, r.Info, source.host, sentinels, func() bool { return r.IsStopping }) == topology.Fit {
			h.candidates = append(h.candidates, host)
		}
	}
	if len(h.candidates) == 0 {
		return nil
	}
	slices.Reverse(h.candidates)
	h.target, h.executor = t.at(oneOf(t.world, h.candidates...)), t.at(control.Executors(source.host, h.candidates, sentinels)[0])
	return h
}

func (t *task) handOver(source *unit) {
	t.whileLocked(source, func() {
		h := t.prepareHandover(source)
		if h == nil || !t.redisSays(source, (*redis).isPrimary) || !t.onRedis(source, func(r *redis) { h.savedGuard = r.guard }) {
			return
		}
		if t.note("handover starts, to", h.target); !h.singleOutTarget() || !h.switchOver() {
			t.note("handover is aborted")
			h.restorePriorities(config.Without(h.candidates, h.target.host), source)
			t.onRedis(h.target, func(r *redis) { r.guard = t.cluster.MinReplicas })
		}
	})
}

func (h *handover) singleOutTarget() bool {
	for _, host := range h.cluster.Others(h.source.host, h.target.host) {
		h.onRedis(h.at(host), (*redis).withdraw)
	}
	h.onRedis(h.target, func(r *redis) { r.guard = 0 })
	return h.poll(config.SentinelWait, func() bool {
		s := h.readSentinel(h.executor)
		seen, _ := s.Replica(h.target.host)
		return h.isReady(s) && 650 <= seen.InfoAgeMS && seen.InfoAgeMS <= 800
	})
}

func (h *handover) isReady(s topology.Sentinel) bool {
	return s.IsSteady(h.source.host) && s.Epoch == h.epoch && topology.PromotesOnly(h.cluster, s, h.target.host)
}

// switchOver returns false if the primary has certainly not changed.
func (h *handover) switchOver() bool {
	pausedAt := h.now
	h.note("handover pauses writes")
	mayFailOver := h.poll(h.cluster.Limits.CatchUpTimeout, h.hasCaughtUp) && h.isReady(h.readSentinel(h.executor)) &&
		!h.readRedis(h.target).IsStopping
	if mayFailOver {
		h.onSentinel(h.executor, func(s *sentinel) { mayFailOver = s.force() })
	}
	if mayFailOver {
		if primary := h.awaitOutcome(); primary == nil {
			return true
		} else if primary != h.source {
			h.finish(primary)
			return true
		}
	}
	h.endPause(h.source, pausedAt, h.savedGuard)
	return false
}

// endPause leaves a fence if the pause was so long that the Sentinels may be failing over.
func (t *task) endPause(primary *unit, pausedAt instant, guard int) {
	if t.since(pausedAt) <= t.cluster.Pause() {
		t.onRedis(primary, func(r *redis) { r.guard = guard })
	}
	t.onRedis(primary, func(r *redis) { r.isPaused = false })
}

func (h *handover) hasCaughtUp() bool {
	var offset int64
	return h.redisSays(h.source, func(r *redis) bool {
		r.suspend()
		offset = r.stream.Offset
		return r.isPrimary()
	}) && h.redisSays(h.target, func(r *redis) bool { return r.follows(h.source) && r.stream.Offset == offset })
}

func (h *handover) awaitOutcome() (primary *unit) {
	h.poll(config.SentinelWait, func() bool {
		if host, hasChosen := h.readSentinel(h.executor).Chosen(); hasChosen && (host == h.source.host || h.redisSays(h.at(host), (*redis).isPrimary)) {
			primary = h.at(host)
		} else {
			h.onRedis(h.source, func(r *redis) { primary = r.primary })
		}
		return primary != nil
	})
	return primary
}

func (h *handover) finish(primary *unit) {
	h.onRedis(h.source, (*redis).withdraw)
	redirectedAt := h.now + 1300*ms + h.upTo(second)
	h.restoreGuard(primary)
	h.restorePriorities(config.Without(h.candidates, primary.host), primary)
	h.sleep(redirectedAt - h.now)
	h.onRedis(h.source, func(r *redis) {
		r.demote(primary)
		r.guard = h.savedGuard
	})
	h.note("handover is done")
	if h.restoreGuard(primary); !h.readRedis(h.source).IsStopping {
		h.restorePriorities([]string{h.source.host}, primary)
	}
}

func (h *handover) restoreGuard(primary *unit) {
	h.poll(h.cluster.Limits.SyncTimeout, func() bool {
		return h.redisSays(primary, func(r *redis) bool {
			r.guard = max(r.guard, min(r.goodReplicas(), h.cluster.MinReplicas))
			return r.guard >= min(len(h.candidates), h.cluster.MinReplicas)
		})
	})
}

func (h *handover) restorePriorities(replicas []string, primary *unit) {
	h.poll(h.cluster.Limits.SyncTimeout, func() bool {
		replicas = slices.DeleteFunc(replicas, func(host string) bool {
			if !h.redisSays(h.at(host), func(r *redis) bool { return r.follows(primary) && r.isStreaming() && r.isPersisted() }) {
				return false
			} else if primary != h.source {
				h.restoreGuard(primary)
			}
			return (primary == h.source || !h.readRedis(primary).IsLocked) && h.onRedis(h.at(host), func(r *redis) { r.priority = config.Eligible })
		})
		return len(replicas) == 0
	})
}
