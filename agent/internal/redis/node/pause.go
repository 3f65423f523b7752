package node

import (
	"context"
	"time"

	"pod-agent/internal/config"
)

// handoverPause never expires in practice: an agent ends it. The write guard is off meanwhile, so a pod that was frozen for longer
// than the pause would acknowledge writes after another had replaced it.
const handoverPause = 365 * 24 * time.Hour

// Pause is the command that pauses writes for too short a time for Sentinel to report the node as down.
func Pause(c *config.Cluster) Command { return Command{"CLIENT", "PAUSE", c.PauseMS, "WRITE"} }

// Unpause is the command that ends a pause.
func Unpause() Command { return Command{"CLIENT", "UNPAUSE"} }

// Suspend makes the writes to a primary wait, without an error reply, until Resume or Demote.
//
// Redis checks the write guard before the pause, so the guard is turned off, by a maximum lag of 0. That also silences a guard that
// another agent raises. The guard is raised all the same: it takes effect when the pause ends, whoever ends it.
func (r Redis) Suspend(ctx context.Context) error {
	return r.Do(ctx,
		ConfigSet(config.MaxLagSetting, 0),
		Command{"CLIENT", "PAUSE", handoverPause.Milliseconds(), "WRITE"},
		ConfigSet(config.GuardSetting, config.StartGuard),
	)
}

// IsSuspended returns whether Suspend is in effect. No reply counts as no.
func (r Redis) IsSuspended(ctx context.Context) bool {
	maxLag, err := r.Setting(ctx, config.MaxLagSetting)
	return err == nil && maxLag == 0
}

// Resume turns the write guard on, at its current value, and ends the pause.
func (r Redis) Resume(ctx context.Context) error {
	return r.Do(ctx, ConfigSet(config.MaxLagSetting, r.cluster.MaxLag), Unpause())
}
