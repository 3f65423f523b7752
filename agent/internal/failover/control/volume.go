package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
)

// A unit lacks its volume if that is nearly full, or if Redis has lately failed to write to it. As the primary it refuses writes
// and hands over. As a replica it is not eligible. With persistence off, only a full sync needs the volume.
//
//	free space is below   and then
//	config.FullBelow      the unit lacks its volume
//	an eighth of that     the reserve file is deleted; without one, a replica stops before a write fails
//
// The reserve is for a volume that fills up between two ticks. It leaves room for the writes that Redis still has in memory, for
// the state of Sentinel, and for the record of failover-quorum.

const (
	// Volumes of one size fill up together. This delay lets Sentinel see whether the replicas are full too.
	volumeHandoverDelay = 2500 * time.Millisecond
	// After Redis has failed to write, the unit lacks its volume for a pause that doubles with each failure, within these limits.
	minVolumeRetry, maxVolumeRetry = 5 * time.Second, 5 * time.Minute
)

type volumeMemory struct {
	hasJustFailed bool // Redis has exited or is being stopped, because it cannot write
	failedAt      time.Time
	pause         time.Duration
	freeAtFailure int64
	freeBytes     int64 // at measuredAt
	measuredAt    time.Time
	lacking       stopwatch
}

// watchVolume keeps the reserve, and remembers how the volume has changed.
func (t *tick) watchVolume() {
	v, m, r := t.Volume, &t.Memory.volume, &t.Redis
	if m.hasJustFailed && t.Process.Started.IsZero() { // By now, the temporary files of Redis are gone.
		if t.since(m.failedAt) > 2*maxVolumeRetry {
			m.pause = 0
		}
		m.pause = min(max(2*m.pause, minVolumeRetry), maxVolumeRetry)
		m.hasJustFailed, m.failedAt, m.freeAtFailure = false, t.now, v.FreeBytes
	}
	switch lacks, lacked := t.lacksVolume(), !m.lacking.since.IsZero(); {
	case lacks && !lacked:
		t.emit(Action{Kind: NotifyCharm}.warn("volume: it is full, or Redis cannot write to it", "free_bytes", v.FreeBytes))
	case lacked && !lacks:
		t.emit(Action{Kind: NotifyCharm}.info("volume: it is used again", "free_bytes", v.FreeBytes))
	}
	m.lacking.measure(t.lacksVolume(), t.now)

	room := v.FreeBytes - t.fullBelow()
	switch {
	case v.HasReserve && (t.isVolumeExhausted() || !t.Cluster.Persists()):
		t.do(Action{Kind: ReleaseReserve}.info("volume: the reserve is released"))
	case t.fullBelow() == 0:
		return
	case !v.HasReserve && room >= t.fullBelow():
		t.emit(Action{Kind: CreateReserve, Value: int(t.fullBelow() / 2)})
	}
	// Look again well before the volume is full. An AOF rewrite writes at the speed of the disk.
	if used := m.freeBytes - v.FreeBytes; room >= 0 && r.AOFRewriting && room < int64(r.UsedMemory) {
		t.again(urgent)
	} else if used > 0 {
		left := t.since(m.measuredAt).Seconds() * float64(room) / float64(used)
		t.again(max(urgent, time.Duration(min(left/4, 60)*float64(time.Second))))
	}
	m.freeBytes, m.measuredAt = v.FreeBytes, t.now
}

// fullBelow returns the free space below which the volume counts as full, or 0 if the space does not matter or is unknown.
func (t *tick) fullBelow() int64 {
	if !t.Cluster.Persists() || t.Volume.SizeBytes == 0 {
		return 0
	}
	return config.FullBelow(t.Volume.SizeBytes)
}

func (t *tick) lacksVolume() bool {
	return t.Volume.FreeBytes < t.fullBelow() || t.Cluster.Persists() && t.awaitsVolumeRetry()
}

// isVolumeExhausted reports whether the next writes may fail. A rewrite or a full sync frees its space again when it fails.
func (t *tick) isVolumeExhausted() bool {
	return t.Volume.FreeBytes < t.fullBelow()/8 && !t.Redis.AOFRewriting && !t.Redis.Syncing
}

// awaitsVolumeRetry reports whether Redis has lately failed to write, and the volume has gained no room since.
func (t *tick) awaitsVolumeRetry() bool {
	m := &t.Memory.volume
	return t.mayBackOff() && t.since(m.failedAt) < m.pause && t.Volume.FreeBytes < m.freeAtFailure+config.FullBelow(t.Volume.SizeBytes)
}

// mayBackOff reports whether a replica pauses after a failed write. Once persistence is off, it must first run to delete its AOF,
// and it keeps running if it has keys, which may become the last copy.
func (t *tick) mayBackOff() bool {
	return t.Volume.SizeBytes > 0 && (t.Cluster.Persists() || !t.Volume.HasAOF && !t.Redis.HasKeys)
}

// handOverIfVolumeLacks moves the primary role to an eligible replica.
func (t *tick) handOverIfVolumeLacks() {
	c, r, m := t.Cluster, &t.Redis, &t.Memory
	isTarget := func(each topology.KnownNode) bool { return each.Priority == config.Eligible && each.IsUp() }
	isDue := t.lacksVolume() && t.since(m.volume.lacking.since) >= volumeHandoverDelay && t.since(m.requestedAt) >= FailoverRetry
	// Sentinel itself replaces a primary that answers MISCONF.
	if isDue && !r.AOFRewriting && !t.Process.IsStopping && t.Sentinel.IsSteady(c.Host) && slices.ContainsFunc(t.Sentinel.Replicas, isTarget) {
		m.requestedAt = t.now
		t.do(Action{Kind: HandOver}.info("volume: a replica has become the primary"))
	}
}

// stopIfVolumeFails stops a replica that cannot store the data of its primary, and reports whether it does. Redis would crash at
// the first failed write, and would repeat a failed full sync every second.
func (t *tick) stopIfVolumeFails() (isStopping bool) {
	if v := t.Volume; t.Redis.Link == topology.LinkUp && !v.HasReserve && t.isVolumeExhausted() {
		// While no writes arrive, this replica can serve reads.
		primary := t.primary()
		isStopping = primary != nil && primary.IsPrimary() && (!primary.IsFenced() || primary.ReplicatesSource)
	} else if t.Redis.Link != topology.LinkUp && t.mayBackOff() && v.ErrorAt.After(t.Process.Started) && t.since(v.ErrorAt) < reconnectGrace {
		// Without a primary, this replica may be needed for its data.
		primary := t.primary()
		isStopping = primary != nil && primary.IsPrimary() && primary.SyncState() == topology.HasData
	}
	if isStopping {
		t.Memory.volume.hasJustFailed = true
		t.restart("this replica cannot write to its volume")
	}
	return isStopping
}
