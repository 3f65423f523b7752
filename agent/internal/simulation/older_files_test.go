package simulation

import (
	"context"
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/failover/position"
	disk "pod-agent/internal/pod/volume"
)

// The bytes of a write, in the AOF and in the replication stream, and those that Sentinel adds to the stream each second.
const writeBytes, helloBytes = 100, 250

func aofBytes(data *write) int {
	if data == nil {
		return 1
	}
	return (data.number + 1) * writeBytes
}

func (p pod) AOF() disk.Extent {
	if v := &p.running.volume; v.aof != nil || v.isBlank {
		return disk.Extent{Base: strconv.Itoa(v.base), Bytes: int64(aofBytes(v.aof))}
	}
	return disk.Extent{}
}

func (p pod) Boot() string { return "boot " + strconv.Itoa(p.running.boot) }

// LoadPosition finds none once the AOF is deleted, since both are in one directory.
func (p pod) LoadPosition() (position.Position, error) {
	if p.AOF() == (disk.Extent{}) {
		p.running.volume.position = position.Position{}
	}
	return p.running.volume.position, nil
}

func (p pod) StorePosition(next position.Position) error {
	p.running.volume.position = next
	return nil
}

// maintainAOF models the function of that name in package supervisor.
func (t *task) maintainAOF(a *agent) {
	for !t.isVolatile {
		t.await(second, func() bool { return a.hasNewHistory })
		if a.hasNewHistory = false; t.redis != nil {
			sample := a.voter.Position.Sample(context.Background(), t.cluster, a.voter.IsClosed())
			t.volume.synced = t.volume.aof
			a.voter.Position.Store(context.Background(), t.cluster, sample)
		}
	}
}

const olderVolume rule = "a volume returns without a write, and no unit that has it has run on or exited cleanly, and answers"

// exposure is a write that a volume has lost, and the units that must still show it.
type exposure struct {
	write   *write
	keepers []*unit
}

// dropWrites replaces the pod, whose volume returns with older data.
func (u *unit) dropWrites(older volume, d time.Duration) {
	had := u.volume.aof
	if u.redis != nil && u.redis.data != nil {
		had = u.redis.data
	}
	u.replacePod(d)
	u.volume, u.hasOlderVolume = older, true
	for each := had; each != nil && !older.aof.includes(each); each = each.previous {
		u.exposed = append(u.exposed, exposure{each, slices.DeleteFunc(slices.Clone(u.plannedUnits()), func(other *unit) bool {
			if r := other.redis; r != nil {
				return !r.hasSynced || !r.data.includes(each)
			}
			return !other.hasShutDown || !other.volume.aof.includes(each) || other == u
		})})
	}
	u.excuseWrites()
}

// excuseWrites lets a write be lost once all its keepers have crashed, or could not be asked when that mattered.
func (w *world) excuseWrites() {
	hasPrimary := slices.ContainsFunc(w.units, func(u *unit) bool { return u.redis.isPrimary() })
	hasFailed := func(u *unit) bool {
		isCut := slices.ContainsFunc(w.units, func(other *unit) bool { return w.now < max(w.cutUntil[u.id][other.id], w.cutUntil[other.id][u.id]) })
		isSilent := !u.isUp || isCut || w.now < max(u.frozenUntil, w.flakyUntil) || u.redis != nil && !u.redis.isRunning()
		return u.redis == nil && !u.hasShutDown || isSilent && hasPrimary || !slices.Contains(w.planned, u.host)
	}
	for i := range w.exposed {
		e := &w.exposed[i]
		if e.keepers = slices.DeleteFunc(e.keepers, hasFailed); len(e.keepers) == 0 {
			if e.write.atRisk = olderVolume; w.confirmed.includes(e.write) {
				w.confirmed = e.write.previous
			}
		}
	}
	w.exposed = slices.DeleteFunc(w.exposed, func(e exposure) bool { return len(e.keepers) == 0 })
}

// losePower leaves the AOF with what was fsynced, and any part of the rest.
func (u *unit) losePower(d time.Duration) {
	left := u.volume
	for left.aof != nil && left.synced != nil && left.aof.number > left.synced.number && u.chance(90) {
		left.aof = left.aof.previous
	}
	u.boot++
	u.dropWrites(left, d)
}

var powerCut = fault{"node loses power", 2 * step, (*unit).losePower}

// restoreSnapshot takes a snapshot of the volume, lets events pass, and restores it on the same node or on another.
func (u *unit) restoreSnapshot(meanwhile func(), d time.Duration) {
	snapshot := u.volume
	meanwhile()
	u.note("FAULT: the volume returns from a snapshot")
	u.boot += oneOf(u.world, 0, 1)
	u.dropWrites(snapshot, d)
}

// stopAll stops every pod gracefully, and returns when all are down.
func (w *world) stopAll() {
	for _, u := range w.plannedUnits() {
		u.after(w.upTo(300*ms), u.stopPod)
	}
	w.arePodsHeld = true
	w.runUntil(60*second, func() bool { return !slices.ContainsFunc(w.units, func(u *unit) bool { return u.isUp }) })
	w.arePodsHeld = false
	for _, u := range w.plannedUnits() {
		u.after(2*second+w.upTo(second), u.startPod)
	}
}

// olderFiles has one fault that needs no operator, or a power cut among other faults.
func olderFiles(w *world) {
	u, soon := w.victim(), w.upTo(oneOf(w, 0, 2*second))-2*second
	if w.isVolatile {
		singleFault(w)
		return
	}
	// A snapshot of the last two seconds may lack as many bytes of writes as Sentinel has sent, unnoticed.
	age := func() { w.runFor(2*second + w.upTo(oneOf(w, second, 20*second))) }
	switch w.random.IntN(6) {
	case 0:
		u.note("FAULT: " + powerCut.name)
		u.losePower(soon)
		w.settle(40*second, w.lossOfOlderVolume(2*second))
	case 1:
		u.restoreSnapshot(age, soon)
		w.settle(40*second, w.lossOfOlderVolume(anyLoss))
	case 2:
		u.restoreSnapshot(func() {
			oneOf(w, func() { w.victim().switchOver() }, w.victim().stopPod, w.stopAll)()
			w.settle(60*second, 0)
			age()
		}, soon)
		w.settle(40*second, w.lossOfOlderVolume(anyLoss))
	case 3:
		u.restoreSnapshot(func() { age(); w.stopAll() }, 0)
		w.settle(60*second, anyLoss)
	case 4:
		for _, each := range w.plannedUnits() {
			each.note("FAULT: " + powerCut.name)
			each.losePower(w.upTo(5 * second))
		}
		w.settle(60*second, 2*second)
	default:
		for range 2 + w.random.IntN(3) {
			w.victim().suffer(oneOf(w, powerCut, oneOf(w, faults...)))
			w.runFor(w.upTo(4 * second))
		}
		w.settle(reviveAfter+60*second, anyLoss)
	}
}

// lossOfOlderVolume returns how many writes one older volume may cost. A single unit has no other copy.
func (w *world) lossOfOlderVolume(alone time.Duration) time.Duration {
	if len(w.planned) == 1 {
		return alone
	}
	return step
}
