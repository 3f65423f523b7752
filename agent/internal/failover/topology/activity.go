package topology

import "strings"

// Activity has the counters by which the writes of a Redis show. Its offset does not tell, because PINGs and expiry advance it too.
type Activity struct {
	stream   string // counters of another process, or from before another role, do not compare
	calls    int
	changes  int
	lastSave int
}

// ActivityOf reads INFO, its section commandstats, and the names of the commands that count as writes.
func ActivityOf(info Info, commandStats string, writes []string) Activity {
	activity := Activity{stream: info.RunID + info.Stream.Former, changes: info.Changes - info.ExpiredFields, lastSave: info.LastSave}
	f := splitFields(strings.Split(commandStats, "\n"), ":")
	for _, name := range writes {
		activity.calls += f.nested("cmdstat_" + name).number("calls")
	}
	return activity
}

// HasWritesSince returns whether the Redis has accepted a write after an earlier sample. The number of changes also has the
// commands that are not known here, but each save resets it.
func (a Activity) HasWritesSince(before Activity) bool {
	return a.stream == before.stream && (a.calls > before.calls || a.lastSave == before.lastSave && a.changes > before.changes)
}
