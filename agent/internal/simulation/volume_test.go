package simulation

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
)

// No rewrite of the dataset fits on a full volume.
const volumeBytes, datasetBytes = 1 << 30, 25 << 20

var fullBelow = config.FullBelow(volumeBytes)

func (u *unit) isLow() bool { return u.now < u.volume.lowUntil || u.volume.grownFree > 0 }

func (u *unit) space() control.Space {
	space := control.Space{SizeBytes: volumeBytes, FreeBytes: volumeBytes / 2, HasReserve: !u.isVolatile}
	if free := u.volume.grownFree; free > 0 {
		space.FreeBytes, space.FileBytes = free, volumeBytes-free-fullBelow/2
	} else if u.isLow() {
		space.FreeBytes = fullBelow / 2
	}
	return space
}

func (c container) RemoveData() error {
	c.note("the AOF is deleted")
	if c.redis != nil {
		c.checkCopies()
	}
	v := &c.volume
	v.aof, v.isBlank, v.writtenAt, v.grownFree, v.isOutdated = nil, false, 0, 0, true
	return nil
}

func (c container) IsOutdated() bool { return c.volume.isOutdated }

func (c container) MarkSync(hasBegun bool) error {
	if c.volume.syncBegan = 0; hasBegun {
		c.volume.syncBegan = c.now
	}
	return nil
}

func (c container) LastWrite() time.Time {
	if c.redis == nil {
		return time.Unix(0, int64(c.volume.lastWrite(c.volume.aof, 0)))
	}
	return time.Unix(0, int64(c.volume.lastWrite(c.redis.appended, c.redis.appendedAt)))
}

// lastWrite is volume.LastWrite. A running Redis may have appended data that a start would not load yet.
func (v *volume) lastWrite(data *write, appendedAt instant) instant {
	at := max(v.writtenAt, appendedAt)
	if v.syncBegan > 0 && data == v.syncCopy {
		return min(at, v.syncBegan)
	}
	return at
}

// expireKeys appends deletions to an AOF that has filled its volume. Even a fenced primary sends them.
func (r *redis) expireKeys() {
	if v := &r.volume; v.grownFree > 0 && r.hasAOF && r.hasData() && r.now < r.expiresUntil {
		v.grownFree = max(v.grownFree-fullBelow/400, fullBelow/8)
	}
}

// fullVolumes leaves too little room on the primary's volume, and on any of the others. Then it may add another fault.
func fullVolumes(w *world) {
	const resumeLimit = 10 * second
	if w.isVolatile {
		singleFault(w) // Only a full sync needs the volume.
		return
	}
	if len(w.planned) >= 3 && w.chance(15) {
		w.losePrimaryOfFullReplicas(oneOf(w, 0, 0, 1))
		return
	}
	primary, percent := w.lastWriter, oneOf(w, 0, 50, 100)
	for _, u := range w.plannedUnits() {
		if u == primary || w.chance(percent) {
			u.note("FAULT: volume is nearly full")
			u.volume.lowUntil = u.lasting(20*second + w.upTo(10*second))
		}
	}
	hasRoom := func(u *unit) bool { return !u.isLow() }
	switch w.random.IntN(3) {
	case 0:
		w.runFor(w.upTo(8 * second))
		w.victim().suffer(oneOf(w, faults...))
		w.settle(reviveAfter+60*second, anyLoss)
		return
	case 1:
		if percent == 0 && len(w.planned) > 1 {
			primary.note("FAULT: Redis exits at a failed write") // as with persistence=durable
			primary.agent.hasFailedToWrite = true
			primary.killRedis()
			limit := resumeLimit
			if len(w.planned) == 2 {
				limit += 3 * w.copyTime // It loads its file, and hands over once the replica has synced and stored that.
			}
			if !w.runUntil(limit, func() bool { return w.lastWriter != primary || primary.redis.acceptsWrites() }) {
				w.fail("a primary that cannot write is not replaced: within %s", limit)
			}
			w.settle(30*second, step)
			return
		}
	}
	w.runFor(2 * second)
	before := len(w.writes)
	hasResumed := w.runUntil(resumeLimit-2*second, func() bool { return len(w.writes) > before })
	if hasResumed && w.lastWriter.isLow() {
		w.fail("a primary with a full volume accepts writes: %s", w.lastWriter)
	} else if !hasResumed && slices.ContainsFunc(w.plannedUnits(), hasRoom) {
		w.fail("writes do not resume on a unit with room: within %s", resumeLimit)
	}
	w.settle(30*second, 0)
}

// grownAOF lets the AOF fill every volume, although the data alone fits. Keys may expire, and there may be another fault.
func grownAOF(w *world) {
	if len(w.planned) < 2 || w.isVolatile {
		singleFault(w) // Such an application waits for the operator, or has no AOF.
		return
	}
	for _, u := range w.plannedUnits() {
		u.after(w.upTo(2*second), u.growAOF)
	}
	w.expiresUntil = w.now + oneOf(w, 0, 10*second)
	w.runFor(2 * second)
	maxLoss := time.Duration(0)
	if w.chance(50) {
		w.runFor(w.upTo(5*second + 3*w.copyTime))
		w.victim().suffer(oneOf(w, faults...))
		maxLoss = anyLoss
	}
	w.settle(reviveAfter+60*second, maxLoss)
}

func (u *unit) growAOF() {
	u.note("FAULT: the AOF has filled the volume")
	u.volume.grownFree = fullBelow * 3 / 4
}

// nodeOutage is well above the time for which the charm waits for a primary.
const nodeOutage = reviveAfter + 30*second

// losePrimaryOfFullReplicas lets the primary write on without its replicas, whose volumes are full, and then takes its node away.
// Some of the replicas get room once it is gone.
func (w *world) losePrimaryOfFullReplicas(withRoom int) {
	primary, replicas := w.lastWriter, w.replicas()
	w.random.Shuffle(len(replicas), func(i, j int) { replicas[i], replicas[j] = replicas[j], replicas[i] })
	for _, u := range replicas {
		u.note("FAULT: volume is nearly full")
		u.volume.lowUntil = w.now + time.Hour
	}
	w.runFor(5 * second)
	for _, u := range replicas {
		u.replacePod(8 * second) // As when a replica stops for its volume, and starts again once the primary is gone.
		w.runFor(w.upTo(second))
	}
	w.runFor(3 * second)
	for _, u := range replicas[:withRoom] {
		u.volume.lowUntil = 0
	}
	maxLoss := primary.loseNode()
	if hasResumed := w.lastWriter != primary; withRoom > 0 && !w.hasQuorum && !hasResumed && w.copyTime < slowCopy {
		w.fail("writes do not resume on a unit with room: within %s", nodeOutage)
	}
	primary.startPod()
	w.runFor(5*second + w.copyTime)
	for _, u := range replicas {
		u.volume.lowUntil = 0
	}
	w.settle(60*second, time.Duration(withRoom)*maxLoss)
}

func TestScriptsOfFullReplicas(t *testing.T) {
	runScripts(t, []script{
		{"the charm waits for the primary if no replica has room", three, func(w *world, a, b, c *unit) {
			w.losePrimaryOfFullReplicas(0)
			w.require(w.lastWriter == a, "it keeps its role")
		}},
		{"the charm promotes a stale replica if one has room", three, func(w *world, a, b, c *unit) {
			w.losePrimaryOfFullReplicas(1)
			w.require(w.hasSeen("LOSS: "+string(noneEligible)), "the last writes are given up")
		}},
	})
}

func TestScriptsOfGrownAOFs(t *testing.T) {
	growAll := func(w *world) {
		for _, u := range w.plannedUnits() {
			u.growAOF()
		}
	}
	runScripts(t, []script{
		{"the units replace their AOFs in turn", slowThree, func(w *world, a, b, c *unit) {
			growAll(w)
			w.settle(60*second, 0)
			w.require(!slices.ContainsFunc(w.units, (*unit).isLow), "all have room")
		}},
		{"two units replace their AOFs in turn", setup{size: 2, copyTime: slowCopy}, func(w *world, _, _, _ *unit) {
			growAll(w)
			w.settle(60*second, 0)
			w.require(!slices.ContainsFunc(w.units, (*unit).isLow), "both have room")
		}},
		{"no replica deletes its AOF while another is away", slowThree, func(w *world, a, b, c *unit) {
			growAll(w)
			c.replacePod(20 * second)
			w.runFor(20 * second)
			w.require(b.volume.aof != nil, "it keeps the file")
			w.settle(60*second, 0)
		}},
		{"the AOFs are suspended while keys expire", setup{size: 3, copyTime: slowCopy}, func(w *world, a, b, c *unit) {
			growAll(w)
			w.expiresUntil = w.now + time.Hour
			w.until(func() bool { return !a.redis.hasAOF })
			w.require(a.volume.grownFree > fullBelow/4, "the primary's volume is not used up")
			w.settle(60*second, 0)
		}},
	})
}
