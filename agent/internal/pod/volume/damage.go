package volume

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/pod/status"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// damage describes the corrupt data that made Redis exit.
type damage struct {
	bytes, total int64 // sizes of the unreadable tail and of all the data; they are equal if nothing can be salvaged
	reason       string
	modules      string // loadmodule lines at the time of the failure
}

var (
	loadError = regexp.MustCompile(`(?i)bad file format|unexpected (end of file|eof)|short read|error in rdb reading` +
		`|reading the append only file|fatal aof manifest|unable to obtain the aof|append log file .* exist` +
		`|unknown aof file type|wrong (rdb|signature)|rdb file reading failure|more than \d+ databases`)
	analysed        = regexp.MustCompile(`(?m)^AOF analyzed: .*`)
	tooFewDatabases = regexp.MustCompile(`(?i)more than (\d+) databases`)
)

// RecordDamage searches Redis's log lines for an error loading a data file, and reports to the charm how many bytes are unreadable.
// A file that Redis rejects counts as damaged even if redis-check-aof accepts the file. listCommands asks a server that has
// the given loadmodule lines.
func (v *Volume) RecordDamage(lines []string, listCommands func(modules string) ([]string, error)) (isDamaged bool) {
	// Redis accepts clients while it loads, and OpenSSL's errors read like those of a file: "SSL routines::unexpected eof".
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, " routines:") })
	first := slices.IndexFunc(lines, loadError.MatchString)
	if first < 0 {
		return false
	}
	reason, path := rdb.LogText(lines[first]), rejectedFile(strings.Join(lines[first:], "\n"))
	if !rdb.IsLogMessage(lines[first]) {
		// The line continues a message, and may begin with bytes of the damaged file.
		reason = rdb.LogText(lines[first][loadError.FindStringIndex(lines[first])[0]:])
	}
	modules, err := config.RedisModules()
	errlog.Warn(err, "guarded start: the modules are not known")
	var bytes int64
	// Locate the damage only in the last incremental AOF file, because no other file can be repaired by truncation.
	if path == aofPart(incrementalPart) {
		bytes = v.damagedBytes(path, AOFSize())
		if found := unknownCommand.FindStringSubmatch(reason); found != nil {
			fromCommand, err := bytesFromUnknown(path, found[1], func() ([]string, error) { return listCommands(modules) })
			errlog.Warn(err, "guarded start: the unknown command cannot be located")
			bytes = max(bytes, fromCommand)
		}
	}
	v.record(path, bytes, reason, modules)
	return true
}

// record stores and reports damage in the last bytes of the file at path. If bytes is 0, nothing can be salvaged.
func (v *Volume) record(path string, bytes int64, reason, modules string) {
	total := cmp.Or(AOFSize(), files.Size(path))
	file, bytes := filepath.Base(path), cmp.Or(bytes, total)
	v.damage = &damage{bytes, total, reason, modules}
	status.OfRedis.Update(func(s *status.Redis) {
		s.Damage = status.Damage{Bytes: bytes, Total: total, File: file, Reason: reason}
	})
	slog.Error("guarded start: a file is damaged", "file", file, "bytes", bytes, "total", total, "reason", reason)
}

// rejectedFile returns the AOF file named in Redis's output, or else the file that Redis loads last.
func rejectedFile(output string) string {
	for _, path := range append(globAOFDir("*.rdb"), globAOFDir("*.aof")...) {
		if strings.Contains(output, filepath.Base(path)) {
			return path
		}
	}
	if last := aofPart(incrementalPart); files.Exists(last) {
		return last
	}
	return append(globAOFDir("*.manifest"), config.Snapshot)[0]
}

// damagedBytes runs redis-check-aof and returns how many bytes at the end of the last AOF file are unreadable, or 0 if the AOF is
// valid. If an earlier AOF file is damaged, it returns total, the size of the whole AOF.
func (v *Volume) damagedBytes(last string, total int64) (bytes int64) {
	// Ignore the error, because redis-check-aof exits non-zero on corruption. If the tool cannot run, the result is 0.
	output, _ := exec.Command(v.Server.AOFChecker(), aofEntryFile()).CombinedOutput()
	for _, line := range analysed.FindAllString(string(output), -1) {
		values := map[string]string{"filename": filepath.Base(last)}
		for word := range strings.FieldsSeq(strings.ReplaceAll(line, ",", " ")) {
			if name, value, is := strings.Cut(word, "="); is {
				values[name] = value
			}
		}
		if diff, err := strconv.ParseInt(values["diff"], 10, 64); err == nil && diff > 0 {
			bytes = total
			if values["filename"] == filepath.Base(last) {
				bytes = diff
			}
		}
	}
	return bytes
}

// ClearDamage lets Redis try to load the data again.
func (v *Volume) ClearDamage() {
	v.damage = nil
	status.OfRedis.Update(func(s *status.Redis) { s.Damage = status.Damage{} })
}

// SettingsChanged reports whether another attempt to load the data may succeed. That is so if "databases" was too low and has
// changed, or if the modules have, because a missing module causes the same errors as corrupt data.
func (v *Volume) SettingsChanged() bool {
	if v.damage == nil {
		return false
	}
	if had := tooFewDatabases.FindStringSubmatch(v.damage.reason); had != nil {
		if now, err := config.RedisSetting("databases"); err == nil && now != had[1] {
			return true
		}
	}
	now, err := config.RedisModules()
	return err == nil && now != v.damage.modules
}

// Repair truncates the unreadable end of the AOF, once the operator has confirmed how many bytes will be lost. It saves a copy of
// the removed bytes. If nothing is readable, it sets all files aside, and the volume is empty.
func (v *Volume) Repair() error {
	confirmed, err := os.ReadFile(config.RepairPermit)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	files.Discard(config.RepairPermit)
	bytes, err := strconv.ParseInt(strings.TrimSpace(string(confirmed)), 10, 64)
	switch {
	case err != nil:
		return fmt.Errorf("read the permit: %w", err)
	case v.damage == nil:
		return errors.New("no damage is known")
	case bytes != v.damage.bytes:
		return fmt.Errorf("the permit is for %d bytes, and %d are damaged", bytes, v.damage.bytes)
	case bytes == v.damage.total:
		return v.setAside("guarded start: all data is damaged, and is set aside")
	}
	folder, err := newQuarantineDir(topology.Damaged)
	if err != nil {
		return err
	}
	last := aofPart(incrementalPart)
	before := files.Size(last)
	kept := filepath.Join(folder, filepath.Base(last)+".end")
	if err := copyFrom(last, before-bytes, kept); err != nil {
		return err
	}
	if err := errlog.Join(files.Sync(folder), files.Sync(config.DataDir)); err != nil {
		return err
	}
	if err := os.Truncate(last, before-bytes); err != nil {
		return err
	}
	slog.Warn("guarded start: the damaged end of a file is truncated",
		"file", filepath.Base(last), "before", before, "after", before-bytes, "kept", kept)
	v.ClearDamage()
	return nil
}

func copyFrom(path string, offset int64, target string) error {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(source)
	if _, err = source.Seek(offset, io.SeekStart); err == nil {
		_, err = files.Save(target, source)
	}
	return err
}
