package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// handoverPause is the CLIENT PAUSE timeout during a switchover. It is effectively infinite, because only the pause stops writes
// on the old primary. With a short timeout, the pause could expire while the old primary's pod is frozen. That server could then
// wake up and accept writes after it has been replaced.
const handoverPause = 365 * 24 * time.Hour

// Pause returns a CLIENT PAUSE WRITE command that expires before Sentinel would report the node down.
func Pause(c *config.Cluster) Command { return Command{"CLIENT", "PAUSE", c.PauseMS, "WRITE"} }

// Unpause returns the CLIENT UNPAUSE command.
func Unpause() Command { return Command{"CLIENT", "UNPAUSE"} }

// Suspend pauses writes on a primary until Resume or Demote is called. Clients wait instead of getting errors.
//
// Suspend also raises min-replicas-to-write as a safeguard. If any agent calls Resume, the primary still accepts no writes.
//
// Redis enforces min-replicas-to-write even during a pause, so clients would get NOREPLICAS errors. To prevent that, Suspend sets
// min-replicas-max-lag to 0. This turns the check off until Resume, even if another agent changes min-replicas-to-write.
func (r Redis) Suspend(ctx context.Context) error {
	_, err := r.SuspendOverFence(ctx)
	return err
}

// SuspendOverFence is Suspend, and returns the fence that it has replaced: 0 if there was none, or only that of an earlier Suspend.
func (r Redis) SuspendOverFence(ctx context.Context) (fence int, err error) {
	get := Command{"CONFIG", "GET", config.GuardSetting, config.MaxLagSetting}
	replies, err := r.Query(ctx,
		get,
		ConfigSet(config.MaxLagSetting, 0),
		Command{"CLIENT", "PAUSE", handoverPause.Milliseconds(), "WRITE"},
		ConfigSet(config.GuardSetting, config.StartGuard),
	)
	if err != nil {
		return 0, err
	}
	guard, err := r.parseSetting(get, replies[0], config.GuardSetting)
	if guard < config.StartGuard || guard == config.StartGuard && topology.ParsePairs(replies[0])[config.MaxLagSetting] == "0" {
		return 0, err
	}
	return guard, err
}

// IsSuspended reports whether Suspend is in effect. It returns false if the request fails.
func (r Redis) IsSuspended(ctx context.Context) bool {
	maxLag, err := r.Setting(ctx, config.MaxLagSetting)
	return err == nil && maxLag == 0
}

// CheckSuspendedAt returns an error unless Suspend is in effect, and this Redis has replicated nothing after offset. The offset
// tells the caller's pause from a later one.
func (r Redis) CheckSuspendedAt(ctx context.Context, offset int) error {
	return repeatIfClosed(func() error {
		maxLag, err := r.Setting(ctx, config.MaxLagSetting)
		if err != nil {
			return err
		} else if maxLag != 0 {
			return errors.New("its pause has been ended")
		}
		info, err := r.Info(ctx, Replication)
		if err == nil && info.Offset != offset {
			return fmt.Errorf("its offset has moved from %d to %d", offset, info.Offset)
		}
		return err
	})
}

// RestoreGuard undoes the fence of Suspend. It keeps one that a Sentinel or a read-only application has raised since.
func (r Redis) RestoreGuard(ctx context.Context, guard int) error {
	if guard >= config.StartGuard {
		return r.SetGuard(ctx, guard)
	}
	epoch, err := r.StandbyEpoch(ctx)
	if err != nil || epoch.IsReadOnly() {
		return err
	}
	return r.ChangeGuard(ctx, &topology.Redis{Guard: config.StartGuard, StandbyEpoch: epoch}, guard)
}

// Resume ends CLIENT PAUSE and restores min-replicas-max-lag, so that Redis enforces min-replicas-to-write again.
func (r Redis) Resume(ctx context.Context) error {
	return r.Do(ctx, ConfigSet(config.MaxLagSetting, r.cluster.MaxLag), Unpause())
}

// SlowWrites pauses the primary's writes for a moment, and returns shortly before that pause ends. Repeated calls give each
// writer one turn for each pause.
//
// PFCOUNT counts as a write but changes nothing. It waits behind the clients that the previous pause has blocked, so a pause is
// never extended, and the PING of a Sentinel is answered in time. Redis keeps the later end of two pauses, and nothing here
// unpauses, so a handover's pause is safe.
func (r Redis) SlowWrites(ctx context.Context) error {
	length := min(r.cluster.Pause()/4, 250*time.Millisecond)
	err := r.Do(ctx, Command{"PFCOUNT", config.ProbeKey}, Command{"CLIENT", "PAUSE", length.Milliseconds(), "WRITE"})
	time.Sleep(length * 3 / 4)
	return err
}

// SlowWrites is Redis.SlowWrites for the server whose writes reach the local one.
func SlowWrites(ctx context.Context, c *config.Cluster, local *topology.Info) error {
	if local.IsMaster() {
		return LocalRedis(c).SlowWrites(ctx)
	} else if !c.IsUnit(local.PrimaryHost) {
		return fmt.Errorf("they come from %s, which is not a unit", local.PrimaryHost)
	}
	return RedisAt(c, local.PrimaryHost).SlowWrites(ctx)
}
