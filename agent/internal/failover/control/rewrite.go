package control

import (
	"time"

	"pod-agent/internal/topology"
)

// Only a rewrite shortens the AOF, and it needs room for the data beside the old file. These rules rewrite while that fits. Once
// it does not, they stop growth, so that the rest of the volume is left for the deletes that make it fit again.

const (
	// Redis deletes the old AOF in the background, so the space may become free after the rewrite has ended.
	rewriteGrace = time.Second
	// Redis starts its own rewrites without regard to the volume, so it may do so only with this much to spare.
	autoRewriteMargin = 64 << 20
	// Clients are slowed for a full replica only this long. After that, its stop and a full sync cost them less.
	maxSlowMeasurement = 5 * time.Second
)

// sample is the size of the data on disk at one moment. The zero value describes an empty Redis.
type sample struct {
	diskBytes, memoryBytes, aofBytes int64
	deletedBytes                     int64 // the most by which the data in memory has been smaller since
}

func (s sample) scaledTo(memoryBytes int64) int64 {
	if memoryBytes == s.memoryBytes {
		return s.diskBytes
	}
	return int64(float64(s.diskBytes) * float64(memoryBytes) / float64(s.memoryBytes))
}

type rewriteMemory struct {
	sample     sample
	pending    sample // what was known when the running measurement began
	measuredAt time.Time
	retryAt    time.Time     // of a measurement that has failed
	retryPause time.Duration // before that
	baseBytes  int64         // of the AOF at the last tick
	idleMemory int64         // the data in memory at the last tick without a rewrite; 0 if Redis had not loaded it
	started    sample        // what was known when the running rewrite began; zero if there is none that should fit

	rewritingAt time.Time     // when a rewrite was last running or about to start
	fittingAt   time.Time     // when one that should fit was last running
	pause       time.Duration // before the next rewrite, if the last one has not freed the space
	stoppedAt   time.Time     // when growth was last stopped
	slowedAt    time.Time     // when writes were last slowed

	isShort, stopsGrowth, allowsAutoRewrites bool
}

// StopsGrowth reports whether a primary must refuse what adds data. On a full volume the fence usually does that, and unlike
// maxmemory it admits transactions that only read.
func (m Memory) StopsGrowth() bool {
	return m.volume.rewrite.stopsGrowth && !m.LacksVolume() || m.RefusesAllGrowth()
}

// AllowsAutoRewrites reports whether the volume has room for any rewrite that Redis may start by itself.
func (m Memory) AllowsAutoRewrites() bool { return m.volume.rewrite.allowsAutoRewrites }

// IsShortOfRoom reports whether growth may soon stop if this unit were the primary. A rewrite can make that true for a moment.
func (m Memory) IsShortOfRoom() bool { return m.volume.rewrite.isShort }

// stopBelow returns the free space below which growth may stop.
func (s Space) stopBelow() int64 { return s.SizeBytes / 5 }

// watchRewrites measures the data, rewrites the AOF, and stops growth.
func (t *tick) watchRewrites() {
	v, m, r := t.Volume, &t.Memory.volume.rewrite, &t.Redis
	if t.fullBelow() == 0 {
		*m = rewriteMemory{allowsAutoRewrites: true}
		return
	} else if !r.HasCompleteAOF() {
		m.rewritingAt = t.now
	}
	if r.Reply != topology.Replied {
		return
	}
	t.takeSample()
	if r.SyncState() != topology.HasData {
		m.allowsAutoRewrites = false
		return
	}
	size := t.dataBytes()
	// Writes continue during a rewrite, and the first may be ended for lack of memory.
	needed := 2*size + 2*t.fullBelow()
	m.allowsAutoRewrites = v.FreeBytes >= needed+autoRewriteMargin

	isSettled := t.isSpaceSettled()
	m.isShort = v.FreeBytes < min(size+t.fullBelow()*3/2, v.SizeBytes/4)
	if m.stopsGrowth = m.isShort && v.FreeBytes < v.stopBelow() && (isSettled || m.stopsGrowth); m.stopsGrowth {
		m.stoppedAt = t.now
	}

	switch {
	case r.AOFRewriting:
		t.keepRoomDuringRewrite(size)
	case r.IsLocked:
	case r.HasFork() || r.AOFRewriteDue:
		t.keepRoomDuringFork(size)
	case t.needsMeasurement():
		t.slowWritesIf(t.isRoomTight(t.likelyBytes()))
		if !isSettled {
			t.again(urgent)
		} else if t.since(m.measuredAt) >= minVolumeRetry {
			m.pending, m.measuredAt = sample{memoryBytes: int64(r.DatasetMemory), aofBytes: v.FileBytes}, t.now
			t.do(Action{Kind: MeasureData})
		}
	case r.AOFEnabled && v.FreeBytes < max(needed, v.FileBytes/2):
		t.rewriteIfUseful(size)
	default:
		m.pause = 0
	}
	// A replica has no fence. It would use up a full volume before the measurement lets it replace its AOF.
	isFullReplica := r.IsReplica() && r.AOFEnabled && v.FreeBytes < t.fullBelow()
	if isFullReplica && t.isMeasuring() && t.since(m.measuredAt) < maxSlowMeasurement {
		t.slowWrites()
	}
}

func (t *tick) isMeasuring() bool {
	return t.needsMeasurement() && !t.Memory.volume.rewrite.measuredAt.IsZero()
}

// isSpaceSettled reports whether the last rewrite ended long enough ago for its space to count as free again.
func (t *tick) isSpaceSettled() bool {
	return !t.Redis.AOFEnabled || t.since(t.Memory.volume.rewrite.rewritingAt) >= rewriteGrace
}

// takeSample notes the size of each new base file, and the result of each measurement.
func (t *tick) takeSample() {
	v, m, r := t.Volume, &t.Memory.volume.rewrite, &t.Redis
	switch {
	case r.SyncState() != topology.HasData: // Other data may follow.
		m.sample, m.started, m.idleMemory, m.measuredAt = sample{}, sample{}, 0, time.Time{}
	case v.BaseBytes != m.baseBytes && v.BaseBytes > 0 && m.idleMemory > 0:
		m.sample, m.measuredAt = sample{v.BaseBytes, m.idleMemory, v.BaseBytes, 0}, time.Time{}
	case v.MeasuredBytes > 0 && !m.measuredAt.IsZero():
		m.sample, m.measuredAt = sample{v.MeasuredBytes, m.pending.memoryBytes, m.pending.aofBytes, 0}, time.Time{}
		m.retryPause = 0
	case v.HasFailedMeasurement:
		m.retryPause = nextVolumeRetry(m.retryPause)
		m.retryAt = t.now.Add(m.retryPause)
	case m.started != sample{} && r.HasCompleteAOF() && r.LastAOFRewrite == topology.WriteFailed:
		m.sample = sample{} // It may have been wrong.
	}
	m.sample.deletedBytes = max(m.sample.deletedBytes, m.sample.memoryBytes-int64(r.DatasetMemory))
	if m.baseBytes = v.BaseBytes; r.SyncState() == topology.HasData && !r.AOFRewriting {
		m.idleMemory, m.started = int64(r.DatasetMemory), sample{}
	}
}

// dataBytes returns how large a new AOF would be. What has been added since the sample counts as if it did not compress.
func (t *tick) dataBytes() int64 { return t.dataBytesBy(t.Memory.volume.rewrite.sample) }

func (t *tick) dataBytesBy(s sample) int64 {
	kept := min(s.memoryBytes-s.deletedBytes, int64(t.Redis.DatasetMemory))
	grown := int64(t.Redis.DatasetMemory) - kept
	if t.Redis.AOFEnabled {
		grown = min(grown, max(0, t.Volume.FileBytes-s.aofBytes))
	}
	return s.scaledTo(kept) + grown
}

// likelyBytes is like dataBytes, if what has been added compresses as well as the sample. No rewrite relies on that.
func (t *tick) likelyBytes() int64 {
	s := t.Memory.volume.rewrite.sample
	if s.memoryBytes == 0 {
		return t.dataBytes()
	}
	return min(t.dataBytes(), s.scaledTo(int64(t.Redis.DatasetMemory)))
}

// mostDataBytes returns how large a file with the data of another unit can be.
func mostDataBytes(other *topology.Redis) int64 {
	if other.AOFEnabled && other.AOFBytes > 0 {
		return int64(min(other.DatasetMemory, other.AOFBytes))
	}
	return int64(other.DatasetMemory)
}

// needsMeasurement reports whether the rules wait for a measurement. After one has failed, they go by dataBytes until the next.
func (t *tick) needsMeasurement() bool {
	return t.isSizeInDoubt() && !t.now.Before(t.Memory.volume.rewrite.retryAt)
}

// isSizeInDoubt reports whether a rewrite may or may not fit, and the data has changed too much since the sample to tell.
func (t *tick) isSizeInDoubt() bool {
	v, r, s := t.Volume, &t.Redis, t.Memory.volume.rewrite.sample
	if t.fullBelow() == 0 || r.SyncState() != topology.HasData {
		return false
	} else if most := t.dataBytesBy(sample{}); most < t.fullBelow() || t.rewriteFits(most) {
		return false
	}
	grown, step := int64(r.DatasetMemory)-s.memoryBytes, max(s.memoryBytes/4, t.fullBelow())
	mayCompress := t.dataBytes()-t.likelyBytes() > t.fullBelow() && t.isRewriteUseful(t.likelyBytes())
	hasChanged := s == sample{} || grown > step || v.FileBytes-s.aofBytes > v.SizeBytes/8 || mayCompress
	return -grown > step || hasChanged && !t.rewriteFits(t.dataBytes())
}

// rewriteFits reports whether a new AOF of that size can be written without making the volume full, unless it is full already.
// Then it must leave some of the rest, since files take whole blocks.
func (t *tick) rewriteFits(size int64) bool {
	v := t.Volume
	return t.spareBeside(size) > 0 || v.FreeBytes < t.fullBelow() && t.rewriteFreesSpace(v.FileBytes, size+v.FreeBytes/8)
}

// rewriteFreesSpace reports whether a new AOF fits beside the old one, and is so much smaller that it is worth a fork. Less is
// enough if the next writes would leave no room for it.
func (t *tick) rewriteFreesSpace(aofBytes, size int64) bool {
	spare := t.Volume.FreeBytes - size
	return spare > 0 && aofBytes-size >= max(t.fullBelow(), min(size/4, spare-t.fullBelow()))
}

func (t *tick) isRewriteUseful(size int64) bool {
	return t.rewriteFits(size) && t.rewriteFreesSpace(int64(t.Redis.AOFBytes), size)
}

func (t *tick) rewriteIfUseful(size int64) {
	v, m, r := t.Volume, &t.Memory.volume.rewrite, &t.Redis
	// If the last rewrite has not failed, and the file has grown since, the next need not wait.
	if r.LastAOFRewrite != topology.WriteFailed && int64(r.AOFBytes-r.AOFBaseBytes) >= t.fullBelow() {
		m.pause = min(m.pause, rewriteGrace)
	}
	switch {
	case !t.isRewriteUseful(size):
		m.pause = 0
	case r.HasDiskError:
		// The writes that Redis could not append would be in the new AOF twice.
	case t.since(m.rewritingAt) >= m.pause:
		m.rewritingAt, m.pause, m.started = t.now, nextVolumeRetry(m.pause), sample{diskBytes: size, aofBytes: v.FileBytes}
		m.fittingAt = t.now
		t.do(Action{Kind: RewriteAOF}.info("volume: the append-only file is rewritten to free space", "free_bytes", v.FreeBytes))
	case m.pause <= rewriteGrace:
		t.slowWritesIf(t.isRoomTight(size))
	}
}

// spareBeside returns how much may still be written before a new AOF of that size no longer fits.
func (t *tick) spareBeside(size int64) int64 { return t.Volume.FreeBytes - t.fullBelow() - size }

// keepRoomDuringRewrite keeps the writes that arrive during a rewrite from taking the space that it has yet to fill.
func (t *tick) keepRoomDuringRewrite(size int64) {
	v, m := t.Volume, &t.Memory.volume.rewrite
	if m.started == (sample{}) && t.spareBeside(size-v.RewrittenBytes) > 0 { // Redis or an operator has begun it.
		m.started = sample{diskBytes: size, aofBytes: v.FileBytes}
	}
	if m.started != (sample{}) {
		m.fittingAt = t.now
		spare := t.spareBeside(max(0, m.started.diskBytes-v.RewrittenBytes))
		t.slowWritesIf(spare < min(v.FileBytes-m.started.aofBytes, 2*t.fullBelow()))
	}
}

// keepRoomDuringFork keeps writes from taking the space of a rewrite that must wait for another fork.
func (t *tick) keepRoomDuringFork(size int64) {
	v, m, r := t.Volume, &t.Memory.volume.rewrite, &t.Redis
	switch {
	case !r.AOFEnabled:
	case t.isMeasuring():
		// A rewrite may turn out to fit. It would free what is overwritten, and part of what the data grows by if that compresses.
		overwritten := v.FileBytes - m.pending.aofBytes - max(0, int64(r.DatasetMemory)-m.pending.memoryBytes)
		t.slowWritesIf(overwritten > t.fullBelow()/2 && t.rewriteFits(m.sample.diskBytes) || t.isRoomTight(t.likelyBytes()))
	case !r.IsMaster() && len(t.Cluster.Peers) > 2: // It can replace its AOF, so clients need not wait for its backup.
	default:
		t.slowWritesIf(t.isRoomTight(size))
	}
}

// isRoomTight reports whether the next writes may take the room of a useful rewrite of that size.
func (t *tick) isRoomTight(size int64) bool {
	return t.Redis.AOFEnabled && t.isRewriteUseful(size) && t.spareBeside(size) < 2*t.fullBelow()
}

func (t *tick) slowWritesIf(isTight bool) {
	if isTight && !t.Memory.StopsGrowth() && !t.lacksVolume() {
		t.slowWrites()
	}
}

func (t *tick) slowWrites() {
	if !t.Memory.StandbyEpoch.IsReadOnly() {
		m := &t.Memory.volume.rewrite
		if t.since(m.slowedAt) >= minVolumeRetry {
			t.emit(Action{Kind: Log}.info("volume: writes are slowed, so that the rewrite fits"))
		}
		m.slowedAt = t.now
		t.emit(Action{Kind: SlowWrites})
		t.again(urgent)
	}
}
