package simulation

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pod-agent/internal/failover/control"
)

// fullRun is the number of histories that contain every expected event.
const fullRun = 2000

var (
	histories   = flag.Int("histories", fullRun, "number of histories; a 70th with -short")
	firstSeed   = flag.Int("seed", 0, "seed of the first history")
	onlyProfile = flag.String("profile", "", "skip the seeds of all other profiles")
	traceLines  = flag.Int("lines", 50, "length of the trace of a failure")
)

// expected are events that the histories must contain. Without them, the checks would pass trivially.
var expected = []string{
	"Sentinel promotes", "Sentinel aborts its failover", "Sentinel corrects", "handover: done", "the handover has failed", "pod stops",
	"scale up", "scale down", "partial sync", "full sync",
	"quorum: a generation has started, with this unit as its primary", "quorum: a Sentinel was asked to promote another unit in place of this one",
	"the charm allows a promotion", "the charm forces a failover", "the AOF is deleted", string(control.SuspendAOF),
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
		line, _, _ := strings.Cut(strings.TrimSpace(fmt.Sprintln(e.details...)), " (")
		fmt.Fprintf(&text, "%6.2f %s %s %s\n", (e.at - origin).Seconds(), e.unit, e.what, strings.ReplaceAll(line, domain, ""))
	}
	return text.String()
}

func simulate(seed int) *world {
	w := newWorld(seed)
	w.play(w.randomSetup(), profiles[seed%len(profiles)].run)
	return w
}

func (w *world) report() string {
	return fmt.Sprintf("%+v, at %s: %s\n%s", w.setup, w.now-origin, w.violation, w.trace(*traceLines))
}

func TestHistoriesKeepGuarantees(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	total := *histories
	if testing.Short() {
		total = max(1, total/70)
	}
	if parts := min(runtime.GOMAXPROCS(0), total/fullRun); parts > 1 {
		runInProcesses(t, total, parts)
		return
	}
	seen, failed, atDefaults := map[string]int{}, map[string][]int{}, map[string][]int{}
	for seed := *firstSeed; seed < *firstSeed+total; seed++ {
		if *onlyProfile != "" && profiles[seed%len(profiles)].name != *onlyProfile {
			continue
		}
		w := simulate(seed)
		for _, e := range w.events {
			if seen[e.what]++; w.hasQuorum && !w.isVolatile && strings.HasPrefix(e.what, "LOSS") {
				atDefaults[e.what] = append(atDefaults[e.what], seed)
			}
		}
		if kind, _, _ := strings.Cut(w.violation, ":"); kind != "" {
			kind = profiles[seed%len(profiles)].name + ": " + kind
			failed[kind] = append(failed[kind], seed)
		}
	}

	for kind, seeds := range failed {
		t.Errorf("%s, in %d histories: seeds %v\n%s", kind, len(seeds), seeds[:min(8, len(seeds))], simulate(seeds[0]).report())
	}
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		if strings.HasPrefix(what, "LOSS") {
			seeds := atDefaults[what]
			t.Logf("%6d %s; %d at default options %v", seen[what], what, len(seeds), seeds[:min(4, len(seeds))])
		}
	}
	if len(seen) == 0 {
		t.Error("no history has run")
	}
	for _, what := range expected {
		if total >= fullRun && *onlyProfile == "" && seen[what] == 0 {
			t.Errorf("no history contains %q", what)
		}
	}
}

// runInProcesses divides the seeds among processes, each of which has one world at a time.
func runInProcesses(t *testing.T, total, parts int) {
	outputs := make([]strings.Builder, parts)
	var children []*exec.Cmd
	for i := range parts {
		from, to := total*i/parts, total*(i+1)/parts
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name(), "-profile", *onlyProfile,
			"-seed", strconv.Itoa(*firstSeed+from), "-histories", strconv.Itoa(to-from), "-lines", strconv.Itoa(*traceLines))
		child.Env, child.Stdout, child.Stderr = append(os.Environ(), "GOMAXPROCS=1"), &outputs[i], &outputs[i]
		if err := child.Start(); err != nil {
			t.Fatal(err)
		}
		children = append(children, child)
	}
	for i, child := range children {
		if err := child.Wait(); err != nil {
			t.Errorf("%v\n%s", err, &outputs[i])
		}
	}
}

func TestSeedDeterminesHistory(t *testing.T) {
	for seed := range 3 {
		if first, again := simulate(seed), simulate(seed); first.trace(1000) != again.trace(1000) {
			t.Errorf("seed %d gives two histories", seed)
		}
	}
}
