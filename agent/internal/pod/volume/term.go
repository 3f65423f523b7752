package volume

import (
	"fmt"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// Term returns the standby epoch stored on the volume, or 0 if there is none.
func Term() (config.Term, error) {
	text, err := files.ReadIfExists(config.TermFile)
	if err != nil || text == "" {
		return 0, err
	}
	number, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", config.TermFile, err)
	}
	return config.Term(number), nil
}

// StoreTerm durably writes the standby epoch to the volume.
func StoreTerm(term config.Term) error {
	return files.WriteDurably(config.TermFile, fmt.Sprintln(int(term)))
}
