package simulation

import (
	"slices"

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
