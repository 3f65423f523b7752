package notify

import (
	"context"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// alarm triggers a charm hook at a scheduled time. The time is stored in a file, so that it survives restarts. Because a hook may
// be interrupted, the alarm repeats until a hook changes or clears the time.
type alarm struct {
	firedAt time.Time
}

const alarmRepeat = 30 * time.Second

// fires reports whether a Pebble notice is due. The setting argument is the alarm time in Unix seconds. An empty setting disables
// the alarm.
func (a *alarm) fires(setting string, now time.Time) bool {
	seconds, err := strconv.ParseInt(strings.TrimSpace(setting), 10, 64)
	due := time.Unix(seconds, 0)
	if err != nil || now.Before(due) || !a.firedAt.Before(due) && now.Sub(a.firedAt) < alarmRepeat {
		return false
	}
	a.firedAt = now
	return true
}

// archiverDeadline returns the Unix time by which continuous backup must make more progress. It returns "" if progress is nil. A
// missed deadline triggers a hook, because the archiver process may have died and only a hook can restart it.
func archiverDeadline(progress *segment.Progress) string {
	const grace = 15 * time.Second
	if progress == nil {
		return ""
	}
	return strconv.FormatInt(time.UnixMilli(progress.UntilMS).Add(grace).Unix(), 10)
}

func runAlarms(ctx context.Context, incoming chan<- message) {
	var scheduled, stalled alarm
	for ctx.Err() == nil {
		now := <-time.After(poll.Aligned(time.Second))
		setting, err := files.ReadIfExists(config.Alarm)
		failures.Record(err, "wake-charm: the alarm cannot be read")
		progress, err := segment.ReadProgress()
		failures.Record(err, "wake-charm: the progress of continuous backup cannot be read")
		if scheduled.fires(setting, now) || stalled.fires(archiverDeadline(progress), now) {
			incoming <- message{verb: string(Now)}
		}
	}
}
