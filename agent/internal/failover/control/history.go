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

// HasSuspendedAOF reports whether the AOF is off, and its files lack no acknowledged write but those of deletes.go.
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
	if t.lacksVolume() && r.AOFEnabled {
		t.again(soon) // Many keys may expire at any moment, or the primary may resume.
	}
	switch {
	case t.fullBelow() == 0 || r.SyncState() != topology.HasData || r.HasFork():
	case t.mayReplaceAOF():
		m.triedAt = t.now
		t.do(Action{Kind: ReplaceAOF})
	case t.mustSuspendAOF():
		t.suspendAOF("volume: the append-only file is suspended, so that expiring keys do not stop reads")
	}
}

func (t *tick) suspendAOF(message string) {
	m := &t.Memory.history
	if m.isSuspended, m.fencedHost = true, t.Redis.PrimaryHost; t.Redis.IsMaster() {
		m.fencedHost = t.Cluster.Host
	}
	t.do(Action{Kind: SuspendAOF}.warn(message))
}

// isStillFenced reports whether host is this unit's primary, and cannot have accepted writes unseen.
func (t *tick) isStillFenced(host string) bool {
	r := &t.Redis
	if host == t.Cluster.Host {
		return r.IsMaster() && (r.IsFenced() || t.Memory.deletes.areUnstored)
	} else if !r.IsReplica() || r.PrimaryHost != host || r.Link != topology.LinkUp {
		return false
	}
	primary := t.primary()
	return primary == nil || primary.Reply == topology.Replied && primary.IsFenced()
}

func (t *tick) mayReplaceAOF() bool {
	v, r, size := t.Volume, &t.Redis, t.dataBytes()
	isIdle := r.IsReplica() && t.Cluster.IsUnit(r.PrimaryHost) && !t.Process.IsStopping && t.Cluster.IsPlanned()
	after := v.FreeBytes + v.FileBytes - size
	isWorthIt := v.FreeBytes < v.SizeBytes/3 && after >= max(v.FreeBytes+v.SizeBytes/8, v.SizeBytes/4+t.fullBelow())
	if !r.AOFEnabled || t.lacksVolume() {
		isWorthIt = !r.IsEligible() && (!r.AOFEnabled || after > 2*t.fullBelow())
	} else if !t.isSpaceSettled() {
		return false
	}
	if !isIdle || !isWorthIt || !t.needsReplacement(size) || t.needsMeasurement() {
		return false
	}
	peers := t.peers()
	if peers == nil || t.since(t.Memory.history.triedAt) < replacementRetry {
		return false
	}
	_, areEnough := Keepers(t.Cluster, r, peers)
	return areEnough && !peers.RedisAt(r.PrimaryHost).IsHandingOver
}

// needsReplacement reports whether an AOF of that size fits on the volume only in place of the files that are there.
func (t *tick) needsReplacement(size int64) bool {
	fitsAlone := size+t.fullBelow() < t.Volume.FreeBytes+t.Volume.FileBytes
	return len(t.Cluster.Peers) > 1 && t.fullBelow() > 0 && fitsAlone && !t.rewriteFits(size)
}

// Keepers returns the other units that have the current data on their volumes, and whether the replica own may delete its files.
//
// Current files may go only if the keepers are a majority, or the primary of two units. Outdated ones need only the primary, or a
// recovery could never begin. Behind a fence, the files of a replica that has restarted with its AOF off may be either. It counts
// others that are like it.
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
	needed := max(1, min(len(c.Peers)/2+1, len(c.Peers)-1))
	if own.AOFEnabled || isCurrent(own) {
		return keepers, len(keepers) >= needed
	}
	return keepers, slices.Contains(keepers, own.PrimaryHost) && (!primary.IsFenced() || len(keepers)+unsure >= needed)
}

// mustSuspendAOF reports whether the AOF keeps growing although the primary refuses writes, and the volume is about to run out.
func (t *tick) mustSuspendAOF() bool {
	v, r, m := t.Volume, &t.Redis, &t.Memory.history
	if !t.lacksVolume() || !r.HasCompleteAOF() {
		m.bytesAtFence = 0
		return false
	}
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

// holdsAOF reports whether the AOF must stay off, because its first rewrite may not fit.
func (t *tick) holdsAOF() bool {
	r, m := &t.Redis, &t.Memory.history
	switch {
	case t.fullBelow() == 0 || t.rewriteFits(t.dataBytes()):
		return false
	case m.fencedHost == t.Cluster.Host:
		if !t.lacksVolume() && !t.needsMeasurement() {
			t.restart("there is room again, but only to continue the append-only file")
		}
	case !r.IsReplica():
		return false
	case t.isSizeInDoubt() || t.needsReplacement(t.dataBytes()):
	case t.since(m.triedAt) < minVolumeRetry: // The space of the deleted files may not count as free yet.
	case !m.isSuspended && r.Link != topology.LinkUp:
		// The data is measured once the link is back. Without an old file, this may be the last chance for a copy on disk.
		if t.Volume.FileBytes == 0 {
			return false
		}
		t.wait("volume: the append-only file stays off until the link is back, since a new one may not fit")
	default:
		if primary := t.primary(); primary != nil && primary.IsPrimary() && !(m.isSuspended && primary.IsFenced()) {
			t.Memory.volume.hasJustFailed = true
			t.restart("this replica cannot write to its volume")
		}
	}
	return true
}
