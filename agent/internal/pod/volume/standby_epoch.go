package volume

import (
	"fmt"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// StandbyEpoch returns the stored standby epoch, which counts the application's switches between writable and read-only. It
// returns 0 if the volume has none.
func StandbyEpoch() (config.StandbyEpoch, error) {
	text, err := files.ReadIfExists(config.StandbyEpochFile)
	if err != nil || text == "" {
		return 0, err
	}
	number, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", config.StandbyEpochFile, err)
	}
	return config.StandbyEpoch(number), nil
}

// StoreStandbyEpoch writes the standby epoch (the count of switches between writable and read-only) to the volume, with fsync.
func StoreStandbyEpoch(epoch config.StandbyEpoch) error {
	return files.WriteDurably(config.StandbyEpochFile, fmt.Sprintln(int(epoch)))
}
