package control

import "time"

// oomHold is how long a primary counts as full after it has refused a write. It spans the pauses of a client that retries.
const oomHold = 30 * time.Second

type oomMemory struct {
	errors     int // the count of OOM replies at the last tick
	refusedAt  time.Time
	isReported bool
}

// watchMaxMemory tells the charm when the primary begins and ceases to refuse writes at maxmemory.
//
// It counts the refusals, because used_memory does not show them: a request counts towards maxmemory only until it is refused.
// Far below maxmemory, the cause of a refusal is the size of that one request.
func (t *tick) watchMaxMemory() {
	r, m := &t.Redis, &t.Memory.oom
	if r.OOMErrors > 0 && r.OOMErrors != m.errors {
		m.refusedAt = t.now
	}
	m.errors = r.OOMErrors
	isForVolume := t.since(t.Memory.volume.rewrite.stoppedAt) < rewriteGrace // Package memory reports that itself.
	if isNearLimit := r.MaxMemory > 0 && r.UsedMemory >= r.MaxMemory/10*9; !isNearLimit || !r.IsPrimary() || isForVolume {
		m.refusedAt = time.Time{}
	}
	isFull := t.since(m.refusedAt) < oomHold
	if isFull && !m.isReported {
		t.emit(Action{Kind: ReportMemoryFull}.warn("memory: Redis refuses writes at maxmemory", "maxmemory", r.MaxMemory))
	} else if !isFull && m.isReported {
		t.emit(Action{Kind: ReportMemoryFree}.info("memory: Redis no longer refuses writes at maxmemory"))
	}
	m.isReported = isFull
}
