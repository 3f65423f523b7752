package position

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// Disk is what a Keeper needs of its pod, apart from requests.
type Disk interface {
	AOF() volume.Extent
	// Boot identifies the running kernel.
	Boot() string
	// LoadPosition returns zero if there is none.
	LoadPosition() (Position, error)
	StorePosition(Position) error
}

// Local is the Disk of this process. Only the simulation replaces it.
var Local Disk = container{}

type container struct{}

// fileBytes is the size to which the file is padded. Overwriting it then needs no free space.
const fileBytes = 1024

var boot = func() string {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	errlog.Warn(err, "position: a restart of the node cannot be detected")
	return "boot " + string(bytes.TrimSpace(text))
}()

func (container) AOF() volume.Extent { return volume.AOFExtent() }
func (container) Boot() string       { return boot }

func (container) LoadPosition() (Position, error) {
	return files.ReadJSON[Position](config.PositionFile)
}

func (container) StorePosition(p Position) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return files.Overwrite(config.PositionFile, fmt.Appendf(nil, "%-*s\n", fileBytes-1, text))
}
