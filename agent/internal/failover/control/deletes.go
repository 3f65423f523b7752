package control

import (
	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// The pops of small items can use up the volume before a rewrite fits, and a single unit has no replica to hand over to. So it
// suspends its AOF behind the fence, and then serves what Redis allows at maxmemory. It is fenced again for the first rewrite that
// fits. Until that is complete, the old files stay as they are, and a restart undoes those deletes.

type deletesMemory struct {
	isTrapped   bool // only deletes can free the volume, and it has no room for them
	areUnstored bool // the AOF was suspended for them, and no new one is complete yet
}

// RefusesAllGrowth reports whether maxmemory must be so low that no delete can make room for a write.
func (m Memory) RefusesAllGrowth() bool { return m.deletes.isTrapped || m.deletes.areUnstored }

// watchDeletes suspends the AOF of a single unit that is trapped.
func (t *tick) watchDeletes() {
	v, r, m, rewrite := t.Volume, &t.Redis, &t.Memory.deletes, &t.Memory.volume.rewrite
	if r.Reply != topology.Replied {
		return
	}
	m.areUnstored = m.areUnstored && t.Cluster.Persists() && !r.HasCompleteAOF()
	// The rewrite at the end must free the limit, and needs a little room itself.
	mayEnd := v.FileBytes >= 2*t.fullBelow() && !t.isVolumeExhausted()
	m.isTrapped = t.mayServeDeletes() && rewrite.stopsGrowth && v.FreeBytes < t.fullBelow() && mayEnd
	switch {
	case !t.mayServeDeletes() || !r.IsFenced() || !t.refusesAllGrowth() || r.HasFork():
		return
	case m.areUnstored && r.AOFEnabled && r.LastAOFRewrite == topology.WriteFailed:
		rewrite.sample = sample{} // Redis would repeat that rewrite for ever.
	case !m.isTrapped || m.areUnstored || t.needsMeasurement() || t.rewriteFits(t.dataBytes()):
		return
	case !t.Memory.HasSuspendedAOF() && t.since(rewrite.rewritingAt) < rewriteGrace:
		return
	}
	m.areUnstored = true
	t.suspendAOF("volume: the append-only file is suspended, so that clients can delete; a restart undoes their deletes")
	t.emit(Action{Kind: NotifyCharm})
}

// mayServeDeletes reports whether this is a single primary that may acknowledge a delete without storing it.
func (t *tick) mayServeDeletes() bool {
	c, r := t.Cluster, &t.Redis
	isBusy := r.IsLocked || t.Memory.restore.isActive || t.Memory.StandbyEpoch.IsReadOnly()
	isSound := r.IsPrimary() && r.SyncState() == topology.HasData && !r.HasDiskError
	return c.IsSingleUnit() && c.Persists() && c.Persistence != config.Durable && isSound && !isBusy
}

// refusesAllGrowth reports whether package memory has followed RefusesAllGrowth. It leaves an operator's maxmemory alone.
func (t *tick) refusesAllGrowth() bool { return t.Redis.MaxMemory == 1 && !t.Redis.MayEvict }

// servesDeletes reports whether the full volume and the suspended AOF are no reasons for a fence.
func (t *tick) servesDeletes() bool {
	isSuspended := t.Memory.deletes.areUnstored && !t.Redis.AOFEnabled
	return isSuspended && t.mayServeDeletes() && t.refusesAllGrowth() && !t.rewriteFits(t.dataBytes())
}
