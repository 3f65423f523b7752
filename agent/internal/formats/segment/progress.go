package segment

import (
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

const (
	// IdleAge is how long a segment without writes stays open.
	IdleAge = 10 * time.Second
	// UploadLag is how far the object store of a working archiver can be behind the stream: the longest segment and its upload.
	UploadLag = IdleAge + 5*time.Second
)

// Progress is the continuous backup status that the charm writes to config.ArchiveProgress.
type Progress struct {
	UntilMS int64  `json:"until-ms"` // writes up to this time have been uploaded
	Gaps    *int64 `json:"gaps"`     // number of gaps between recovery windows; nil until the charm has read the object store
}

// ReadProgress returns the continuous backup status, or nil if this pod does not run the archiver.
func ReadProgress() (*Progress, error) { return files.ReadJSON[*Progress](config.ArchiveProgress) }
