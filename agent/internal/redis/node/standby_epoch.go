package node

import (
	"context"

	"pod-agent/internal/config"
)

// StandbyEpoch returns this Redis's standby epoch, which counts the application's switches between writable and read-only.
func (r Redis) StandbyEpoch(ctx context.Context) (config.StandbyEpoch, error) {
	number, err := r.Setting(ctx, config.StandbyEpochSetting)
	return config.StandbyEpoch(number), err
}

// RaiseStandbyEpoch sets the standby epoch (the count of switches between writable and read-only) on this Redis, but never lowers
// it. The agent that runs next to this Redis then saves the epoch to its volume.
func (r Redis) RaiseStandbyEpoch(ctx context.Context, epoch config.StandbyEpoch) error {
	known, err := r.StandbyEpoch(ctx)
	if err != nil || known >= epoch {
		return err
	}
	return r.expectOK(ctx, append(Command{"CONFIG", "SET"}, r.cluster.StandbyEpochSettings(epoch)...))
}

// IsFenceRequested reports whether a standby application has asked this Redis to stop accepting writes. The standby asks by
// subscribing to config.FenceChannel.
func (r Redis) IsFenceRequested(ctx context.Context) (bool, error) {
	if subscribed, err := r.subscribers(ctx, config.FenceChannel); err != nil || subscribed == 0 {
		return false, err
	}
	// Count only recent connections of the standby's ACL user. Any other client could subscribe to the channel too, and the
	// connection of a lost standby pod stays open for minutes.
	clients, err := r.Clients(ctx, Subscribers)
	for _, each := range clients {
		if each.User == config.StandbyUser && each.Age <= r.cluster.Limits.LockTTL {
			return true, nil
		}
	}
	return false, err
}
