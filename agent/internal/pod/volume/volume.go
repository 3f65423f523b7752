// Package volume inspects and repairs the data files on the pod's volume.
package volume

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

const (
	aofDir     = config.DataDir + "appendonlydir"
	legacyAOF  = config.DataDir + "appendonly.aof" // used before Redis 7
	damagedDir = config.DataDir + "damaged-log"

	// An empty AOF is 88 to 90 bytes; one with a key is at least 98.
	emptyAOFBytes = 96
)

// Volume is the state of this pod's data files.
type Volume struct {
	Server       rdb.Server
	Incompatible rdb.Origin // format and server version of the data, set only if this server cannot read it
	damage       *damage    // nil if no damage was detected
	betterCopies []string   // as last reported
}

// Data returns the kind of data that Redis would load.
func (v *Volume) Data() topology.Data {
	switch {
	case v.damage != nil:
		return topology.Damaged
	case v.IsIncompatible():
		return topology.Incompatible
	case aofEntryFile() != "":
		return topology.AOF
	case files.Size(config.Snapshot) > 0:
		return topology.Snapshot
	}
	return topology.NoData
}

// DamagedBytes returns how many bytes at the end of the data Redis cannot load.
func (v *Volume) DamagedBytes() int64 {
	if v.damage == nil {
		return 0
	}
	return max(v.damage.bytes, 1)
}

// IsIncompatible reports whether DetectIncompatible has found data that this server cannot read.
func (v *Volume) IsIncompatible() bool { return v.Incompatible.Format != "" }

// DetectIncompatible sets v.Incompatible if the data on the volume has an RDB format that this Redis version cannot read. Redis
// would exit on every attempt to load such data.
func (v *Volume) DetectIncompatible() {
	path := config.Snapshot
	if aofEntryFile() != "" {
		path = aofPart(basePart)
	}
	v.Incompatible, _ = rdb.ReadOrigin(path) // The file may not exist. Redis itself reports read errors.
	if !v.IsIncompatible() || v.Server.HasVersion(v.Incompatible.Server) || v.Server.CanRead(v.Incompatible.Format) {
		v.Incompatible = rdb.Origin{}
	}
}

// FlushAOF fsyncs the incremental AOF files.
func FlushAOF() error {
	for _, path := range globAOFDir("*.incr.aof") {
		if err := files.Sync(path); err != nil {
			return err
		}
	}
	return nil
}

// MarkOutdated records that the AOF and RDB files are stale. RemoveStaleFiles later deletes them, so that Redis does not load them.
func MarkOutdated() error {
	if err := os.WriteFile(config.OutdatedMarker, nil, 0o600); err != nil {
		return err
	}
	// Redis without persistence must run even on a volume whose fsync fails.
	errlog.Warn(files.Sync(config.DataDir), "volume: the marker of outdated files cannot be synced")
	return nil
}

func glob(pattern string) []string {
	found, _ := filepath.Glob(pattern) // Only a malformed pattern is an error.
	return found
}

func globAOFDir(pattern string) []string { return glob(aofDir + "/" + pattern) }

// aofEntryFile returns the path of the AOF manifest, or else of the single AOF file used before Redis 7, or "" if neither exists.
func aofEntryFile() string {
	for _, path := range append(globAOFDir("*.manifest"), legacyAOF) {
		// Return even an empty manifest if the AOF files contain data, because such a volume is corrupt, not empty. Redis
		// reports the corruption when it loads the manifest.
		if files.Size(path) > 0 || path != legacyAOF && AOFSize() > 0 {
			return path
		}
	}
	return ""
}

// HasAOF reports whether the directory of the AOF exists.
func HasAOF() bool { return files.Exists(aofDir) }

// AOFBase returns the path of the AOF's base file, or "" if there is none. Each rewrite that succeeds gives it a new name.
func AOFBase() string { return aofPart(basePart) }

// AOFSize returns the total size of the AOF files.
func AOFSize() int64 {
	return files.Size(append(append(globAOFDir("*.aof"), globAOFDir("*.rdb")...), legacyAOF)...)
}

// RewrittenBytes returns how much a running rewrite of the AOF has written.
func RewrittenBytes() int64 { return files.Size(glob(config.DataDir + "temp-rewriteaof-*")...) }

// HasEmptyAOF reports whether there is an AOF that is too small for a key. Redis creates one when it starts, even as a replica.
func (v *Volume) HasEmptyAOF() bool {
	return v.Data() == topology.AOF && AOFSize() <= emptyAOFBytes && files.Size(aofPart(incrementalPart)) == 0
}

// Capacity returns the space available for data files: the free space plus their current size.
func Capacity() (int64, error) {
	_, free, err := files.Space(config.DataDir)
	return free + AOFSize() + files.Size(config.Snapshot), err
}

// partKind is a file type in the AOF manifest.
type partKind string

const (
	basePart        partKind = "b"
	incrementalPart partKind = "i"
)

// aofPart returns the last file of the given type that the AOF manifest lists. If there is no manifest, it returns the single AOF
// file used before Redis 7. It returns "" if no file is found.
func aofPart(kind partKind) string {
	entry := aofEntryFile()
	if !strings.HasSuffix(entry, ".manifest") {
		return entry
	}
	if parts := aofParts(kind); len(parts) > 0 {
		return parts[len(parts)-1]
	}
	return ""
}

// aofParts returns the files of the given type in the order of the AOF manifest, or none if there is no manifest.
func aofParts(kind partKind) (parts []string) {
	entry := aofEntryFile()
	if !strings.HasSuffix(entry, ".manifest") {
		return nil
	}
	text, _ := os.ReadFile(entry) // Redis itself reports an unreadable manifest.
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) >= 6 && words[0] == "file" && partKind(words[5]) == kind {
			parts = append(parts, filepath.Join(aofDir, words[1]))
		}
	}
	return parts
}

// Extent identifies an AOF at one moment: between two rewrites, it only grows.
type Extent struct {
	Base  string // the name of its base file
	Bytes int64  // of the files that Redis would load

	BaseBytes int64
}

// AOFExtent measures the AOF. The result is zero if it has no manifest or no base file.
func AOFExtent() Extent {
	base := aofParts(basePart)
	if len(base) == 0 {
		return Extent{}
	}
	return Extent{filepath.Base(base[0]), files.Size(append(base, aofParts(incrementalPart)...)...), files.Size(base...)}
}

// RemoveOutdatedFiles removes the AOF and RDB files. Call it only after MarkOutdated.
func RemoveOutdatedFiles() { files.Discard(aofDir, legacyAOF, config.Snapshot) }

// RemoveStaleFiles removes the AOF and RDB files if MarkOutdated was called, so that Redis does not load old data. It also removes
// the temp-* files left by a killed Redis, each of which can be as large as the dataset.
func RemoveStaleFiles() error {
	if files.Exists(config.OutdatedMarker) {
		RemoveOutdatedFiles()
		// If the marker stayed, the next start would delete what Redis is about to write.
		if err := files.RemoveDurably(config.OutdatedMarker); err != nil {
			return fmt.Errorf("the marker of outdated files cannot be removed: %w", err)
		}
	}
	files.Discard(config.Without(globAOFDir("temp-*"), config.PositionFile)...)
	files.Discard(glob(config.DataDir + "temp-*")...)
	return nil
}

// ExposeLostManifest writes an empty AOF manifest if the manifest is missing but the AOF files contain data. Redis then refuses to
// start and reports corruption. With no manifest at all, Redis would start empty and overwrite the AOF files.
func ExposeLostManifest() error {
	if aofEntryFile() != "" || AOFSize() <= emptyAOFBytes {
		return nil
	}
	return os.WriteFile(aofDir+"/appendonly.aof.manifest", nil, 0o600)
}

// newQuarantineDir creates an empty directory for data that Redis cannot load. It first deletes previously quarantined data, which
// could otherwise fill the volume.
func newQuarantineDir(kind topology.Data) (string, error) {
	folders := map[topology.Data]string{
		topology.Damaged:      damagedDir,
		topology.Incompatible: config.DataDir + "other-version",
	}
	files.Discard(folders[topology.Damaged], folders[topology.Incompatible])
	return folders[kind], os.Mkdir(folders[kind], 0o700)
}

// Quarantine moves data that Redis cannot load to a directory that Redis does not read.
func (v *Volume) Quarantine(primary string) error {
	return v.setAside("guarded start: what Redis cannot load is set aside; a full sync replaces it", "primary", primary)
}

func (v *Volume) setAside(message string, fields ...any) error {
	folder, err := newQuarantineDir(v.Data())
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
	slog.Warn(message, append([]any{"folder", folder}, fields...)...)
	v.ClearDamage()
	v.Incompatible = rdb.Origin{}
	return nil
}
