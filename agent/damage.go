package main

import (
	"cmp"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Damage describes the corrupt data that made Redis exit.
type Damage struct {
	bytes, total int64 // bytes: from the first unreadable byte to the end; equals total if truncation cannot help
	reason       string
}

// DamageReport describes a Damage to the charm.
type DamageReport struct {
	Bytes  int64  `json:"bytes"`
	Total  int64  `json:"total"`
	File   string `json:"file"`
	Reason string `json:"reason"`
}

var (
	loadError = regexp.MustCompile(`(?i)bad file format|unexpected (end of file|eof)|short read|error in rdb reading` +
		`|reading the append only file|fatal aof manifest|unable to obtain the aof|append log file .* exist` +
		`|unknown aof file type|wrong (rdb|signature)|rdb file reading failure|more than \d+ databases`)
	unknownCommand  = regexp.MustCompile(`^Unknown command .(.*). reading the append only file`)
	analysed        = regexp.MustCompile(`(?m)^AOF analyzed: .*`)
	tooFewDatabases = regexp.MustCompile(`(?i)more than (\d+) databases`)
	nonPrintable    = regexp.MustCompile(`[^ -~]+`)
)

// recordDamage finds in the output of Redis which file it failed to load, and measures the damage. A file that Redis rejects
// counts as damaged even if the checker accepts it.
func (v *Volume) recordDamage(lines []string) {
	first := slices.IndexFunc(lines, loadError.MatchString)
	if first < 0 {
		return
	}
	reason, path := logPrefix.ReplaceAllString(lines[first], ""), refusedFile(strings.Join(lines[first:], "\n"))
	total, bytes := cmp.Or(aofSize(), size(path)), int64(0)
	// Only the last incremental file can be truncated.
	if path == aofPart("i") {
		bytes = v.damagedBytes(path, total)
		if found := unknownCommand.FindStringSubmatch(reason); found != nil {
			bytes = max(bytes, bytesFromCommand(found[1], path))
		}
	}
	file, bytes := filepath.Base(path), cmp.Or(bytes, total)
	v.damage = &Damage{bytes, total, reason}
	writeReport(liveDir+"damaged", DamageReport{bytes, total, file, reason})
	logf(startTopic, "%s is damaged: %d of %d bytes", file, bytes, total)
	wake("now")
}

// refusedFile returns the part of the append-only file that the output of Redis names, or else the file that Redis reads last.
func refusedFile(output string) string {
	for _, path := range append(globAOFDir("*.rdb"), globAOFDir("*.aof")...) {
		if strings.Contains(output, filepath.Base(path)) {
			return path
		}
	}
	if last := aofPart("i"); exists(last) {
		return last
	}
	return append(globAOFDir("*.manifest"), dumpFile)[0]
}

// damagedBytes returns the number of bytes from the first damaged byte to the end, according to the AOF checker. It returns total
// if the damage is not in the last part, and 0 if the checker finds none.
func (v *Volume) damagedBytes(last string, total int64) (bytes int64) {
	output, _ := exec.Command(v.checker("aof"), aofEntryFile()).CombinedOutput()
	for _, line := range analysed.FindAllString(string(output), -1) {
		values := map[string]string{"filename": filepath.Base(last)}
		for _, word := range strings.Fields(strings.ReplaceAll(line, ",", " ")) {
			if name, value, is := strings.Cut(word, "="); is {
				values[name] = value
			}
		}
		if diff, _ := strconv.ParseInt(values["diff"], 10, 64); diff > 0 {
			bytes = total
			if values["filename"] == filepath.Base(last) {
				bytes = diff
			}
		}
	}
	return bytes
}

func (v *Volume) checker(kind string) string {
	return strings.TrimSuffix(v.cluster.Server, "-server") + "-check-" + kind
}

// bytesFromCommand returns the number of bytes from the first command with this name to the end of the file. Redis rejects an
// unknown command, but the checker accepts it. The log alters non-printable bytes, so they match any others.
func bytesFromCommand(name, path string) int64 {
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	length := size(path)
	content, err := syscall.Mmap(int(file.Fd()), 0, int(length), syscall.PROT_READ, syscall.MAP_PRIVATE)
	if err != nil {
		return 0
	}
	defer syscall.Munmap(content)
	pattern := nonPrintable.ReplaceAllLiteralString(regexp.QuoteMeta(name), nonPrintable.String())
	command := regexp.MustCompile(`\*\d+\r\n\$\d+\r\n` + pattern + `\r\n`)
	found := command.FindIndex(content)
	if found == nil {
		return 0
	}
	return length - int64(found[0])
}

// clearDamage lets Redis try to load the data again.
func (v *Volume) clearDamage() {
	v.damage = nil
	os.Remove(liveDir + "damaged")
}

// databasesChanged returns whether Redis exited because the data need more databases, and that setting has changed since.
func (v *Volume) databasesChanged() bool {
	if v.damage == nil {
		return false
	}
	had := tooFewDatabases.FindStringSubmatch(v.damage.reason)
	return had != nil && confValue("databases") != had[1]
}

// repair truncates the unreadable end of the append-only file if the operator has confirmed its size, and keeps a copy of it.
func (v *Volume) repair() error {
	confirmed, err := os.ReadFile(liveDir + "may-repair")
	if err != nil {
		return nil
	}
	os.Remove(liveDir + "may-repair")
	bytes, _ := strconv.ParseInt(strings.TrimSpace(string(confirmed)), 10, 64)
	if v.damage == nil || bytes != v.damage.bytes || bytes == v.damage.total {
		return nil
	}
	folder, err := newAsideDir(damaged)
	if err != nil {
		return err
	}
	last := aofPart("i")
	before := size(last)
	kept := filepath.Join(folder, filepath.Base(last)+".end")
	if err := copyFrom(last, before-bytes, kept); err != nil {
		return err
	}
	if err := os.Truncate(last, before-bytes); err != nil {
		return err
	}
	logf(startTopic, "%s had %d bytes and has %d; the %d bytes cut off are in %s",
		filepath.Base(last), before, before-bytes, bytes, folder)
	v.clearDamage()
	return nil
}

func copyFrom(path string, offset int64, target string) error {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer source.Close()
	if _, err := source.Seek(offset, 0); err != nil {
		return err
	}
	kept, err := os.OpenFile(target, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer kept.Close()
	if _, err := io.Copy(kept, source); err != nil {
		return err
	}
	return kept.Close()
}
