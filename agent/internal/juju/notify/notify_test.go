package notify

import (
	"strconv"
	"testing"
	"time"

	"pod-agent/internal/backups/archiver"
)

func TestSchedulerDelays(t *testing.T) {
	now := time.Now()
	take := func(w *scheduler, line string) time.Duration {
		w.schedule(t.Context(), parseRequest(line), now)
		return w.due.Sub(now)
	}
	// The "first" helper clears any scheduled notice, makes a request, and returns the resulting delay.
	first := func(w *scheduler, line string) time.Duration {
		w.due = time.Time{}
		return take(w, line)
	}
	expect := func(found, want time.Duration) {
		t.Helper()
		if found != want {
			t.Errorf("after %v, want %v", found, want)
		}
	}
	var often scheduler
	for range 15 {
		expect(first(&often, "later"), 2*time.Second)
	}
	expect(first(&often, "later"), 30*time.Second)
	// A minute without requests resets the delay.
	now = now.Add(61 * time.Second)
	expect(first(&often, "later"), 2*time.Second)

	// An "again" request is delayed by the duration of the last hook, within limits. A "later" request ignores that duration.
	for took, want := range map[int]int{1: 2, 9: 9, 20: 15, 40: 2} {
		busy := scheduler{lastNotice: now.Add(-time.Duration(took) * time.Second)}
		expect(first(&busy, "again"), time.Duration(want)*time.Second)
		expect(first(&busy, "later"), 2*time.Second)
	}

	// Several requests in a row produce one notice: a "soon" request reuses a notice that is already scheduled.
	var burst scheduler
	expect(take(&burst, "soon"), time.Second)
	now = now.Add(500 * time.Millisecond)
	expect(take(&burst, "soon"), 500*time.Millisecond)
	expect(take(&burst, "now"), 0)
	waiting := scheduler{due: now.Add(20 * time.Second)}
	expect(take(&waiting, "soon"), 20*time.Second)
	// A "later" request does not postpone a pending notice.
	expect(take(&waiting, "later"), 2*time.Second)
	expect(take(&burst, "later"), 0)
}

func TestAlarmRepeatsUntilRescheduled(t *testing.T) {
	const start = 1_800_000_000
	at := func(second int) string { return strconv.Itoa(start + second) }
	var scheduled alarm
	for _, step := range []struct {
		second  int
		setting string
		fires   bool
	}{
		{0, "", false},
		{9, at(10), false},
		{10, at(10), true},
		{39, at(10), false},
		{40, at(10), true},
		{45, at(45), true},
		{100, "", false},
	} {
		if scheduled.fires(step.setting, time.Unix(int64(start+step.second), 0)) != step.fires {
			t.Errorf("wrong at %+v", step)
		}
	}
}

func TestAlarmFiresWhenArchiverStalls(t *testing.T) {
	var stalled alarm
	stored := &archiver.Progress{UntilMS: 1_000_000}
	for _, each := range []struct {
		progress *archiver.Progress
		now      int64
		fires    bool
	}{{nil, 1000, false}, {stored, 1014, false}, {stored, 1015, true}, {stored, 1016, false}, {stored, 1045, true}} {
		if got := stalled.fires(archiverDeadline(each.progress), time.Unix(each.now, 0)); got != each.fires {
			t.Errorf("%+v: %t", each, got)
		}
	}
}
