package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// Sentinel schedules its PINGs by the wall clock. After the clock is set back, it sends none until the old time returns, and so
// detects no failure. A restart clears those timers. So would SENTINEL RESET, but that also forgets the replicas, which a dead
// primary cannot name again.
const (
	// MonitoringCheckInterval is less than half of the TILT period.
	MonitoringCheckInterval = 2 * time.Second
	// pingToleranceMS is how late a PING may be. After any step of the clock, TILT mode keeps Sentinel passive that long anyway.
	pingToleranceMS = 5000
)

// watchMonitoring returns a channel that gets an error once the local Sentinel must be restarted.
func watchMonitoring(ctx context.Context, c *config.Cluster, sentinel *process) <-chan error {
	stopped := make(chan error, 1)
	go func() {
		// After a stall or a step forwards, PINGs are overdue until Sentinel's next timer. So two checks must agree.
		wasUnmonitored := false
		for sentinel.isRunning() {
			time.Sleep(poll.Aligned(MonitoringCheckInterval))
			c = c.Reload()
			if HasStalledInFailover(ctx, c) {
				stopped <- errors.New("Sentinel is restarted: it has stalled in a failover, and would finish that too late")
				return
			}
			nodes, _ := node.LocalSentinel(c).KnownNodes(ctx) // The control loop logs an unreachable Sentinel.
			i := slices.IndexFunc(nodes, isUnmonitored)
			if i >= 0 && wasUnmonitored {
				stopped <- fmt.Errorf("Sentinel is restarted: it no longer pings %s, as after the clock is set back (last-ping-reply %d)",
					nodes[i].Host, nodes[i].ReplyAgeMS)
				return
			}
			wasUnmonitored = i >= 0
		}
	}()
	return stopped
}

// isUnmonitored reports whether a node's last reply lies in the future, or is old although no PING is under way. The latter
// happens if the clock is set back between a PING and its reply.
func isUnmonitored(n topology.KnownNode) bool {
	return n.ReplyAgeMS < -pingToleranceMS || n.IsUp() && n.SilentMS == 0 && n.ReplyAgeMS > pingToleranceMS
}

// HasStalledInFailover reports whether the local Sentinel has chosen a replica, and has stalled since. After its TILT period it
// would promote that replica or repoint the others, whatever has happened meanwhile.
func HasStalledInFailover(ctx context.Context, c *config.Cluster) bool {
	state, _ := node.LocalSentinel(c).Observe(ctx) // The control loop logs an unreachable Sentinel.
	_, hasChosen := state.Chosen()
	return state.IsInTilt && state.IsFailingOver() && hasChosen
}
