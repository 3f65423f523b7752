package quorum

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pod-agent/internal/failover/position"
	"pod-agent/internal/topology"
)

// These tests explore every state of a small model of the election protocol, using the real logic of rules.go and state.go. In
// the model, Sentinel may promote any replica and point any Redis at any other, at any time. Any request may be lost, which
// simulates network partitions and frozen processes.

const maxUnits = 5

type set uint8 // bit set of units or writes

func (s set) has(i int) bool { return s&(1<<i) != 0 }

var hostsOf = func() (all [1 << maxUnits][]string) {
	for s := range set(len(all)) {
		for i := range maxUnits {
			if s.has(i) {
				all[s] = slices.Clip(append(all[s], strconv.Itoa(i)))
			}
		}
	}
	return all
}()

// hosts returns a shared slice, which must not be changed.
func (s set) hosts() []string { return hostsOf[s] }

type modelUnit struct {
	writes              set // writes held in memory and on the volume
	isMaster, isLinked  bool
	replID, former      int8
	offset, formerUntil int8
	login               int8 // generation whose ACL user this unit logs in as (masteruser); 0 if it may not replicate
	user                int8 // generation whose ACL user exists on this unit, for its replicas; 0 if none

	file modelFile // since the last restart

	record   uint16 // an index into model.records
	progress uint16
	won      uint16 // index into model.records; set from winning an election until accepting replicas, otherwise 0
}

// modelFile is what the position beside the AOF says at a restart.
type modelFile struct {
	replID, offset int8
	isOlder        bool // the node has lost power, or the volume is a snapshot
	isExact        bool // a replica has exited cleanly
}

type budget struct{ writes, promotions, elections, restarts, wipes, powerCuts, exits int8 }

type state struct {
	units     [maxUnits]modelUnit
	left      budget
	confirmed set
	// latest is the number of the last election that produced a primary. latestWrites holds that primary's writes.
	latest       int8
	latestWrites set
}

// interned gives each distinct value a number, so that a state can be a map key.
type interned[K comparable, T any] struct {
	numbers map[K]uint16
	values  []T
}

func (in *interned[K, T]) number(key K, value T) uint16 {
	number, isKnown := in.numbers[key]
	if !isKnown {
		if in.numbers == nil {
			in.numbers = map[K]uint16{}
		}
		number = uint16(len(in.values))
		in.numbers[key], in.values = number, append(in.values, value)
	}
	return number
}

type model struct {
	units       int
	memberships []set // possible member sets; generation 1 uses the first
	budget      budget
	// distort corrupts votes, to check that the model detects the resulting data loss.
	distort      func(*Vote)
	admitsAnyone bool

	records    interned[string, Record]
	progresses interned[Progress, Progress]
}

func (m *model) record(u *modelUnit) Record { return m.records.values[u.record] }

func (m *model) progressNumber(p Progress) uint16 { return m.progresses.number(p, p) }

func (m *model) recordNumber(r Record) uint16 {
	key := appendGeneration(append(append(make([]byte, 0, 64), r.Exit.ReplID...), byte(r.Exit.Confirmed), ';'), r.Joined)
	for _, g := range r.Promised {
		key = appendGeneration(key, g)
	}
	return m.records.number(string(key), r)
}

// appendGeneration appends an unambiguous encoding of g, in which each host is one digit.
func appendGeneration(key []byte, g Generation) []byte {
	key = append(append(key, byte(g.Number), byte(len(g.Members))), g.Primary...)
	for _, host := range g.Members {
		key = append(key, host...)
	}
	return append(key, ';')
}

func (m *model) change(u *modelUnit, change func(*Progress)) {
	progress := m.progresses.values[u.progress]
	if change(&progress); progress != m.progresses.values[u.progress] {
		u.progress = m.progressNumber(progress)
	}
}

func (u *modelUnit) info() topology.Info {
	info := topology.Info{Role: topology.RoleReplica, Link: topology.LinkDown, Stream: topology.Stream{
		ReplID: strconv.Itoa(int(u.replID)), Offset: int64(u.offset),
		FormerReplID: strconv.Itoa(int(u.former)), FormerUntil: int64(u.formerUntil), HasBacklog: true,
	}}
	if u.isMaster {
		info.Role, info.Link = topology.RolePrimary, ""
	} else if u.isLinked {
		info.Link = topology.LinkUp
	}
	return info
}

func (m *model) observe(u *modelUnit) { m.change(u, func(p *Progress) { p.Observe(u.info()) }) }

func (m *model) vote(w *state, i int) Vote {
	u := &w.units[i]
	m.observe(u)
	vote := VoteOf(strconv.Itoa(i), m.record(u), m.progresses.values[u.progress], true, m.claim(w, i))
	if m.distort != nil {
		m.distort(&vote)
	}
	return vote
}

// claim describes a unit that has run on by its stream, and any other by its file.
func (m *model) claim(w *state, i int) position.Claim {
	claim, f, progress := position.Claim{Host: strconv.Itoa(i)}, w.units[i].file, m.progresses.values[w.units[i].progress]
	switch id := strconv.Itoa(int(f.replID)); {
	case m.budget.powerCuts+m.budget.exits == 0:
	case progress.ReplID != "":
		claim.Data = position.Data{ReplID: progress.ReplID, Offset: progress.Offset, WrittenTo: progress.Offset}
		if u := w.units[i]; u.former != 0 && progress.HasLeft {
			claim.Data.ReplID = strconv.Itoa(int(u.former))
		}
	case f.isOlder:
		claim.File = position.File{Trust: position.Unsynced, ReplID: id, Offset: int64(f.offset), Reach: int64(f.offset)}
	case f.isExact:
		claim.Data = position.Data{ReplID: id, Offset: int64(f.offset), WrittenTo: int64(f.offset)}
	}
	return claim
}

// keptWrites returns the writes of the units that have run on, or have exited cleanly.
func (m *model) keptWrites(w *state) (writes, units set) {
	for i, u := range w.units[:m.units] {
		if u.file.isExact || u.file == (modelFile{}) {
			writes, units = writes|u.writes, units|1<<i
		}
	}
	return writes, units
}

// newReplID returns an unused replication ID.
func (m *model) newReplID(w *state) int8 {
	for id := int8(1); ; id++ {
		if !slices.ContainsFunc(w.units[:m.units], func(u modelUnit) bool {
			return u.replID == id || u.former == id || u.file.replID == id || m.progresses.values[u.progress].ReplID == strconv.Itoa(int(id))
		}) {
			return id
		}
	}
}

func (w *state) dropUser(i int) {
	for j := range w.units {
		if w.units[i].user != 0 && w.units[j].login == w.units[i].user {
			w.units[j].isLinked = false
		}
	}
	w.units[i].user = 0
}

func (m *model) close(w *state, i int) {
	if u := &w.units[i]; u.user != 0 {
		w.dropUser(i)
		m.change(u, func(p *Progress) { p.Leave(u.info()) })
	}
}

func (m *model) promise(w *state, i int, g Generation) (vote Vote, hasPromised bool) {
	u := &w.units[i]
	record, err := m.record(u).Promise(g)
	if err != nil {
		return Vote{}, false
	}
	m.observe(u)
	m.close(w, i)
	u.record, u.login, u.isLinked, u.won = m.recordNumber(record), 0, false, 0
	m.change(u, func(p *Progress) { p.IsAttached = false })
	return m.vote(w, i), true
}

type visit func(next state, event string, units ...any)

// sentinelEvents visits the states that Sentinel can cause for unit i. Either unit i is promoted, or it syncs from another unit
// that accepts unit i's masteruser.
func (m *model) sentinelEvents(w state, i int, visit visit) {
	if u := w.units[i]; !u.isMaster && w.left.elections > 0 && w.left.promotions > 0 {
		next := w
		next.left.promotions--
		n := &next.units[i]
		n.isMaster, n.isLinked, n.replID, n.former, n.formerUntil = true, false, m.newReplID(&w), u.replID, u.offset
		m.observe(n)
		visit(next, "promote %d", i)
	}
	for p, primary := range w.units[:m.units] {
		if u := w.units[i]; u.login != 0 && u.login == primary.user && !u.isLinked {
			next := w
			n := &next.units[i]
			n.isMaster, n.isLinked, n.writes, n.replID, n.offset = false, true, primary.writes, primary.replID, primary.offset
			n.former, n.formerUntil, n.file = 0, 0, modelFile{}
			m.observe(n)
			visit(next, "%d syncs from %d", i, p)
		}
	}
}

// writeEvents visits the states that follow a write to master i, one for each subset of its replicas that could receive the
// write.
func (m *model) writeEvents(w state, i int, visit visit) {
	primary := w.units[i]
	if !primary.isMaster || w.left.writes == 0 {
		return
	}
	var linked set
	for j, u := range w.units {
		if u.isLinked && u.login == primary.user {
			linked |= 1 << j
		}
	}
	for reached := range set(1 << m.units) {
		if reached&^linked != 0 {
			continue
		}
		next, write := w, set(1)<<w.left.writes
		next.left.writes--
		for j := range next.units {
			if u := &next.units[j]; j == i || reached.has(j) {
				u.writes, u.offset = u.writes|write, u.offset+1
			} else if linked.has(j) {
				u.isLinked = false
			}
		}
		if primary.user != 0 && bits.OnesCount8(uint8(reached)) >= len(m.record(&primary).Joined.Members)/2 {
			next.confirmed |= write
		}
		if primary.user == w.latest {
			next.latestWrites |= write
		}
		visit(next, "a write to %d reaches %v", i, reached.hosts())
	}
}

// crashEvents generates restarts: with the whole volume, without its last write, or without the volume.
func (m *model) crashEvents(w state, i int, visit visit) {
	next := w
	next.dropUser(i)
	next.units[i] = modelUnit{writes: w.units[i].writes, record: w.units[i].record, replID: m.newReplID(&w), isMaster: true}
	u := w.units[i]
	if cut, n := next, &next.units[i]; w.left.powerCuts > 0 && u.offset > 0 && u.file == (modelFile{}) {
		cut.left.powerCuts--
		cut.units[i].writes, cut.units[i].file = n.writes&(n.writes-1), modelFile{replID: u.replID, offset: u.offset - 1, isOlder: true}
		kept, _ := m.keptWrites(&cut)
		cut.confirmed &= kept
		visit(cut, "%d loses power, and its last write", i)
	}
	exact := position.Data{ReplID: strconv.Itoa(int(u.replID)), Offset: int64(u.offset)}
	if left, record := next, m.record(&u); w.left.exits > 0 && !u.isMaster {
		left.left.exits--
		record.Exit = m.progresses.values[u.progress].ExitAt(exact)
		left.units[i].record, left.units[i].file = m.recordNumber(record), modelFile{replID: u.replID, offset: u.offset, isExact: true}
		visit(left, "%d exits cleanly, and starts again", i)
	}
	if wiped := next; w.left.wipes > 0 {
		wiped.left.wipes--
		wiped.units[i].writes, wiped.units[i].record = 0, 0
		visit(wiped, "%d loses its volume", i)
	}
	if w.left.restarts > 0 {
		next.left.restarts--
		visit(next, "%d restarts", i)
	}
}

// electionEvents visits the states in which master i runs an election, one for each subset of units that could reply. The winner
// starts accepting replicas in a separate event, so that other events can happen in between.
func (m *model) electionEvents(w state, i int, visit visit) {
	existing, u := set(1<<m.units-1).hosts(), w.units[i]
	if u.won != 0 {
		next := w
		n, g := &next.units[i], m.records.values[u.won].Joined
		n.record, n.user, n.won = u.won, int8(g.Number), 0
		m.change(n, func(p *Progress) { *p = Progress{HasJoined: true, Offset: int64(n.offset)} })
		if n.user >= w.latest {
			next.latest, next.latestWrites = n.user, n.writes
		}
		visit(next, "%d opens generation %d", i, g.Number)
	}
	if !u.isMaster || w.left.elections == 0 || m.record(&u).IsBlank() {
		return
	}
	for _, members := range m.memberships {
		// Only a unit that is already the elected primary may propose a different set of voting members.
		if u.user == 0 && !slices.Equal(members.hosts(), m.record(&u).Joined.Members) {
			continue
		}
		for asked := range set(1 << m.units) {
			// After a power cut, only the writes of a unit that answers are safe.
			if _, keepers := m.keptWrites(&w); !asked.has(i) || !members.has(i) || w.left.powerCuts < m.budget.powerCuts && keepers&^asked != 0 {
				continue
			}
			next, g := w, Generation{0, strconv.Itoa(i), members.hosts()}
			next.left.elections--
			for j := range m.units {
				if asked.has(j) {
					g.Number = max(g.Number, m.record(&w.units[j]).Latest()+1)
				}
			}
			votes := make(Votes, 0, maxUnits)
			for j := range m.units {
				if !asked.has(j) {
					continue
				} else if vote, hasPromised := m.promise(&next, j, g); hasPromised {
					votes = append(votes, vote)
				}
			}
			if votes.WithComparedFiles().Prove(g.Primary, existing) {
				next.units[i].won = m.recordNumber(Record{Joined: g})
			}
			visit(next, "%d gets promises for generation %d of %v from %v", i, g.Number, g.Members, asked.hosts())
		}
	}
}

// joinEvents visits the states in which one more unit has accepted p as its elected primary.
func (m *model) joinEvents(w state, p int, visit visit) {
	if w.units[p].user == 0 {
		return
	}
	g := m.record(&w.units[p]).Joined
	for i, u := range w.units[:m.units] {
		record, err := m.record(&u).Join(g)
		hasJoined := m.record(&u).Joined.Number == g.Number && m.progresses.values[u.progress].IsAttached
		if i == p || err != nil || hasJoined || m.record(&u).IsBlank() && !m.admits(w, p, i, g) {
			continue
		}
		next := w
		m.close(&next, i)
		n := &next.units[i]
		n.record, n.login, n.isLinked, n.won = m.recordNumber(record), 0, false, 0
		if slices.Contains(g.Members, strconv.Itoa(i)) {
			n.login = int8(g.Number)
		}
		m.change(n, func(progress *Progress) {
			*progress = Progress{HasJoined: true, IsAttached: true, Floor: int64(w.units[p].offset)}
		})
		m.observe(n)
		visit(next, "%d joins generation %d", i, g.Number)
	}
}

// admits reports whether primary p could let a unit that has lost its volume join generation g. blank is the index of that unit.
// Every subset of units that could reply to the primary is tried.
func (m *model) admits(w state, p, blank int, g Generation) bool {
	for answering := range set(1 << m.units) {
		var votes Votes
		for j := range m.units {
			if answering.has(j) || j == p || j == blank {
				votes = append(votes, m.vote(&w, j))
			}
		}
		if m.admitsAnyone || votes.AdmitBlank(g, set(1<<m.units-1).hosts()) {
			return true
		}
	}
	return false
}

// explore visits every reachable state. loss is the shortest sequence of events that loses a majority-acknowledged write. states
// is the number of states. generations is the highest election number reached after a majority acknowledged a write.
func (m *model) explore() (loss []string, states int, generations int8) {
	m.recordNumber(Record{})
	m.progressNumber(Progress{})
	first := state{left: m.budget, latest: 1}
	for i := range m.units {
		u := modelUnit{replID: 1, isMaster: i == 0, record: m.recordNumber(Record{Joined: Generation{1, "0", m.memberships[0].hosts()}})}
		u.progress = m.progressNumber(Progress{HasJoined: true, IsAttached: i > 0})
		if i == 0 {
			u.user = 1
		} else if m.memberships[0].has(i) {
			u.login, u.isLinked = 1, true
		}
		m.observe(&u)
		first.units[i] = u
	}
	type step struct {
		state  state
		parent int
		event  string
		units  []any
	}
	steps, seen := []step{{state: first}}, map[state]bool{first: true}
	for at := 0; at < len(steps); at++ {
		w := steps[at].state
		if w.confirmed&^w.latestWrites != 0 {
			for ; at > 0; at = steps[at].parent {
				loss = slices.Insert(loss, 0, fmt.Sprintf(steps[at].event, steps[at].units...))
			}
			break
		} else if w.confirmed != 0 {
			generations = max(generations, w.latest)
		}
		mayOpen := w.left.elections > 0 || slices.ContainsFunc(w.units[:], func(u modelUnit) bool { return u.won != 0 })
		if w.left.writes == 0 && (w.confirmed == 0 || !mayOpen) {
			continue // No event from this state can lose a majority-acknowledged write.
		}
		for i := range m.units {
			for _, events := range []func(state, int, visit){m.sentinelEvents, m.writeEvents, m.crashEvents, m.electionEvents, m.joinEvents} {
				events(w, i, func(next state, event string, units ...any) {
					if !seen[next] {
						seen[next], steps = true, append(steps, step{next, at, event, units})
					}
				})
			}
		}
	}
	return loss, len(seen), generations
}

const three, five = set(0b111), set(0b11111)

var models = map[string]model{
	"two writes":   {units: 3, memberships: []set{three}, budget: budget{writes: 2, promotions: 2, elections: 2}},
	"restart":      {units: 3, memberships: []set{three}, budget: budget{writes: 1, promotions: 2, elections: 2, restarts: 1}},
	"all restart":  {units: 3, memberships: []set{three}, budget: budget{writes: 1, promotions: 1, elections: 1, restarts: 3}},
	"lost volume":  {units: 3, memberships: []set{three}, budget: budget{writes: 1, promotions: 2, elections: 2, wipes: 1}},
	"power cut":    {units: 3, memberships: []set{three}, budget: budget{writes: 2, promotions: 1, elections: 1, powerCuts: 2}},
	"clean exits":  {units: 3, memberships: []set{three}, budget: budget{writes: 1, promotions: 1, elections: 2, exits: 1}},
	"older file":   {units: 3, memberships: []set{three}, budget: budget{writes: 1, promotions: 1, elections: 1, powerCuts: 1, exits: 2}},
	"scaling up":   {units: 5, memberships: []set{three, five}, budget: budget{writes: 1, promotions: 1, elections: 2}},
	"scaling down": {units: 4, memberships: []set{0b1111, three}, budget: budget{writes: 1, promotions: 1, elections: 2}},
}

func TestModelNeverLosesConfirmedWrite(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive search")
	}
	for name, m := range models {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loss, states, generations := m.explore()
			if loss != nil {
				t.Fatal(strings.Join(loss, "\n"))
			}
			if generations != 1+m.budget.elections {
				t.Errorf("only %d generations have begun", generations)
			}
			t.Log(states, "states")
		})
	}
}

func TestWeakenedProtocolLosesWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive search")
	}
	weaken := func(name string, change func(*model)) model {
		m := models[name]
		change(&m)
		return m
	}
	for name, m := range map[string]model{
		"a restarted unit counts as behind": weaken("all restart", func(m *model) {
			m.distort = func(v *Vote) { v.Confirmed.Offset %= endOfGeneration }
		}),
		"a primary's file counts as complete": weaken("power cut", func(m *model) {
			m.distort = func(v *Vote) { v.Copy = position.Claim{} }
		}),
		"a clean exit shows nothing": weaken("older file", func(m *model) {
			m.distort = func(v *Vote) {
				if v.IsRestarted {
					v.Copy.Data = position.Data{}
				}
			}
		}),
		"a new volume joins any primary": weaken("lost volume", func(m *model) { m.admitsAnyone = true }),
		"promised members are ignored": weaken("scaling up", func(m *model) {
			m.distort = func(v *Vote) { v.Record.Promised = nil }
		}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loss, _, _ := m.explore()
			if loss == nil {
				t.Fatal("the model finds no loss")
			}
			t.Log("\n" + strings.Join(loss, "\n"))
		})
	}
}
