package simulation

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
)

const volumeBytes = 1 << 30

func (u *unit) isLow() bool { return u.now < u.volume.lowUntil }

func (u *unit) space() control.Space {
	space := control.Space{SizeBytes: volumeBytes, FreeBytes: volumeBytes / 2, HasReserve: !u.isVolatile}
	if u.isLow() {
		space.FreeBytes = config.FullBelow(volumeBytes) / 2
	}
	return space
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
			if !w.runUntil(resumeLimit, func() bool { return w.lastWriter != primary }) {
				w.fail("a primary that cannot write is not replaced: within %s", resumeLimit)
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

// nodeOutage is well above the time for which the charm waits for a primary.
const nodeOutage = reviveAfter + 30*second

// losePrimaryOfFullReplicas lets the primary write on without its replicas, whose volumes are full, and then takes its node away.
// Some of the replicas get room once it is gone.
func (w *world) losePrimaryOfFullReplicas(withRoom int) {
	primary := w.lastWriter
	replicas := slices.DeleteFunc(slices.Clone(w.plannedUnits()), func(u *unit) bool { return u == primary })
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
	primary.note("FAULT: the node is lost")
	primary.lostUntil = w.now + nodeOutage + 2*w.copyTime
	primary.killPod()
	for _, u := range replicas[:withRoom] {
		u.volume.lowUntil = 0
	}
	w.runFor(primary.lostUntil - w.now)
	if hasResumed := w.lastWriter != primary; withRoom > 0 && !w.hasQuorum && !hasResumed && w.copyTime < slowCopy {
		w.fail("writes do not resume on a unit with room: within %s", nodeOutage)
	}
	primary.startPod()
	w.runFor(5*second + w.copyTime)
	for _, u := range replicas {
		u.volume.lowUntil = 0
	}
	w.settle(60*second, time.Duration(withRoom)*anyLoss)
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
