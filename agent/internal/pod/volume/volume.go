// Package volume knows the data files of this pod: what Redis would load, whether that is damaged, and who owns them.
package volume

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/rdb"
	"pod-agent/internal/util/files"
)

const (
	aofDir    = config.DataDir + "appendonlydir"
	legacyAOF = config.DataDir + "appendonly.aof" // of Redis before 7

	// An append-only file without keys has 88 to 90 bytes; with one key it has 98 at least.
	emptyAOFBytes = 96
)

// Volume is the state of this pod's data files.
type Volume struct {
	Server  rdb.Server
	Foreign rdb.Origin // set if this server cannot read the data
	damage  *damage    // nil: no damage detected
}

// Data returns what Redis would load.
func (v *Volume) Data() topology.Data {
	switch {
	case v.damage != nil:
		return topology.Damaged
	case v.IsForeign():
		return topology.Foreign
	case aofEntryFile() != "":
		return topology.AOF
	case files.Size(config.Snapshot) > 0:
		return topology.Snapshot
	}
	return topology.NoData
}

// IsForeign returns whether DetectForeign has found data that this server cannot read.
func (v *Volume) IsForeign() bool { return v.Foreign.Format != "" }

// DetectForeign records the origin of the data on the volume if this server cannot read them. Redis would exit at every start.
func (v *Volume) DetectForeign() {
	path := config.Snapshot
	if aofEntryFile() != "" {
		path = aofPart(basePart)
	}
	v.Foreign, _ = rdb.OriginOf(path) // There may be no such file. If it cannot be read, Redis says so.
	if !v.IsForeign() || v.Server.Is(v.Foreign.Server) || v.Server.CanRead(v.Foreign.Format) {
		v.Foreign = rdb.Origin{}
	}
}

// FlushAOF syncs the incremental files to disk.
func FlushAOF() error {
	for _, path := range globAOFDir("*.incr.aof") {
		if err := files.Flush(path); err != nil {
			return err
		}
	}
	return nil
}

// MarkOutdated records that the files on the volume fall behind the data in Redis.
func MarkOutdated() error { return os.WriteFile(config.OutdatedMarker, nil, 0o600) }

func globAOFDir(pattern string) []string {
	found, _ := filepath.Glob(aofDir + "/" + pattern) // Only a malformed pattern is an error.
	return found
}

// aofEntryFile returns the manifest or the legacy append-only file, which Redis reads first; "" if there is neither.
func aofEntryFile() string {
	for _, path := range append(globAOFDir("*.manifest"), legacyAOF) {
		// An empty manifest beside parts with data is damage, which Redis reports. It does not make the volume empty.
		if files.Size(path) > 0 || path != legacyAOF && AOFSize() > 0 {
			return path
		}
	}
	return ""
}

// AOFSize returns the bytes of all parts of the append-only file.
func AOFSize() int64 {
	return files.Size(append(append(globAOFDir("*.aof"), globAOFDir("*.rdb")...), legacyAOF)...)
}

// Room returns how many bytes the data files may take: those that are free, and those that they have.
func Room() (int64, error) {
	_, free, err := files.Space(config.DataDir)
	return free + AOFSize() + files.Size(config.Snapshot), err
}

// partKind is the type of a part in the manifest.
type partKind string

const (
	basePart        partKind = "b"
	incrementalPart partKind = "i"
)

// aofPart returns the last part of a kind that the manifest lists, or the legacy file; "" if there is none.
func aofPart(kind partKind) string {
	begin := aofEntryFile()
	if !strings.HasSuffix(begin, ".manifest") {
		return begin
	}
	text, _ := os.ReadFile(begin) // Redis reports a manifest that cannot be read, as damage.
	part := ""
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) >= 6 && words[0] == "file" && partKind(words[5]) == kind {
			part = filepath.Join(aofDir, words[1])
		}
	}
	return part
}

// RemoveStaleFiles removes files that were marked as outdated, which Redis must not load again, and the temporary files of a
// killed Redis, which can each be as large as the data.
func RemoveStaleFiles() {
	if files.Exists(config.OutdatedMarker) {
		files.Discard(aofDir, legacyAOF, config.Snapshot, config.OutdatedMarker)
	}
	files.Discard(globAOFDir("temp-*")...)
	left, _ := filepath.Glob(config.DataDir + "temp-*") // Only a malformed pattern is an error.
	files.Discard(left...)
}

// ExposeLostManifest writes an empty manifest beside parts with data that have none. Without a manifest Redis would start empty
// and overwrite the parts; an empty one it reports as damage.
func ExposeLostManifest() error {
	if aofEntryFile() != "" || AOFSize() <= emptyAOFBytes {
		return nil
	}
	return os.WriteFile(aofDir+"/appendonly.aof.manifest", nil, 0o600)
}

// newAsideDir creates an empty directory for data that are set aside. It removes earlier ones, which could fill the volume.
func newAsideDir(kind topology.Data) (string, error) {
	folders := map[topology.Data]string{
		topology.Damaged: config.DataDir + "damaged-log",
		topology.Foreign: config.DataDir + "other-version",
	}
	files.Discard(folders[topology.Damaged], folders[topology.Foreign])
	return folders[kind], os.Mkdir(folders[kind], 0o700)
}

// SetAside moves data that Redis cannot load to a directory that Redis does not read.
func (v *Volume) SetAside(primary string) error {
	folder, err := newAsideDir(v.Data())
	if err != nil {
		return err
	}
	for _, path := range []string{aofDir, legacyAOF, config.Snapshot} {
		if files.Exists(path) {
			if err := os.Rename(path, filepath.Join(folder, filepath.Base(path))); err != nil {
				return err
			}
		}
	}
	slog.Warn("guarded start: what Redis cannot load is set aside; a full sync replaces it", "folder", folder, "primary", primary)
	v.ClearDamage()
	v.Foreign = rdb.Origin{}
	return nil
}
