package topology

import "strings"

// Activity holds the counters used to detect client writes. The replication offset is unsuitable, because PINGs and expiry also
// advance it.
type Activity struct {
	stream   string // run ID and previous replication ID; two samples are comparable only if this matches
	calls    int
	changes  int
	lastSave int
}

// ActivityOf builds an Activity from INFO, INFO commandstats and the names of the write commands.
func ActivityOf(info Info, commandStats string, writes []string) Activity {
	activity := Activity{stream: info.RunID + info.Stream.FormerReplID, changes: info.Changes - info.ExpiredFields, lastSave: info.LastSave}
	f := splitFields(strings.Split(commandStats, "\n"), ":")
	for _, name := range writes {
		activity.calls += number(part(f["cmdstat_"+name], "calls"))
	}
	return activity
}

// HasWritesSince reports whether Redis has accepted a write since an earlier sample. It compares the commandstats call counts of
// the known write commands. To catch other commands it also compares rdb_changes_since_last_save, unless a save has reset that
// counter.
func (a Activity) HasWritesSince(before Activity) bool {
	return a.stream == before.stream && (a.calls > before.calls || a.lastSave == before.lastSave && a.changes > before.changes)
}
