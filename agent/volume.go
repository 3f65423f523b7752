package main

import (
	"os"
	"path/filepath"
	"strings"
)

// Data is the kind of data that Redis would load from the volume.
type Data string

const (
	noData   Data = "none"
	snapshot Data = "snapshot" // only dump.rdb, put there by an operator to restore it
	aof      Data = "log"      // an append-only file
	damaged  Data = "damaged"  // an append-only file that Redis cannot load
	foreign  Data = "foreign"  // data of another version, which Redis cannot read
)

const (
	aofDir    = dataDir + "appendonlydir"
	legacyAOF = dataDir + "appendonly.aof" // of Redis before 7
	dumpFile  = dataDir + "dump.rdb"
	// While this file exists, the files on the volume are older than the data in Redis.
	outdatedMarker = dataDir + "outdated"

	// An append-only file without keys has 88 to 90 bytes; with one key it has 98 at least.
	emptyAOFBytes = 96
)

// Volume is the state of this pod's data files.
type Volume struct {
	cluster *Cluster
	foreign Origin  // set if this server cannot read the data
	damage  *Damage // nil: no damage detected
}

func (v *Volume) data() Data {
	switch {
	case v.damage != nil:
		return damaged
	case v.foreign.Format != "":
		return foreign
	case aofEntryFile() != "":
		return aof
	case size(dumpFile) > 0:
		return snapshot
	}
	return noData
}

func size(paths ...string) (sum int64) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
	}
	return sum
}

func globAOFDir(pattern string) []string {
	found, _ := filepath.Glob(aofDir + "/" + pattern)
	return found
}

// aofEntryFile returns the manifest or the legacy append-only file, which Redis reads first; "" if there is neither.
func aofEntryFile() string {
	for _, path := range append(globAOFDir("*.manifest"), legacyAOF) {
		// An empty manifest beside parts with data is damage, which Redis reports. It does not make the volume empty.
		if size(path) > 0 || path != legacyAOF && aofSize() > 0 {
			return path
		}
	}
	return ""
}

func aofSize() int64 {
	return size(append(append(globAOFDir("*.aof"), globAOFDir("*.rdb")...), legacyAOF)...)
}

// aofPart returns a part of the append-only file: the base for "b", or the last incremental file for "i".
func aofPart(kind string) string {
	begin := aofEntryFile()
	if !strings.HasSuffix(begin, ".manifest") {
		return begin
	}
	text, _ := os.ReadFile(begin)
	part := ""
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) >= 6 && words[0] == "file" && words[5] == kind {
			part = filepath.Join(aofDir, words[1])
		}
	}
	return part
}

// removeStaleFiles removes files that were marked as outdated, which Redis must not load again, and the temporary files of a
// killed Redis, which can each be as large as the data.
func removeStaleFiles() {
	if exists(outdatedMarker) {
		removeAll(aofDir, legacyAOF, dumpFile, outdatedMarker)
	}
	removeAll(globAOFDir("temp-*")...)
	left, _ := filepath.Glob(dataDir + "temp-*")
	removeAll(left...)
}

// exposeLostManifest writes an empty manifest beside parts with data that have none. Without a manifest Redis would start empty
// and overwrite the parts; an empty one it reports as damage.
func exposeLostManifest() error {
	if aofEntryFile() != "" || aofSize() <= emptyAOFBytes {
		return nil
	}
	return os.WriteFile(aofDir+"/appendonly.aof.manifest", nil, 0o600)
}

func removeAll(paths ...string) {
	for _, path := range paths {
		os.RemoveAll(path)
	}
}

// confValue returns a setting from the charm's redis.conf.
func confValue(name string) string {
	text, _ := os.ReadFile(configDir + "redis.conf")
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == name {
			return words[1]
		}
	}
	return ""
}

// newAsideDir creates an empty directory for data that are set aside. It removes earlier ones, which could fill the volume.
func newAsideDir(kind Data) (string, error) {
	folders := map[Data]string{damaged: dataDir + "damaged-log", foreign: dataDir + "other-version"}
	removeAll(folders[damaged], folders[foreign])
	return folders[kind], os.Mkdir(folders[kind], 0o700)
}

// setAside moves data that Redis cannot load to a directory that Redis does not read.
func (v *Volume) setAside(primary string) error {
	folder, err := newAsideDir(v.data())
	if err != nil {
		return err
	}
	for _, path := range []string{aofDir, legacyAOF, dumpFile} {
		if exists(path) {
			if err := os.Rename(path, filepath.Join(folder, filepath.Base(path))); err != nil {
				return err
			}
		}
	}
	logf(startTopic, "what Redis cannot load is kept in %s; all data are copied from %s", folder, primary)
	v.clearDamage()
	v.foreign = Origin{}
	return nil
}
