package node

import (
	"context"
	"time"

	"pod-agent/internal/config"
)

// handoverPause is the CLIENT PAUSE timeout during a switchover. It is effectively infinite, so that only an agent ends the
// pause. During a switchover, nothing but the pause stops writes on the old primary. If the pause could expire, an old primary
// that had frozen could wake up and acknowledge writes after being replaced.
const handoverPause = 365 * 24 * time.Hour

// Pause returns a CLIENT PAUSE WRITE command that expires before Sentinel would report the node down.
func Pause(c *config.Cluster) Command { return Command{"CLIENT", "PAUSE", c.PauseMS, "WRITE"} }

// Unpause returns the CLIENT UNPAUSE command.
func Unpause() Command { return Command{"CLIENT", "UNPAUSE"} }

// Suspend blocks writes on a primary, without error replies, until Resume or Demote.
//
// Redis checks min-replicas-to-write before it checks for a pause, so clients could get NOREPLICAS instead of blocking. Suspend
// disables that check by setting min-replicas-max-lag to 0, which works whatever value another agent gives min-replicas-to-write.
//
// Suspend also raises min-replicas-to-write. If any agent then calls Resume, the primary refuses writes instead of accepting
// them.
func (r Redis) Suspend(ctx context.Context) error {
	return r.Do(ctx,
		ConfigSet(config.MaxLagSetting, 0),
		Command{"CLIENT", "PAUSE", handoverPause.Milliseconds(), "WRITE"},
		ConfigSet(config.GuardSetting, config.StartGuard),
	)
}

// IsSuspended reports whether Suspend is in effect. It returns false if the request fails.
func (r Redis) IsSuspended(ctx context.Context) bool {
	maxLag, err := r.Setting(ctx, config.MaxLagSetting)
	return err == nil && maxLag == 0
}

// Resume ends CLIENT PAUSE and restores min-replicas-max-lag, so that Redis enforces min-replicas-to-write again.
func (r Redis) Resume(ctx context.Context) error {
	return r.Do(ctx, ConfigSet(config.MaxLagSetting, r.cluster.MaxLag), Unpause())
}
