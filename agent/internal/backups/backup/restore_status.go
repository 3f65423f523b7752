package backup

import (
	"encoding/json"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// Phase is how far a restore is.
type Phase string

const (
	Fetching Phase = "fetching" // it depends on the charm's process, which reports a failure itself
	Loading  Phase = "loading"  // the agent has the whole file, and finishes the restore with that process or without
	Restored Phase = "restored"
	Failed   Phase = "failed"
)

// Status is the content of config.RestoreState. Only the agent writes it; the charm reads it, even in a later pod.
type Status struct {
	Name   string `json:"name"`
	BeganS int64  `json:"began-s"`
	Phase  Phase  `json:"phase"`
	Cause  string `json:"cause,omitempty"` // of a failure
}

// save does not fail the restore.
func (s Status) save() {
	text, err := json.Marshal(s)
	if err == nil {
		err = files.WriteAtomic(config.RestoreState, string(text))
	}
	errlog.Warn(err, "restore: its status cannot be recorded for the charm")
}

// advanceStatus changes the phase, if it is still from.
func advanceStatus(from, to Phase, cause string) {
	text, err := files.ReadIfExists(config.RestoreState)
	errlog.Warn(err, "restore: its status cannot be read")
	var status Status
	if json.Unmarshal([]byte(text), &status) == nil && status.Phase == from {
		status.Phase, status.Cause = to, cause
		status.save()
	}
}

// migrateStatus converts the status of a restore that a refresh has interrupted.
func migrateStatus() {
	text, _ := files.ReadIfExists(config.RestoreState) // advanceStatus logs a failure.
	if status, isOld := parseOldStatus(text); isOld {
		status.save()
	}
}

// parseOldStatus reads the form of release 210abee: a line with the start time and the name, then the phase or an error.
func parseOldStatus(text string) (_ Status, isOld bool) {
	line, state, _ := strings.Cut(text, "\n")
	start, name, _ := strings.Cut(line, " ")
	began, err := time.Parse(time.RFC3339, start)
	status := Status{Name: name, BeganS: began.Unix(), Phase: Failed, Cause: state}
	if phase, isKnown := map[string]Phase{"": Fetching, "loads": Loading, "serves": Restored}[state]; isKnown {
		status.Phase, status.Cause = phase, ""
	}
	return status, err == nil
}
