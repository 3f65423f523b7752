package node

import (
	"context"
	"time"

	"pod-agent/internal/config"
)

// handoverPause is the CLIENT PAUSE timeout during a switchover. It is effectively infinite, and an agent always ends the pause.
// min-replicas-to-write is disabled meanwhile, so if the pause expired, a frozen primary could wake up and acknowledge writes
// after being replaced.
const handoverPause = 365 * 24 * time.Hour

// Pause returns a CLIENT PAUSE WRITE command that expires before Sentinel would report the node down.
func Pause(c *config.Cluster) Command { return Command{"CLIENT", "PAUSE", c.PauseMS, "WRITE"} }

// Unpause returns the CLIENT UNPAUSE command.
func Unpause() Command { return Command{"CLIENT", "UNPAUSE"} }

// Suspend blocks writes on a primary, without error replies, until Resume or Demote.
//
// Redis checks min-replicas-to-write before CLIENT PAUSE, and would reply NOREPLICAS instead of blocking. Suspend therefore
// disables that check with min-replicas-max-lag 0, even if another agent has raised min-replicas-to-write. It also raises that
// setting itself, so that the primary refuses writes as soon as any agent calls Resume.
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

// Resume re-enables min-replicas-to-write at its current value and unpauses writes.
func (r Redis) Resume(ctx context.Context) error {
	return r.Do(ctx, ConfigSet(config.MaxLagSetting, r.cluster.MaxLag), Unpause())
}
