package volume

import (
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// StandbyEpoch returns the stored standby epoch, which counts the application's switches between writable and read-only. It
// returns 0 if the volume has none.
func StandbyEpoch() (config.StandbyEpoch, error) {
	return files.ReadJSON[config.StandbyEpoch](config.StandbyEpochFile)
}

// StoreStandbyEpoch writes the standby epoch (the count of switches between writable and read-only) to the volume, with fsync.
func StoreStandbyEpoch(epoch config.StandbyEpoch) error {
	return files.WriteDurably(config.StandbyEpochFile, fmt.Sprintln(int(epoch)))
}
