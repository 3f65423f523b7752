// Package migrations converts the files that earlier versions of the agent have left on a volume. No other package knows of
// their formats. A format has the number of the charm version that wrote it.
package migrations

import (
	"strings"
	"time"
)

// RestoreStatus has the fields of the JSON in config.RestoreState.
type RestoreStatus struct {
	Name   string
	BeganS int64
	Phase  string
	Cause  string
}

// ParseRestoreStatus parses config.RestoreState in the formats up to 4, which a refresh during a restore has left behind. The
// first line has the start time and the backup's name. The rest is the phase or an error message.
func ParseRestoreStatus(text string) (_ RestoreStatus, isOld bool) {
	line, state, _ := strings.Cut(text, "\n")
	start, name, _ := strings.Cut(line, " ")
	began, err := time.Parse(time.RFC3339, start)
	status := RestoreStatus{Name: name, BeganS: began.Unix(), Phase: "failed", Cause: state}
	if phase, isKnown := map[string]string{"": "fetching", "loads": "loading", "serves": "restored"}[state]; isKnown {
		status.Phase, status.Cause = phase, ""
	}
	return status, err == nil
}
