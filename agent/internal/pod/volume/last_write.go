package volume

import (
	"os"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// MarkSync creates config.SyncMarker or renews its time; or else removes it.
func MarkSync(hasBegun bool) error {
	if hasBegun {
		return os.WriteFile(config.SyncMarker, nil, 0o600)
	} else if files.Exists(config.SyncMarker) {
		return os.Remove(config.SyncMarker)
	}
	return nil
}

// LastWrite returns when data was last written to the AOF, or else to the snapshot; zero if there is neither. It includes the
// temporary file that takes the writes after a full sync.
func LastWrite() time.Time {
	paths := append(append(globAOFDir("*.aof"), globAOFDir("*.rdb")...), legacyAOF)
	if aofEntryFile() == "" {
		paths = []string{config.Snapshot}
	}
	return lastWrite(append(paths, globAOFDir("temp-*.incr")...), config.SyncMarker)
}

// lastWrite counts the copy from a full sync as old as the start of that sync, however new its files are. Only a command after
// that copy is newer.
func lastWrite(paths []string, syncMarker string) (last time.Time) {
	sync, syncErr := os.Stat(syncMarker)
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			continue
		}
		at, hasCommands := info.ModTime(), strings.Contains(info.Name(), ".incr") && info.Size() > 0
		if syncErr == nil && !hasCommands && sync.ModTime().Before(at) {
			at = sync.ModTime()
		}
		if at.After(last) {
			last = at
		}
	}
	return last
}
