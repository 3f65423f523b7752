package supervisor

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// SentinelTimer owns the down-after-milliseconds of the local Sentinel; see control.TimerMS. The zero value is ready to use.
type SentinelTimer struct {
	disconnected poll.Signal // if not nil, it is sent whenever Sentinel is seen disconnected from the primary

	busyHost  string // the primary for which the timer is extended, or ""
	busySince time.Time
	failures  errlog.Log
}

// Adjust sets the timer, and returns the time until the next call.
func (t *SentinelTimer) Adjust(ctx context.Context, c *config.Cluster) time.Duration {
	sentinel, pause := node.LocalSentinel(c), min(c.DownAfter()/4, 500*time.Millisecond)
	state, err := sentinel.State(ctx) // The control loop logs an unreachable Sentinel.
	if err != nil {
		return pause
	} else if state.IsDisconnected() {
		t.disconnected.Send()
	}
	primary, silentSince := node.RedisAt(c, state.Recorded), poll.Now().Add(-time.Duration(state.SilentMS)*time.Millisecond)
	wantedMS := control.TimerMS(c, state, func() bool { return primary.IsBusy(ctx) })
	if wantedMS != state.DownAfterMS {
		t.failures.Record(sentinel.SetDownAfter(ctx, wantedMS), "stall: the timer of Sentinel cannot be set")
	}
	switch {
	case t.busyHost == "" && wantedMS == control.BusyTimerMS(c):
		t.busyHost, t.busySince = primary.Host, silentSince
		slog.Info("stall: the primary is busy, so Sentinel waits for it", "primary", config.ShortName(primary.Host))
	case t.busyHost != "" && state.SilentMS == 0:
		if t.busyHost == primary.Host {
			stalled := poll.Since(t.busySince).Round(poll.Short)
			command, _ := clientlog.StallSince(ctx, primary.Server, t.busySince)
			slog.Warn("stall: the primary answers again", append([]any{"primary", config.ShortName(primary.Host), "stalled", stalled}, command...)...)
		}
		t.busyHost = ""
	}
	if state.SilentMS > 0 {
		return pause / 4
	}
	return pause
}
