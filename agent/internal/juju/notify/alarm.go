package notify

import (
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/backups/archiver"
	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// alarm notifies the charm at a scheduled time, which is kept in a file to survive restarts. It fires repeatedly until a hook
// reschedules it, because a hook may be interrupted.
type alarm struct {
	rang time.Time
}

const alarmRepeat = 30 * time.Second

// rings reports whether a notice is due. setting is a Unix time in seconds, or empty to disable the alarm.
func (a *alarm) rings(setting string, now time.Time) bool {
	seconds, err := strconv.ParseInt(strings.TrimSpace(setting), 10, 64)
	due := time.Unix(seconds, 0)
	if err != nil || now.Before(due) || !a.rang.Before(due) && now.Sub(a.rang) < alarmRepeat {
		return false
	}
	a.rang = now
	return true
}

// recorderOverdue returns the alarm time at which continuous backup counts as stalled. The archiver may have died, and only a
// hook restarts it.
func recorderOverdue(progress *archiver.Progress) string {
	const patience = 15 * time.Second
	if progress == nil {
		return ""
	}
	return strconv.FormatInt(time.UnixMilli(progress.UntilMS).Add(patience).Unix(), 10)
}

func ringAlarm() {
	var ringer, recorder alarm
	for now := range time.Tick(time.Second) {
		setting, err := files.ReadIfExists(config.Alarm)
		failures.Note(err, "wake-charm: the alarm cannot be read")
		progress, err := archiver.ReadProgress()
		failures.Note(err, "wake-charm: the progress of continuous backup cannot be read")
		if ringer.rings(setting, now) || recorder.rings(recorderOverdue(progress), now) {
			sendNotice()
		}
	}
}
