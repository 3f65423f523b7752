package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// These rules apply once no rewrite fits beside the AOF.
//
// A replica deletes its AOF and writes a new one, if the data alone fits and other units keep it meanwhile; see Keepers. The
// primary never does: it hands over to the first replica that has room, and takes its turn as a replica.
//
// A fenced primary still deletes keys that expire. Before those deletions use up a volume, its unit suspends the AOF. The files
// stay, and lack no acknowledged write.

const replacementRetry = time.Second

type historyMemory struct {
	isSuspended  bool
	fencedHost   string // the primary that has refused writes since the AOF was suspended, or ""
	bytesAtFence int64  // the size of the AOF when the primary began to refuse writes
	triedAt      time.Time
}

// HasSuspendedAOF reports whether the AOF is off, and its files lack no acknowledged write.
func (m Memory) HasSuspendedAOF() bool { return m.history.fencedHost != "" }

// watchHistory suspends or replaces the AOF.
func (t *tick) watchHistory() {
	v, r, m := t.Volume, &t.Redis, &t.Memory.history
	if r.Reply != topology.Replied {
		return
	}
	m.isSuspended = m.isSuspended && t.Cluster.Persists() && !r.AOFEnabled && v.FileBytes > 0
	if m.fencedHost != "" && !(m.isSuspended && t.isStillFenced(m.fencedHost)) {
		m.fencedHost = ""
	}
	switch {
	case t.fullBelow() == 0 || r.SyncState() != topology.HasData || r.HasFork():
	case t.mayReplaceAOF():
		m.triedAt = t.now
		t.do(Action{Kind: ReplaceAOF})
	case t.mustSuspendAOF():
		if m.isSuspended, m.fencedHost = true, r.PrimaryHost; r.IsMaster() {
			m.fencedHost = t.Cluster.Host
		}
		t.do(Action{Kind: SuspendAOF}.warn("volume: the append-only file is suspended, so that expiring keys do not stop reads"))
	}
}

// isStillFenced reports whether host is this unit's primary, and cannot have accepted writes unseen.
func (t *tick) isStillFenced(host string) bool {
	r := &t.Redis
	if host == t.Cluster.Host {
		return r.IsMaster() && r.IsFenced()
	} else if !r.IsReplica() || r.PrimaryHost != host || r.Link != topology.LinkUp {
		return false
	}
	primary := t.primary()
	return primary == nil || primary.Reply == topology.Replied && primary.IsFenced()
}

func (t *tick) mayReplaceAOF() bool {
	r := &t.Redis
	isIdle := r.IsReplica() && t.Cluster.IsUnit(r.PrimaryHost) && !r.IsEligible() && !t.Process.IsStopping && t.Cluster.IsPlanned()
	if !isIdle || !t.needsReplacement(r.DatasetMemory) || r.AOFEnabled && !t.lacksVolume() {
		return false
	}
	peers := t.peers()
	if peers == nil || t.since(t.Memory.history.triedAt) < replacementRetry {
		return false
	}
	_, areEnough := Keepers(t.Cluster, r, peers)
	return areEnough
}

// needsReplacement reports whether data of that size fits on the volume only in place of the files that are there. Data often
// takes less space in a file than in memory, so this also takes a volume that is full, or has lately failed.
func (t *tick) needsReplacement(datasetMemory int) bool {
	v := t.Volume
	isBlocked := t.lacksVolume() || t.since(t.Memory.volume.failedAt) < 2*maxVolumeRetry
	fitsAlone := int64(datasetMemory)+2*t.fullBelow() < v.FreeBytes+v.FileBytes
	return len(t.Cluster.Peers) > 1 && t.fullBelow() > 0 && isBlocked && fitsAlone && !t.rewriteFits(datasetMemory)
}

func (t *tick) rewriteFits(datasetMemory int) bool {
	return int64(datasetMemory)+t.fullBelow() < t.Volume.FreeBytes || t.rewriteFreesSpace(t.Volume.FileBytes, datasetMemory)
}

// Keepers returns the other units that have the current data on their volumes, and whether the replica own may delete its files.
//
// Current files may go only if the keepers are a majority. Outdated ones need only the primary, or a recovery could never begin.
// Behind a fence, the files of a replica that has restarted with its AOF off may be either. It counts others that are like it.
func Keepers(c *config.Cluster, own *topology.Redis, peers *topology.Survey) (keepers []string, areEnough bool) {
	primary, unsure := peers.RedisAt(own.PrimaryHost), 0
	isCurrent := func(r *topology.Redis) bool {
		// Only a complete AOF lets a primary accept writes, or a replica become eligible. It stays complete during a rewrite.
		isServing := r.IsPrimary() && !r.IsFenced() || r.IsReplica() && r.IsEligible()
		return r.HasCompleteAOF() || r.AOFEnabled && isServing || r.HasSuspendedAOF && primary.IsFenced()
	}
	for _, host := range c.Others(c.Host) {
		other := peers.RedisAt(host)
		hasData := other.IsInSyncWith(own.PrimaryHost) || host == own.PrimaryHost && other.IsPrimary() && !other.Loading
		switch {
		case !hasData || other.HasDiskError || other.IsStopping:
		case isCurrent(other):
			keepers = append(keepers, host)
		case !other.AOFEnabled:
			unsure++
		}
	}
	if own.AOFEnabled || isCurrent(own) {
		return keepers, 2*len(keepers) > len(c.Peers)
	}
	return keepers, slices.Contains(keepers, own.PrimaryHost) && (!primary.IsFenced() || 2*(len(keepers)+unsure) > len(c.Peers))
}

// mustSuspendAOF reports whether the AOF keeps growing although the primary refuses writes, and the volume is about to run out.
func (t *tick) mustSuspendAOF() bool {
	v, r, m := t.Volume, &t.Redis, &t.Memory.history
	if !t.lacksVolume() || !r.HasCompleteAOF() {
		m.bytesAtFence = 0
		return false
	}
	t.again(soon) // Many keys may expire at any moment.
	isFenced := r.IsFenced() && !r.IsLocked
	if !r.IsMaster() {
		if !r.IsReplica() || t.primary() == nil {
			return false
		}
		primary := t.primary()
		isFenced = !r.IsEligible() && primary.IsMaster() && primary.IsFenced() && primary.LacksVolume
	}
	if !isFenced || m.bytesAtFence == 0 {
		m.bytesAtFence = v.FileBytes
	}
	isRunningOut := !v.HasReserve || v.FreeBytes < t.fullBelow()/2
	// After a failed write, Redis may have acknowledged writes that are only in its buffer.
	return isFenced && isRunningOut && v.FileBytes-m.bytesAtFence >= t.fullBelow()/16 && !r.HasDiskError
}

// holdsAOF reports whether the AOF must stay off, because its first rewrite would not fit.
func (t *tick) holdsAOF() bool {
	r, m := &t.Redis, &t.Memory.history
	switch {
	case t.rewriteFits(r.DatasetMemory):
		return false
	case m.fencedHost == t.Cluster.Host:
		if !t.lacksVolume() {
			t.restart("there is room again, but only to continue the append-only file")
		}
		return true
	case !r.IsReplica():
		return false
	case t.needsReplacement(r.DatasetMemory):
		return true
	case m.isSuspended:
		if primary := t.primary(); primary != nil && primary.IsPrimary() && !primary.IsFenced() {
			t.Memory.volume.hasJustFailed = true
			t.restart("this replica cannot write to its volume")
		}
		return true
	}
	return false
}
