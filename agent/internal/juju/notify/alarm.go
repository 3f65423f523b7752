package notify

import (
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/backups/archiver"
	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// alarm wakes the charm at a time that the charm has written to a file, so it outlives this process. It rings again and again
// until a hook sets another time, because a hook may be cut off.
type alarm struct {
	rang time.Time
}

const alarmRepeat = 30 * time.Second

// rings returns whether a notice is due. The setting is in seconds since 1970; an empty one never rings.
func (a *alarm) rings(setting string, now time.Time) bool {
	seconds, err := strconv.ParseInt(strings.TrimSpace(setting), 10, 64)
	due := time.Unix(seconds, 0)
	if err != nil || now.Before(due) || !a.rang.Before(due) && now.Sub(a.rang) < alarmRepeat {
		return false
	}
	a.rang = now
	return true
}

// recorderOverdue returns the setting of an alarm for when continuous backup should have stored more. Its process may have died,
// and a hook starts the next one.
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
