package notify

import (
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/formats/segment"
	"pod-agent/internal/topology"
)

func TestSchedulerDelays(t *testing.T) {
	now := time.Now()
	take := func(w *scheduler, line string) time.Duration {
		w.handle(t.Context(), parseMessage(line), now)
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

func TestNoticeWaitsForPendingHooks(t *testing.T) {
	const never = -1
	start := time.UnixMilli(0)
	hook := func(began int, lines ...string) (steps []timedLine) {
		for _, line := range append([]string{"hook 4000"}, lines...) {
			steps = append(steps, timedLine{began, line})
		}
		return append(steps, timedLine{began + 40, verbHookEnded})
	}
	for name, each := range map[string]struct {
		steps []timedLine
		ms    int64
	}{
		"idle":                     {[]timedLine{{1, "now"}}, 1000},
		"during a hook":            {[]timedLine{{1, "hook 4000"}, {2, "now"}}, never},
		"after a slow hook":        {hook(1, "later"), 47_200},
		"after the next hook":      {append(hook(1, "later"), hook(45)...), 91_200},
		"reconciled since":         {append(hook(1, "now", "later"), hook(45, "reconciled 45000")...), never},
		"peers watched by default": {[]timedLine{{1, "if-watched"}}, 2000},
		"peers ignored":            {hook(1, "peers 0", "if-watched", "peers 0"), never},
		"own pod never ignored":    {hook(1, "peers 0", "soon"), 47_200},
		"peers watched too late":   {hook(1, "peers 0", "if-watched", "peers 1"), 47_200},
		"peers seen by next hook":  {append(hook(1, "peers 0", "if-watched"), hook(45, "peers 1")...), never},
		"clock set back":           {hook(1, "later", "reconciled 9000"), 47_200},
		"requested while it ran":   {hook(2, "now", "reconciled 1000"), 48_200},
		"reconciled before due":    {append([]timedLine{{1, "soon"}}, hook(2, "reconciled 1500")...), 48_200},
		"behind too many actions":  {slices.Concat(hook(1, "now"), hook(45), hook(90), hook(135), hook(180)), 1000},
		"behind reconciling hooks": {slices.Concat(hook(1, "now"), hook(45), hook(90), hook(135), hook(180, "later", "reconciled 179000")), 226_200},
	} {
		var w scheduler
		for _, step := range each.steps {
			m := parseMessage(step.line)
			if step.line == verbHookEnded {
				m = message{verb: verbHookEnded}
			}
			w.handle(t.Context(), m, start.Add(time.Duration(step.second)*time.Second))
		}
		got := int64(never)
		if at, isScheduled := w.nextNotice(); isScheduled {
			got = at.UnixMilli()
		}
		if got != each.ms {
			t.Errorf("%s: notice at %d ms, want %d", name, got, each.ms)
		}
	}
}

func TestNoticeWaitsForTheHookOfThePreviousOne(t *testing.T) {
	now := time.Now()
	w := scheduler{hookGap: time.Second}
	w.noteSent(now)
	w.handle(t.Context(), parseMessage("now"), now)
	if at, _ := w.nextNotice(); at.Sub(now) != maxHookGap {
		t.Errorf("the next notice follows after %v", at.Sub(now))
	}
}

type timedLine struct {
	second int
	line   string
}

func TestPipeAcceptsOnlyRequestsForANotice(t *testing.T) {
	incoming := make(chan message, 10)
	text := "hook 1\nreconciled 9\n" + strings.Repeat("x", 1<<20) + "\nsoon\n"
	if err := readPipe(strings.NewReader(text), incoming); !errors.Is(err, io.EOF) || len(incoming) != 1 || (<-incoming).verb != "soon" {
		t.Errorf("%d messages are left, error %v", len(incoming), err)
	}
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
	stored := &segment.Progress{UntilMS: 1_000_000}
	for _, each := range []struct {
		progress *segment.Progress
		now      int64
		fires    bool
	}{{nil, 1000, false}, {stored, 1014, false}, {stored, 1015, true}, {stored, 1016, false}, {stored, 1045, true}} {
		if got := stalled.fires(archiverDeadline(each.progress), time.Unix(each.now, 0)); got != each.fires {
			t.Errorf("%+v: %t", each, got)
		}
	}
}

func TestFullSyncCostsFewHooks(t *testing.T) {
	replica := topology.Info{Role: topology.RoleReplica, PrimaryHost: "h0", Link: topology.LinkDown}
	loading, writing, eligible := replica, replica, replica
	loading.Syncing, loading.Loading = true, true
	writing.Link, writing.AOFEnabled, writing.AOFRewriting = topology.LinkUp, true, true
	eligible.Link, eligible.AOFEnabled, eligible.Priority = topology.LinkUp, true, 1
	for name, each := range map[string]struct {
		redis   func(second int) topology.Info
		soonAt  int
		notices []int
	}{
		"a sync": {func(second int) topology.Info {
			return []topology.Info{loading, loading, writing, eligible}[min(second/30, 3)]
		}, -1, []int{60, 90}},
		"a primary without replicas": {func(second int) topology.Info {
			return topology.Info{Role: topology.RolePrimary, HasGuard: true, GoodReplicas: min(second/40, 1)}
		}, -1, []int{8, 24, 40}},
		"a very slow sync": {func(int) topology.Info { return loading }, -1, []int{121}},
		"another request":  {func(int) topology.Info { return loading }, 50, []int{51, 172}},
		"no link":          {func(int) topology.Info { return replica }, -1, []int{8, 24, 48, 78, 108, 138, 168, 198}},
	} {
		var w scheduler
		var notices []int
		for second := range 200 {
			now := time.Unix(1_800_000_000+int64(second), 0)
			pod := describePod(each.redis(second), topology.Sentinel{NumReplicas: 2, NumOtherSentinels: 2}, true, 3)
			if second == each.soonAt {
				w.handle(t.Context(), parseMessage("soon"), now)
			}
			if w.units > 0 {
				w.notePod(pod, now)
			}
			if at, isScheduled := w.nextNotice(); isScheduled && !now.Before(at) {
				notices = append(notices, second)
				w.clear()
			}
			if w.due.IsZero() && !pod.isHealthy { // The hook asks for the next one.
				w.handle(t.Context(), parseMessage("here 3"), now)
				w.baseline = pod.summary
			}
		}
		if !slices.Equal(notices, each.notices) {
			t.Errorf("%s: notices at %v, want %v", name, notices, each.notices)
		}
	}
}

func TestLeaderIsWokenOnlyForALastingDifferenceInCopies(t *testing.T) {
	var w copyWatch
	for _, step := range []struct {
		second       int64
		shown, found string
		fires        bool
	}{
		{0, "2 2", "2 2", false},
		{2, "2 2", "2 2", false},
		{4, "2 2", "2 1", false},
		{6, "2 2", "2 2", false},
		{8, "2 2", "1 1", false},
		{10, "2 2", "1 1", true},
		{12, "2 2", "1 1", false},
		{40, "2 2", "1 1", true},
		{42, "1 1", "", false},
		{44, "1 1", "", false},
	} {
		if w.fires(step.shown, step.found, time.Unix(step.second, 0)) != step.fires {
			t.Errorf("wrong at %+v", step)
		}
	}
}

func TestAnnouncementOfLostPodHoldsNoticesOnlyOnce(t *testing.T) {
	var pause pauseWatch
	start := time.Now()
	for _, step := range []struct {
		at                  time.Duration
		isAnnounced, isHeld bool
	}{
		{0, false, false},
		{time.Second, true, true},
		{maxPauseWait, true, true},
		{time.Second + maxPauseWait, true, false},
		{time.Minute, true, false},
		{2 * time.Minute, false, false},
		{3 * time.Minute, true, true},
	} {
		if pause.holds(step.isAnnounced, start.Add(step.at)) != step.isHeld {
			t.Errorf("%+v", step)
		}
	}
}
