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

// RaiseStandbyEpoch sets this server's standby epoch, unless the current value is already as high. The epoch counts the
// application's switches between writable and read-only. The agent in the server's pod then saves the new value to disk.
func (r Redis) RaiseStandbyEpoch(ctx context.Context, epoch config.StandbyEpoch) error {
	known, err := r.StandbyEpoch(ctx)
	if err != nil || known >= epoch {
		return err
	}
	return r.expectOK(ctx, append(Command{"CONFIG", "SET"}, r.cluster.StandbyEpochSettings(epoch)...))
}
