package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// A unit lacks its volume if that is nearly full, or if Redis has lately failed to write to it. As the primary it refuses writes
// and hands over. As a replica it is not eligible. With persistence off, only a full sync needs the volume.
//
//	free space is below                     and then
//	two new AOFs, or half of the old one    the AOF is rewritten, if that frees space
//	a third, and no rewrite fits            a replica replaces its AOF, if that frees space
//	two ninths, and no rewrite fits         a primary hands over to a replica that has a quarter free
//	a fifth, and no rewrite fits            a primary refuses what adds data
//	config.FullBelow                        the unit lacks its volume; during a rewrite that should fit, at half of that
//	an eighth of that                       the reserve file is deleted; without one, a replica stops before a write fails
//
// The reserve is for a volume that fills up between two ticks. It leaves room for the writes that Redis still has in memory, for
// the state of Sentinel, and for the record of failover-quorum.

const (
	// Volumes of one size fill up together. This delay lets Sentinel see whether the replicas are full too.
	volumeHandoverDelay = 2500 * time.Millisecond
	// After Redis has failed to write, the unit lacks its volume for a pause that doubles with each failure, within these limits.
	minVolumeRetry, maxVolumeRetry = 5 * time.Second, 5 * time.Minute
	// A burst of writes may begin right after a tick, and this many bytes a second must not take the room for a rewrite or fill the volume.
	burstRate = 256 << 20
)

type volumeMemory struct {
	hasJustFailed bool // Redis has exited or is being stopped, because it cannot write
	failedAt      time.Time
	pause         time.Duration
	freeAtFailure int64
	freeBytes     int64 // at measuredAt
	measuredAt    time.Time
	lacking       stopwatch
	keepsCopy     stopwatch // a replica without persistence waits for its turn to drop its data
	soughtRoomAt  time.Time // when the primary last looked for a replica with room
	rewrite       rewriteMemory
}

// watchVolume keeps the reserve, and remembers how the volume has changed.
func (t *tick) watchVolume() {
	v, m, r := t.Volume, &t.Memory.volume, &t.Redis
	if m.hasJustFailed && t.Process.Started.IsZero() { // By now, the temporary files of Redis are gone.
		if t.since(m.failedAt) > 2*maxVolumeRetry {
			m.pause = 0
		}
		m.pause = nextVolumeRetry(m.pause)
		m.hasJustFailed, m.failedAt, m.freeAtFailure = false, t.now, v.FreeBytes
	}
	switch lacks, lacked := t.lacksVolume(), !m.lacking.since.IsZero(); {
	case lacks && !lacked:
		t.emit(Action{Kind: NotifyCharm}.warn("volume: it is full, or Redis cannot write to it", "free_bytes", v.FreeBytes))
	case lacked && !lacks:
		t.emit(Action{Kind: NotifyCharm}.info("volume: it is used again", "free_bytes", v.FreeBytes))
	}
	m.lacking.measure(t.lacksVolume(), t.now)
	t.watchRewrites()
	t.removeSnapshot()
	t.watchHistory()
	t.watchDeletes()

	room := v.FreeBytes - t.fullBelow()
	switch {
	case v.HasReserve && (t.isVolumeExhausted() || !t.Cluster.Persists()):
		t.do(Action{Kind: ReleaseReserve}.info("volume: the reserve is released"))
	case t.fullBelow() == 0:
		return
	case !v.HasReserve && room >= t.fullBelow():
		t.emit(Action{Kind: CreateReserve, Value: int(t.fullBelow() / 2)})
	}
	// Look again well before the next limit. An AOF rewrite writes at the speed of the disk.
	if room >= 0 && r.AOFRewriting && room < int64(r.UsedMemory) {
		t.again(urgent)
	} else if room >= 0 && !m.rewrite.stopsGrowth {
		slack, shortest := room, soon
		if spare := t.spareBeside(t.dataBytes()); spare > 0 {
			slack = max(0, spare-2*t.fullBelow())
		}
		if r.HasFork() {
			shortest = urgent
		}
		t.again(max(shortest, time.Duration(min(float64(slack)/burstRate, 60)*float64(time.Second))))
	}
	if v.FreeBytes > v.stopBelow() {
		room = v.FreeBytes - v.stopBelow()
	}
	if used := m.freeBytes - v.FreeBytes; used > 0 {
		left := t.since(m.measuredAt).Seconds() * float64(room) / float64(used)
		t.again(max(urgent, time.Duration(min(left/4, 60)*float64(time.Second))))
	}
	m.freeBytes, m.measuredAt = v.FreeBytes, t.now
}

// removeSnapshot deletes a dump.rdb that is older than the AOF. Redis itself keeps that of a full sync for ever.
func (t *tick) removeSnapshot() {
	v, r := t.Volume, &t.Redis
	isShort := v.FreeBytes < t.dataBytes()+2*t.fullBelow()
	hasData := r.SyncState() == topology.HasData && r.AOFEnabled
	// The temporary file of a fork makes space short only for a moment.
	isIdle := hasData && !r.Saving && t.isSpaceSettled()
	switch {
	case t.fullBelow() == 0 || v.SupersededSnapshotAt.IsZero():
	case hasData && t.isFromSync(v.SupersededSnapshotAt):
		t.emit(Action{Kind: RemoveSnapshot}.info("volume: a full sync's dump.rdb is deleted, since the AOF supersedes it"))
	case isShort && (isIdle || v.Data == topology.AOF):
		t.emit(Action{Kind: RemoveSnapshot}.warn("volume: an old dump.rdb is deleted to free space", "free_bytes", v.FreeBytes))
	}
}

// isFromSync reports whether a snapshot that was written at that time is from a full sync of the running replica. Any other may
// be an operator's: saved with SAVE, BGSAVE or the setting save, or left from before this Redis started.
func (t *tick) isFromSync(writtenAt time.Time) bool {
	lastSave := int64(t.Redis.LastSave)
	hasSaved := lastSave > t.Process.Started.Unix()+1 // Until its first save, Redis reports the second in which it started.
	// The clock of Redis is coarser than that of the files, so a save may date from the second before its file.
	return !t.Redis.IsMaster() && writtenAt.After(t.Process.Started) && (!hasSaved || writtenAt.Unix() > lastSave+1)
}

func nextVolumeRetry(pause time.Duration) time.Duration {
	return min(max(2*pause, minVolumeRetry), maxVolumeRetry)
}

// fullBelow returns the free space below which the volume counts as full, or 0 if the space does not matter or is unknown.
func (t *tick) fullBelow() int64 {
	if !t.Cluster.Persists() || t.Volume.SizeBytes == 0 {
		return 0
	}
	return config.FullBelow(t.Volume.SizeBytes)
}

func (t *tick) lacksVolume() bool {
	limit := t.fullBelow()
	if t.since(t.Memory.volume.rewrite.fittingAt) < rewriteGrace && !t.Memory.LacksVolume() {
		limit /= 2 // That rewrite may have fitted by less than one request, and is about to free its space.
	}
	return t.Volume.FreeBytes < limit || t.Cluster.Persists() && t.awaitsVolumeRetry() || t.Memory.deletes.areUnstored
}

// LacksVolume reports whether the volume was full or failing at the last decision.
func (m Memory) LacksVolume() bool { return !m.volume.lacking.since.IsZero() }

// isVolumeExhausted reports whether the next writes may fail. A rewrite or a full sync frees its space again when it fails.
func (t *tick) isVolumeExhausted() bool {
	return t.Volume.FreeBytes < t.fullBelow()/8 && !t.Redis.AOFRewriting && !t.Redis.Syncing
}

// awaitsVolumeRetry reports whether Redis has lately failed to write, and the volume has gained no room since.
func (t *tick) awaitsVolumeRetry() bool {
	m := &t.Memory.volume
	return t.mayBackOff() && t.since(m.failedAt) < m.pause && t.Volume.FreeBytes < m.freeAtFailure+config.FullBelow(t.Volume.SizeBytes)
}

// mayBackOff reports whether a replica stops after a failed write. Once persistence is off, it must first run to delete its AOF.
func (t *tick) mayBackOff() bool {
	return t.Volume.SizeBytes > 0 && (t.Cluster.Persists() || !t.Volume.HasAOF)
}

// cacheLacksFile reports whether a replica without persistence may be unable to store a full sync in a file.
func (t *tick) cacheLacksFile(primary *topology.Redis) bool {
	v := t.Volume
	isTooSmall := v.SizeBytes > 0 && v.FreeBytes < int64(primary.DatasetMemory)
	return !t.Cluster.Persists() && v.Data == topology.NoData && (isTooSmall || t.since(v.ErrorAt) < 2*maxVolumeRetry)
}

// handOverForRoom moves the primary role to a replica: any eligible one if the volume is full, and before that one that has room.
func (t *tick) handOverForRoom() {
	c, r, m := t.Cluster, &t.Redis, &t.Memory
	isTarget := func(each topology.KnownNode) bool { return each.Priority == config.Eligible && each.IsUp() }
	isPossible := !r.AOFRewriting && !t.Process.IsStopping && t.Sentinel.IsSteady(c.Host) && len(t.Sentinel.Replicas) > 0
	a := Action{Kind: HandOver}.info("volume: a replica has become the primary")
	switch {
	case !isPossible || t.since(m.requestedAt) < FailoverRetry:
		return
	case t.lacksVolume():
		// Sentinel itself replaces a primary that answers MISCONF.
		if !r.IsFenced() || t.since(m.volume.lacking.since) < volumeHandoverDelay || !slices.ContainsFunc(t.Sentinel.Replicas, isTarget) {
			return
		}
	case !m.IsShortOfRoom() || t.Volume.FreeBytes >= t.Volume.SizeBytes/9*2 || t.needsMeasurement():
		return
	case !t.isSpaceSettled() && !r.AOFRewriteDue: // A rewrite that is only scheduled takes no space, and may never start.
		return
	case t.since(m.volume.soughtRoomAt) < time.Second || t.peers() == nil:
		return
	default:
		for _, other := range t.peers().Redis {
			if other.IsInSyncWith(c.Host) && other.MayBeHandedOverTo(c) && !other.IsShortOfRoom && !other.AOFRewriting {
				a.Hosts = append(a.Hosts, other.Host)
			}
		}
		if m.volume.soughtRoomAt = t.now; a.Hosts == nil {
			return
		}
	}
	m.requestedAt = t.now
	t.do(a)
}

// stopIfVolumeFails stops a replica that cannot store the data of its primary, and reports whether it does. Redis would crash at
// the first failed write, and would repeat a failed full sync every second. A sync from the socket fails only with its AOF rewrite.
func (t *tick) stopIfVolumeFails() (isStopping bool) {
	v, isLinked := t.Volume, t.Redis.Link == topology.LinkUp
	awaitsSync := !isLinked || !t.Memory.HasServed && !t.isPersisted()
	if isLinked && !v.HasReserve && t.isVolumeExhausted() && t.since(t.Memory.volume.rewrite.rewritingAt) >= rewriteGrace {
		// While no writes arrive, this replica can serve reads.
		primary := t.primary()
		isStopping = primary != nil && primary.IsPrimary() && (!primary.IsFenced() || primary.ReplicatesSource)
	} else if awaitsSync && t.mayBackOff() && v.ErrorAt.After(t.Process.Started) && t.since(v.ErrorAt) < reconnectGrace {
		// Without a primary, this replica may be needed for its data.
		hasData := func(primary *topology.Redis) bool {
			return primary != nil && primary.IsPrimary() && primary.SyncState() == topology.HasData
		}
		if t.Cluster.Persists() || t.Memory.IsEmpty || !t.Redis.HasKeys {
			isStopping = hasData(t.primary())
		} else if peers := t.peers(); peers != nil {
			isStopping = hasData(peers.RedisAt(t.Redis.PrimaryHost)) && !t.keepsSpareCopy(peers)
		}
	}
	if isLinked || isStopping {
		t.Memory.volume.keepsCopy = stopwatch{}
	}
	if isStopping {
		// Without persistence, the next start needs no volume, unless a module has made this one sync through a file.
		t.Memory.volume.hasJustFailed = t.Cluster.Persists() || t.Memory.IsEmpty
		t.restart("this replica cannot write to its volume")
	}
	return isStopping
}

// keepsSpareCopy reports whether a replica without persistence keeps its old data, which a restart would drop, until another
// replica is in sync. One without data goes first, and otherwise the first unit. The wait ends, because that sync may never succeed.
func (t *tick) keepsSpareCopy(peers *topology.Survey) bool {
	c, waits := t.Cluster, false
	for _, host := range config.Without(c.Others(c.Host), t.Redis.PrimaryHost) {
		other := peers.RedisAt(host)
		if other.IsInSyncWith(t.Redis.PrimaryHost) {
			return false
		}
		isUp := other.Reply == topology.Replied || peers.SentinelAt(host).Host == host
		waits = waits || isUp && (!other.HasKeys || other.Loading || slices.Index(c.Peers, host) < slices.Index(c.Peers, c.Host))
	}
	if waits {
		t.wait("volume: a full sync does not fit; this replica keeps its old data until another is in sync")
	}
	return waits && t.Memory.volume.keepsCopy.measure(true, t.now) < maxVolumeRetry
}
