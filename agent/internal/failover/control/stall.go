package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// A stalled Redis cannot be fenced: when it continues, it first acknowledges the requests that have queued up. So a primary that is
// only busy is not replaced while its process exists. The agent of each Sentinel extends that Sentinel's timer, and the primary's
// own agent ends the process before those timers expire.

const (
	// killTime is how much longer than the limit the Sentinels wait: one tick to notice the stall, and two requests that time out.
	killTime = 3 * time.Second
	// forever is the timer for a primary that no Sentinel may replace.
	forever = 24 * time.Hour
)

// BusyTimerMS returns Sentinel's down-after-milliseconds while the primary is busy.
func BusyTimerMS(c *config.Cluster) int {
	if !c.HasGuard() {
		return int(forever.Milliseconds())
	}
	return int((c.StallLimit() + killTime).Milliseconds())
}

// TimerMS returns the down-after-milliseconds that the local Sentinel should have. isBusy probes the primary.
//
// A Sentinel starts with a long timer, because pods do not find each other at first. It keeps that until it hears the primary.
func TimerMS(c *config.Cluster, s topology.Sentinel, isBusy func() bool) int {
	busyMS := BusyTimerMS(c)
	switch {
	case s.SilentMS == 0:
		return c.DownAfterMS
	case s.SilentMS < c.DownAfterMS/8 || s.SilentMS > busyMS:
	case isBusy():
		return busyMS
	case s.DownAfterMS == busyMS:
		return s.SilentMS + c.DownAfterMS // It has just died, been cut off or continued.
	}
	return min(s.DownAfterMS, busyMS+c.DownAfterMS) // The limit falls when a third unit joins, or down-after is lowered.
}

type stallMemory struct {
	repliedAt    time.Time
	isStalled    bool // the last request got no reply
	hasOutlasted bool
}

// hasOutlastedLimit reports whether the primary has just continued after a stall beyond the limit, as when its agent was frozen too.
// The Sentinels may be replacing it. That holds until it is fenced.
func (t *tick) hasOutlastedLimit() bool {
	m := &t.Memory.stall
	isLate := !m.repliedAt.IsZero() && t.since(m.repliedAt) > t.Cluster.StallLimit()+t.Cluster.Limits.CheckInterval
	mayBeReplaced := t.Cluster.HasGuard() && t.Redis.Guard > 0 // Without replicas, no majority may be there to lower the fence.
	return (isLate || m.hasOutlasted) && mayBeReplaced && t.Redis.IsPrimary() && !t.Redis.IsFenced()
}

// endStall kills a stalled primary that is about to be replaced: for the length of the stall, or because it was cut off too.
func (t *tick) endStall() {
	c, m := t.Cluster, &t.Memory
	// One timeout proves nothing: this agent may have been frozen with Redis.
	wasStalled := m.stall.isStalled
	if m.stall.isStalled = t.Redis.Reply == topology.Stalled; !m.stall.isStalled {
		return
	}
	t.again(urgent)
	peers := t.peers()
	if peers == nil {
		return
	} else if peers.SentinelAt(c.Host).Advertised == c.Host {
		m.local.role = topology.RolePrimary // Redis may have been promoted since its last reply.
	}
	silence := min(t.since(m.stall.repliedAt), t.since(t.Process.Started))
	isOverdue := wasStalled && c.HasGuard() && silence >= c.StallLimit()+c.Limits.CheckInterval
	hasCandidate := slices.ContainsFunc(peers.Redis, func(r topology.Redis) bool { return r.IsReplica() && r.IsEligible() })
	_, isReplaced := t.servingSuccessor(peers)
	if m.local.role == topology.RolePrimary && (isReplaced || hasCandidate && (isOverdue || IsBeingReplaced(c.Host, peers.Sentinels))) {
		t.do(Action{Kind: KillStalled}.
			warn("watch: this primary is stalled, and is killed so that it acknowledges nothing", "stalled", silence.Round(time.Second)))
	}
}
