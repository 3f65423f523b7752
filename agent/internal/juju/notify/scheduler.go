package notify

import (
	"context"
	"time"
)

// Juju runs the hook of a notice before all pending actions and relation hooks, so notices that follow each other would starve
// them. A notice therefore waits until Juju has no hook left to run, and is dropped if another hook has done its work meanwhile.

// maxHooksAhead is how many hooks may go ahead of a due notice without reconciling, such as a series of actions.
const maxHooksAhead = 5

// Limits of scheduler.hookGap.
const minHookGap, maxHookGap = 200 * time.Millisecond, time.Minute

const (
	// After this many requests in a row, the charm waits for something that will not change soon.
	manyRequests = 15
	// While Redis is getting its data, a hook runs only this often.
	syncingPause = 2 * time.Minute
)

// scheduler decides when the charm gets a notice.
type scheduler struct {
	due         time.Time // time of the next notice; zero if none is requested
	neededAt    time.Time // a reconciliation that begins after this time makes the notice unnecessary
	lastRequest time.Time // time of the last request from a hook
	requests    int       // number of notices that hooks have requested; reset after a minute without any
	units       int       // number of units that the health check expects; 0 disables the check
	baseline    string    // state of the pod when polling began
	isFallback  bool      // only the health check has requested the next notice

	ignoresPeers bool // the last hook's subscription. It depends on leadership and statuses, which only a hook can ask Juju for.
	hasIgnored   bool // an IfWatched request has been dropped since the last hook began

	running    int           // number of connected hooks
	hookGap    time.Duration // the time within which a pending hook would connect
	idleAt     time.Time     // Juju has no pending hook if none has connected by then
	hooksAhead int           // number of hooks that have ended since the notice was due, without reconciling
}

// handle updates the schedule for one message.
func (w *scheduler) handle(ctx context.Context, m message, now time.Time) {
	switch m.verb {
	case string(Now):
		w.due, w.neededAt, w.isFallback = now, laterOf(w.neededAt, now), false
	case string(Soon):
		if w.neededAt, w.isFallback = now.Add(time.Second), false; w.due.IsZero() {
			w.due = w.neededAt
		}
	case string(IfWatched):
		if w.hasIgnored = w.ignoresPeers; !w.ignoresPeers {
			w.handle(ctx, message{verb: string(Soon)}, now)
		}
	case verbPeers:
		// The hook may have looked before the dropped request.
		if w.ignoresPeers = m.number == 0; w.hasIgnored {
			w.handle(ctx, message{verb: string(IfWatched)}, now)
		}
	case verbLater, verbOnceHealthy:
		w.scheduleForHook(ctx, m, now)
	case verbHook:
		// The next hook needs as long to start as this one, and Juju has to commit this one first.
		startup := time.Duration(m.number) * time.Millisecond
		w.hookGap = min(startup*3/2+minHookGap, maxHookGap)
		w.running, w.hasIgnored = w.running+1, false
	case verbReconciled:
		w.hooksAhead = 0
		// A time in the future shows that the clock has been set back.
		if began := time.UnixMilli(m.number); began.After(w.neededAt) && !began.After(now) {
			w.clear()
		}
	case verbHookEnded:
		w.running, w.idleAt = w.running-1, now.Add(w.hookGap)
		if !w.due.IsZero() && now.After(w.due) {
			w.hooksAhead++
		}
	}
}

// scheduleForHook schedules the notice that a hook has requested. The delay is longer after many requests.
func (w *scheduler) scheduleForHook(ctx context.Context, m message, now time.Time) {
	if now.Sub(w.lastRequest) > time.Minute {
		w.requests = 0
	}
	pause := 2 * time.Second
	w.units, w.isFallback = 0, m.verb == verbOnceHealthy && (w.isFallback || w.due.IsZero())
	if m.verb == verbOnceHealthy {
		// Start polling this pod's health, so that notePod can notify the charm of a change. Polling can miss a change that
		// has already happened, so also schedule a fallback notice.
		w.units = int(m.number)
		w.baseline = observePod(ctx, w.units).summary
		pause = time.Duration(8*(w.requests+1)) * time.Second
		if w.requests >= 3 {
			pause = 30 * time.Second
		}
	}
	if w.requests >= manyRequests {
		pause = 30 * time.Second
	}
	w.requests++
	w.lastRequest, w.neededAt = now, laterOf(w.neededAt, now)
	// Never postpone a scheduled notice. If the notice arrives too early, the charm requests another.
	if due := now.Add(pause); w.due.IsZero() || due.Before(w.due) {
		w.due = due
	}
}

// nextNotice returns when to send the notice, unless none is requested or a hook has to end first.
func (w *scheduler) nextNotice() (at time.Time, isScheduled bool) {
	if w.hooksAhead >= maxHooksAhead {
		return w.due, true
	}
	return laterOf(w.due, w.idleAt), !w.due.IsZero() && w.running == 0
}

// noteSent clears the schedule. The next notice waits for this notice's hook, which may take up to maxHookGap to connect.
func (w *scheduler) noteSent(now time.Time) {
	w.clear()
	if hasSeenHook := w.hookGap > 0; hasSeenHook {
		w.idleAt = now.Add(maxHookGap)
	}
}

func (w *scheduler) clear() { w.due, w.units, w.hooksAhead = time.Time{}, 0, 0 }

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// notePod schedules an immediate notice if the pod has become healthy, or if its state has changed and the request is at least
// 4 s old. It postpones the fallback notice while Redis is getting its data, because the end of that changes the state.
func (w *scheduler) notePod(pod podState, now time.Time) {
	hasChanged, waited := pod.summary != w.baseline, now.Sub(w.lastRequest)
	// If the pod is healthy, notify after 2 s even without a change, because it may have become healthy just before polling
	// began.
	isWorthAHook := pod.isHealthy && waited >= 2*time.Second || hasChanged && waited >= 4*time.Second
	switch {
	case pod.isHealthy && hasChanged, isWorthAHook && w.requests <= manyRequests:
		w.due, w.units = now, 0
	case pod.isGettingData && w.isFallback && waited < syncingPause:
		w.due = laterOf(w.due, now.Add(2*time.Second))
	}
}
