package archiver

import (
	"encoding/json"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// Progress is what the charm says of continuous backup in config.ArchiveProgress.
type Progress struct {
	UntilMS int64  `json:"until-ms"` // the store has the writes up to this time
	Gaps    *int64 `json:"gaps"`     // nil: the store has not been read yet
}

// ReadProgress returns nil in a pod that does not record.
func ReadProgress() (*Progress, error) {
	text, err := files.ReadIfExists(config.ArchiveProgress)
	if text == "" {
		return nil, err
	}
	var progress Progress
	if err := json.Unmarshal([]byte(text), &progress); err != nil {
		return nil, err
	}
	return &progress, nil
}
