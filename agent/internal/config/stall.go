package config

import "time"

// ReplTimeoutSetting is how long a replication link may be silent.
const ReplTimeoutSetting = "repl-timeout"

// linkMargin is how much longer than the stall limit a replication link lasts. The charm's redis.conf has the same.
const linkMargin = 5 * time.Second

// DownAfter returns the option down-after.
func (c *Cluster) DownAfter() time.Duration { return time.Duration(c.DownAfterMS) * time.Millisecond }

// StallLimit returns how long a primary that is only busy keeps its role.
func (c *Cluster) StallLimit() time.Duration { return max(c.Limits.MinStall, c.DownAfter()) }

// ReplTimeoutIn returns the repl-timeout for the given epoch, in seconds.
func (c *Cluster) ReplTimeoutIn(epoch StandbyEpoch) int {
	timeout := c.StallLimit() + linkMargin
	if epoch.IsReadOnly() {
		// A standby relies on its source's PINGs, which by default come only every 10 s. A minute is Redis's own default.
		timeout = max(timeout, time.Minute)
	}
	return int(timeout / time.Second)
}
