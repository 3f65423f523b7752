package archiver

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/topology"
)

// An exhaustive check of source.go in a model of three units. Any replica may lag, lose its link, resync partially or fully, and
// be promoted however stale it is. Any backlog may be short, and the primary may restart. In each state, the archive may end at
// any offset of any replication ID that has existed.

const (
	maxFailovers = 3
	maxWrites    = 3
)

// Size of one write in the model, which represents every write as a timestamp message (see encodeTick).
var writeBytes = int64(len(encodeTick(1)))

// writes models a replication stream as a list of write numbers, starting at 1. A write's number doubles as its timestamp.
type writes [maxWrites]int8

func (w writes) upTo(offset int8) writes {
	clear(w[offset:])
	return w
}

type modelUnit struct {
	replID, former                   int8 // current and previous replication ID; 0 if unset
	offset, formerUntil, backlogFrom int8
	isLinked                         bool
}

type state struct {
	units   [3]modelUnit             // index 0 is the primary
	streams [maxFailovers + 2]writes // the writes made under each replication ID
	written int8
}

// successors returns the states after one more event.
func (w state) successors() (all []state) {
	add := func(i int, change func(*state, *modelUnit)) {
		next := w
		change(&next, &next.units[i])
		// Sort the replicas, so that states that differ only in their order are explored once.
		slices.SortFunc(next.units[1:], func(a, b modelUnit) int {
			return int(cmp.Or(a.replID-b.replID, a.offset-b.offset, a.backlogFrom-b.backlogFrom, a.former-b.former, a.formerUntil-b.formerUntil))
		})
		all = append(all, next)
	}
	primary := w.units[0]
	if w.written < maxWrites {
		add(0, func(w *state, u *modelUnit) {
			w.written++
			w.streams[u.replID][u.offset] = w.written
			u.offset++
		})
	}
	for i, unit := range w.units {
		if unit.backlogFrom < unit.offset {
			add(i, func(_ *state, u *modelUnit) { u.backlogFrom++ })
		}
		if primary.replID <= maxFailovers {
			add(i, func(w *state, _ *modelUnit) { w.promote(i) })
		}
		if i == 0 {
			continue
		}
		if unit.isLinked {
			add(i, func(_ *state, u *modelUnit) { u.isLinked = false })
		} else {
			add(i, func(_ *state, u *modelUnit) { u.resync(primary) })
		}
		if unit.isLinked && unit.replID == primary.replID && unit.offset < primary.offset {
			add(i, func(_ *state, u *modelUnit) { u.offset++ })
		}
	}
	return all
}

// promote makes unit i the primary. Unit 0 is already the primary, so promote(0) models a restart: the primary comes back empty,
// and the replicas have not noticed yet.
func (w *state) promote(i int) {
	replID, u := w.units[0].replID+1, w.units[i]
	if i == 0 {
		w.units[0] = modelUnit{replID: replID}
		return
	}
	w.streams[replID] = w.streams[u.replID].upTo(u.offset)
	u.replID, u.former, u.formerUntil = replID, u.replID, u.offset
	w.units[0], w.units[i] = u, w.units[0]
	for i := range w.units {
		w.units[i].isLinked = false
	}
}

// resync reconnects a replica as PSYNC would: with a partial resync if possible, and otherwise with a full sync.
func (u *modelUnit) resync(primary modelUnit) {
	isKnown := u.replID == primary.replID || u.replID == primary.former && u.offset <= primary.formerUntil
	if !isKnown || u.offset < primary.backlogFrom {
		*u = modelUnit{replID: primary.replID, offset: primary.offset, backlogFrom: primary.offset}
	} else if u.replID != primary.replID {
		u.replID, u.former, u.formerUntil = primary.replID, u.replID, u.offset
	}
	u.isLinked = true
}

// visible returns the state without the units that cannot serve PSYNC.
func (w state) visible() state {
	for i := 1; i < len(w.units); i++ {
		if !w.units[i].isLinked {
			w.units[i] = modelUnit{}
		}
	}
	return w
}

type condition struct {
	guard, goodReplicas int
	isSilent            bool
}

func (c condition) acceptsWrites() bool { return !c.isSilent && c.goodReplicas >= c.guard }

// conditions lists the variants of the primary to test in every model state. guard is min-replicas-to-write. goodReplicas is
// min_slaves_good_slaves. It is set independently of the state, because it can include replicas that the archiver cannot reach.
var conditions = []condition{{guard: 0}, {guard: 1, goodReplicas: 1}, {guard: 1}, {guard: config.StartGuard, isSilent: true}}

func (w state) survey(c condition) survey {
	members := make([]member, len(w.units))
	for i, u := range w.units {
		stream := topology.Stream{
			ReplID: strconv.Itoa(int(u.replID)), Offset: int64(u.offset) * writeBytes,
			FormerReplID: strconv.Itoa(int(u.former)), FormerUntil: int64(u.formerUntil) * writeBytes,
			HasBacklog: true, BacklogFrom: int64(u.backlogFrom) * writeBytes,
		}
		members[i].host = strconv.Itoa(i)
		if u.isLinked {
			members[i].info = topology.Info{Role: topology.RoleReplica, PrimaryHost: "0", Link: topology.LinkUp, Stream: stream}
		} else if i == 0 && !c.isSilent {
			members[i].info = topology.Info{Role: topology.RolePrimary, GoodReplicas: c.goodReplicas, Stream: stream}
		}
	}
	s := newSurvey("0", members)
	s.guard = c.guard
	return s
}

// archive models the uploaded segments: the stream of replID, up to offset end. Each segment holds one write.
type archive struct{ replID, end int8 }

// resumable returns the highest archived offset from which PSYNC can resume, or -1. Such an offset meets these conditions:
//   - The archive matches the primary's stream up to the offset.
//   - The offset is still in some unit's replication backlog.
//   - If no unit knows the archive's replication ID, the preceding write is in that backlog too, for comparison with the archive.
func (w state) resumable(a archive) int8 {
	primary := w.units[0]
	for offset := min(a.end, primary.offset); offset >= 0; offset-- {
		var isKept, isKnown bool
		for _, u := range w.units {
			if u.replID == primary.replID {
				isKept = isKept || u.backlogFrom <= offset
				isKnown = isKnown || u.backlogFrom < offset || u.replID == a.replID || u.former == a.replID && offset <= u.formerUntil
			}
		}
		if isKept && isKnown && w.streams[a.replID].upTo(offset) == w.streams[primary.replID].upTo(offset) {
			return offset
		}
	}
	return -1
}

func (w state) isSettled() bool {
	primary := w.units[0]
	return !slices.ContainsFunc(w.units[1:], func(u modelUnit) bool { return u.replID == primary.replID && u.offset < primary.offset })
}

// violation runs choose for an archive and returns the violated invariant, or "".
func (w state) violation(s *survey, c condition, a archive) (wrong string) {
	positions := make([]segment.Position, 0, maxWrites+1)
	for offset := a.end; offset >= 0; offset-- {
		position := segment.Position{ReplID: strconv.Itoa(int(a.replID)), Offset: int64(offset) * writeBytes}
		if offset > 0 {
			position.TimeMS = int64(w.streams[a.replID][offset-1])
		}
		positions = append(positions, position)
	}
	read := func(source member, first, last int8) writes {
		u := w.units[source.host[0]-'0']
		if first < u.backlogFrom || last > u.offset {
			wrong = "it causes a full sync"
		} else if source.host == "0" && !c.acceptsWrites() {
			wrong = "it meets the write guard"
		}
		return w.streams[u.replID].upTo(last)
	}
	found, err := s.choose(positions, func(source member, position segment.Position) (bool, error) {
		offset := int8(position.Offset / writeBytes)
		return int64(read(source, offset-1, offset)[offset-1]) == position.TimeMS, nil
	})
	offset := int8(found.position.Offset / writeBytes)
	switch {
	case errors.Is(err, errStreamLost):
		if _, err := s.chooseStart(); err != nil {
			return "it ends the timeline, and cannot start another"
		} else if !c.acceptsWrites() || w.resumable(a) >= 0 {
			return "it leaves a needless gap"
		}
	case err != nil:
		if c.acceptsWrites() && w.isSettled() {
			return fmt.Sprint("it waits in a settled cluster: ", err)
		}
	case read(found.member, offset, offset) != w.streams[a.replID].upTo(offset):
		return "it mixes two replication streams"
	case c.acceptsWrites() && offset != w.resumable(a), !c.acceptsWrites() && offset != a.end:
		return "it continues from the wrong position"
	case found.host == "0" && c.guard > 0 && found.until <= found.position.Offset:
		return "it stays on a primary with a write guard, or reads nothing there"
	}
	return wrong
}

func (w state) check(t *testing.T) {
	for _, c := range conditions {
		s := w.survey(c)
		for replID := int8(1); replID <= w.units[0].replID; replID++ {
			for end := int8(0); end == 0 || end <= maxWrites && w.streams[replID][end-1] != 0; end++ {
				if wrong := w.violation(&s, c, archive{replID, end}); wrong != "" {
					t.Fatalf("%s\narchive %+v\nprimary %+v\n%+v", wrong, archive{replID, end}, c, w)
				}
			}
		}
	}
}

func TestChooseNeverMixesStreamsOrStallsWhenHealthy(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive search")
	}
	first := state{units: [3]modelUnit{{replID: 1}, {replID: 1}, {replID: 1}}}
	seen, checked := map[state]bool{first: true}, map[state]bool{}
	for queue := []state{first}; len(queue) > 0; queue = queue[1:] {
		if visible := queue[0].visible(); !checked[visible] {
			checked[visible] = true
			visible.check(t)
		}
		for _, next := range queue[0].successors() {
			if !seen[next] {
				seen[next], queue = true, append(queue, next)
			}
		}
	}
	t.Logf("%d states, of which %d differ for the recorder", len(seen), len(checked))
}
