package volume

import (
	"fmt"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// StandbyEpoch returns the standby epoch stored on the volume, or 0 if there is none.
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

// StoreStandbyEpoch durably writes the standby epoch to the volume.
func StoreStandbyEpoch(epoch config.StandbyEpoch) error {
	return files.WriteDurably(config.StandbyEpochFile, fmt.Sprintln(int(epoch)))
}
