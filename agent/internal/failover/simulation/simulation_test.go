package simulation

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"pod-agent/internal/failover/control"
)

var (
	histories  = flag.Int("histories", 2000, "number of histories; a tenth with -short")
	firstSeed  = flag.Int("seed", 0, "seed of the first history")
	traceLines = flag.Int("lines", 50, "length of the trace of a failure")
)

// expected are events that the histories must contain. Without them, the checks would pass trivially.
var expected = []string{
	"Sentinel promotes", "Sentinel aborts its failover", "Sentinel corrects", "handover is done", "handover is aborted", "pod stops",
	"scale up", "scale down", "partial sync", "full sync", "opens generation", "yields to", "the charm appoints this unit",
	string(control.StepDown), string(control.KillStalled), string(control.CloseClient), string(control.StartEmptyReplica),
	string(control.HandOver),
}

type event struct {
	at      instant
	unit    *unit
	what    string
	details []any
}

func (u *unit) note(what string, details ...any) {
	u.events = append(u.events, event{u.now, u, what, details})
}

func (w *world) trace(lines int) string {
	var text strings.Builder
	for _, e := range w.events[:min(lines, len(w.events))] {
		line, _, _ := strings.Cut(fmt.Sprint(e.details...), " (")
		fmt.Fprintf(&text, "%6.2f %s %s %s\n", (e.at - origin).Seconds(), e.unit, e.what, line)
	}
	return text.String()
}

func simulate(seed int) *world { return simulateProfile(seed, profiles[seed%len(profiles)].run) }

func simulateProfile(seed int, run func(*world)) *world {
	w := newWorld(uint64(seed))
	if w.settle(30*second, 0); w.violation == "" {
		w.runFor(w.upTo(second))
		w.events = w.events[:0]
		run(w)
	}
	for _, t := range w.tasks {
		t.kill()
	}
	return w
}

func TestHistoriesKeepGuarantees(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	total, workers := *histories, runtime.GOMAXPROCS(0)
	if testing.Short() {
		total = max(1, total/10)
	}
	var group sync.WaitGroup
	var results sync.Mutex
	seen, failed := map[string]int{}, map[string][]int{}
	for worker := range workers {
		group.Go(func() {
			for seed := *firstSeed + worker; seed < *firstSeed+total; seed += workers {
				w := simulate(seed)
				results.Lock()
				for _, e := range w.events {
					seen[e.what]++
				}
				if kind, _, _ := strings.Cut(w.violation, ":"); kind != "" {
					kind = profiles[seed%len(profiles)].name + ": " + kind
					failed[kind] = append(failed[kind], seed)
				}
				results.Unlock()
			}
		})
	}
	group.Wait()

	for kind, seeds := range failed {
		slices.Sort(seeds)
		w := simulate(seeds[0])
		t.Errorf("%s, in %d histories: seeds %v\nseed %d, %d units, failover-quorum %t, at %s: %s\n%s", kind, len(seeds), seeds[:min(8, len(seeds))],
			seeds[0], len(w.planned), w.hasQuorum, w.now-origin, w.violation, w.trace(*traceLines))
	}
	for _, what := range expected {
		if total >= 2000 && seen[what] == 0 {
			t.Errorf("no history contains %q", what)
		}
	}
}

// These histories are too rare for the default run.
func TestRareHistories(t *testing.T) {
	for _, each := range []struct {
		seed int
		run  func(*world)
		what string
	}{
		{110127, interruptedHandover, "Sentinel drops its promotion"},
		{200052, overlappingFaults, "closes its superseded generation"},
		{77021, fullVolumes, string(control.CloseReplicaLinks)}, // The target of a handover is isolated.
		{225469, overlappingFaults, string(control.Promote)},
	} {
		seed, what := each.seed, each.what
		if w := simulateProfile(seed, each.run); w.violation != "" {
			t.Errorf("seed %d: %s\n%s", seed, w.violation, w.trace(*traceLines))
		} else if !slices.ContainsFunc(w.events, func(e event) bool { return e.what == what }) {
			t.Errorf("seed %d no longer contains %q; choose another", seed, what)
		}
	}
}

func TestSeedDeterminesHistory(t *testing.T) {
	for seed := range 12 {
		if first, again := simulate(seed), simulate(seed); first.trace(1000) != again.trace(1000) {
			t.Errorf("seed %d gives two histories", seed)
		}
	}
}
