package notify

import (
	"context"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
)

// Juju runs the hook of a notice before all pending actions and relation hooks, so notices that follow each other would starve
// them. A notice therefore waits until Juju has no hook left to run, and is dropped if another hook has done its work meanwhile.

// maxHooksAhead is how many hooks may go ahead of a due notice without reconciling, such as a series of actions.
const maxHooksAhead = 5

// Limits of scheduler.hookGap.
const minHookGap, maxHookGap = 200 * time.Millisecond, time.Minute

// scheduler decides when the charm gets a notice.
type scheduler struct {
	due         time.Time // time of the next notice; zero if none is requested
	neededAt    time.Time // a reconciliation that begins after this time makes the notice unnecessary
	lastRequest time.Time // time of the last request from a hook
	requests    int       // number of notices that hooks have requested; reset after a minute without any
	units       int       // number of units that the health check expects; 0 disables the check
	baseline    string    // state of the pod when polling began

	running    int           // number of connected hooks
	hookGap    time.Duration // the time within which a pending hook would connect
	idleAt     time.Time     // Juju has no pending hook if none has connected by then
	hooksAhead int           // number of hooks that have ended since the notice was due, without reconciling
}

// handle updates the schedule for one message.
func (w *scheduler) handle(ctx context.Context, m message, now time.Time) {
	switch m.verb {
	case string(Now):
		w.due, w.neededAt = now, laterOf(w.neededAt, now)
	case string(Soon):
		if w.neededAt = now.Add(time.Second); w.due.IsZero() {
			w.due = w.neededAt
		}
	case verbLater, verbOnceHealthy:
		w.scheduleForHook(ctx, m, now)
	case verbHook:
		// The next hook needs as long to start as this one, and Juju has to commit this one first.
		startup := time.Duration(m.number) * time.Millisecond
		w.hookGap = min(startup*3/2+minHookGap, maxHookGap)
		w.running++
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
	w.units = 0
	if m.verb == verbOnceHealthy {
		// Start polling this pod's health, so that checkPod can notify the charm of a change. Polling can miss a change that
		// has already happened, so also schedule a fallback notice.
		w.units = int(m.number)
		w.baseline, _ = observePod(ctx, w.units)
		pause = time.Duration(8*(w.requests+1)) * time.Second
		if w.requests >= 3 {
			pause = 30 * time.Second
		}
	}
	if w.requests >= 15 {
		pause, w.units = 30*time.Second, 0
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

// checkPod polls the local Redis and Sentinel while a verbOnceHealthy request is pending. It schedules an immediate Pebble notice if
// both are healthy. It also does so if their state has changed and the request is at least 4 s old.
func (w *scheduler) checkPod(ctx context.Context) {
	if w.units == 0 {
		return
	}
	state, isHealthy := observePod(ctx, w.units)
	hasChanged, waited := state != w.baseline, time.Since(w.lastRequest)
	// If the pod is healthy, notify after 2 s even without a change, because it may have become healthy just before polling
	// began.
	if isHealthy && (hasChanged || waited >= 2*time.Second) || hasChanged && waited >= 4*time.Second {
		w.due, w.units = time.Now(), 0
	}
}

// observePod checks the local Redis and Sentinel. It returns a summary of their state, for detecting changes, and whether both
// are healthy. A healthy Sentinel must know units-1 replicas and units-1 other Sentinels.
func observePod(ctx context.Context, units int) (state string, isHealthy bool) {
	cluster, err := config.Load()
	if err != nil {
		return "", false
	}
	// An unreachable server yields a zero value, which counts as unhealthy.
	redis, _ := node.LocalRedis(cluster).Info(ctx, node.DefaultSections)
	sentinel, _ := node.LocalSentinel(cluster).State(ctx)
	hasQuorum := node.LocalSentinel(cluster).HasQuorum(ctx)
	state = fmt.Sprintln(
		redis.Role, redis.PrimaryHost, redis.Link, len(redis.Replicas),
		redis.GoodReplicas, redis.Loading, redis.AOFEnabled, redis.LastAOFWrite,
		sentinel.Flags, sentinel.Recorded, sentinel.Quorum, sentinel.NumReplicas, sentinel.NumOtherSentinels, hasQuorum,
	)
	serves := redis.IsPrimary() || redis.Link == topology.LinkUp
	return state, serves && hasQuorum && sentinel.NumReplicas == units-1 && sentinel.NumOtherSentinels == units-1
}
