package backup

import (
	"pod-agent/internal/config"
	"pod-agent/internal/migrations"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// Phase is the current stage of a restore.
type Phase string

const (
	Fetching Phase = "fetching" // the charm is sending the backup to the agent; the charm reports any failure in this phase
	Loading  Phase = "loading"  // the agent has the whole file, and no longer depends on the charm
	Restored Phase = "restored"
	Failed   Phase = "failed"
)

// Status is the state of the latest restore, which the agent reports to the charm in the file config.RestoreState. The file
// survives a restart of the pod.
type Status struct {
	Name   string `json:"name"`
	BeganS int64  `json:"began-s"`
	Phase  Phase  `json:"phase"`
	Cause  string `json:"cause,omitempty"` // error message; set only if Phase is Failed
}

// save writes the status. Errors are only logged, so that they do not fail the restore.
func (s Status) save() { files.WriteReportDurably(config.RestoreState, s) }

// advanceStatus changes the restore's phase from `from` to `to`. It does nothing if the restore is in any other phase.
func advanceStatus(from, to Phase, cause string) {
	status, err := files.ReadJSON[Status](config.RestoreState)
	errlog.Warn(err, "restore: its status cannot be read")
	if status.Phase == from {
		status.Phase, status.Cause = to, cause
		status.save()
	}
}

// migrateStatus rewrites a status file of an earlier format, so that the charm can read it too.
func migrateStatus() {
	text, _ := files.ReadIfExists(config.RestoreState) // Read errors are logged later, by advanceStatus.
	if status, isOld := parseOldStatus(text); isOld {
		status.save()
	}
}

func parseOldStatus(text string) (_ Status, isOld bool) {
	old, isOld := migrations.ParseRestoreStatus(text)
	return Status{old.Name, old.BeganS, Phase(old.Phase), old.Cause}, isOld
}
