package archiver

import (
	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// Progress is the continuous backup status that the charm writes to config.ArchiveProgress.
type Progress struct {
	UntilMS int64  `json:"until-ms"` // writes up to this time have been uploaded
	Gaps    *int64 `json:"gaps"`     // number of gaps between recovery windows; nil until the charm has read the object store
}

// ReadProgress returns the continuous backup status, or nil if this pod does not run the archiver.
func ReadProgress() (*Progress, error) { return files.ReadJSON[*Progress](config.ArchiveProgress) }
