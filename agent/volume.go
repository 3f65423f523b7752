package main

import (
	"cmp"
	"fmt"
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

// Data is what Redis would load from the volume.
type Data string

const (
	noData   Data = "none"
	snapshot Data = "snapshot" // alone, as somebody put it there to restore it
	log      Data = "log"      // an append-only file
	damaged  Data = "damaged"  // an append-only file that Redis cannot load
	foreign  Data = "foreign"  // data of another version, which Redis would not read
)

const (
	logDir   = dataDir + "appendonlydir"
	oldLog   = dataDir + "appendonly.aof" // of Redis before 7
	dumpFile = dataDir + "dump.rdb"
	// While it exists, the files on the volume are older than what Redis has copied.
	outdated = dataDir + "outdated"
)

// Volume is what the agent knows of the data of this pod.
type Volume struct {
	cluster *Cluster
	foreign Origin  // of the data, if this server does not read them
	damage  *Damage // nil: none is known
}

// Damage is what Redis has ended over, in bytes.
type Damage struct {
	bytes, total int64 // from the first that cannot be read; all, where nothing can be kept by cutting off the end
	why          string
}

func (v *Volume) data() Data {
	switch {
	case v.damage != nil:
		return damaged
	case v.foreign.Format != "":
		return foreign
	case logBegin() != "":
		return log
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

func matching(pattern string) []string {
	found, _ := filepath.Glob(logDir + "/" + pattern)
	return found
}

// logBegin returns the file by which Redis begins to read its append-only file; empty: there is none.
func logBegin() string {
	for _, path := range append(matching("*.manifest"), oldLog) {
		if size(path) > 0 {
			return path
		}
	}
	return ""
}

func logSize() int64 {
	return size(append(append(matching("*.aof"), matching("*.rdb")...), oldLog)...)
}

// logPart returns a file of the append-only file: "b", its base, or the last of "i", to which Redis appends.
func logPart(kind string) string {
	begin := logBegin()
	if !strings.HasSuffix(begin, ".manifest") {
		return begin
	}
	text, _ := os.ReadFile(begin)
	part := ""
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) >= 6 && words[0] == "file" && words[5] == kind {
			part = filepath.Join(logDir, words[1])
		}
	}
	return part
}

// clean removes what must not come back: files from before Redis went on without them, and what a Redis
// that was killed was about to write, up to all the data each time.
func clean() {
	if exists(outdated) {
		removeAll(logDir, oldLog, dumpFile, outdated)
	}
	removeAll(matching("temp-*")...)
	left, _ := filepath.Glob(dataDir + "temp-*")
	removeAll(left...)
}

func removeAll(paths ...string) {
	for _, path := range paths {
		os.RemoveAll(path)
	}
}

var (
	refusal = regexp.MustCompile(`(?i)bad file format|unexpected (end of file|eof)|short read|error in rdb reading` +
		`|reading the append only file|fatal aof manifest|unable to obtain the aof|append log file .* exist` +
		`|unknown aof file type|wrong (rdb|signature)|rdb file reading failure|more than \d+ databases`)
	unknownCommand = regexp.MustCompile(`^Unknown command .(.*). reading the append only file`)
	analysed       = regexp.MustCompile(`(?m)^AOF analyzed: .*`)
	tooFew         = regexp.MustCompile(`(?i)more than (\d+) databases`)
	notPlain       = regexp.MustCompile(`[^ -~]+`)
)

// assess notes which file a Redis has ended over, and how much of it is damaged. What Redis refuses is damaged, whatever
// its checker says. The charm reads the same: "BYTES TOTAL FILE WHY".
func (v *Volume) assess(lines []string) {
	first := slices.IndexFunc(lines, refusal.MatchString)
	if first < 0 {
		return
	}
	why, path := stamp.ReplaceAllString(lines[first], ""), refusedFile(strings.Join(lines[first:], "\n"))
	total, bytes := cmp.Or(logSize(), size(path)), int64(0)
	// Only the end of the last part can be cut off.
	if path == logPart("i") {
		bytes = v.checked(path, total)
		if found := unknownCommand.FindStringSubmatch(why); found != nil {
			bytes = max(bytes, fromCommand(found[1], path))
		}
	}
	file, bytes := filepath.Base(path), cmp.Or(bytes, total)
	v.damage = &Damage{bytes, total, why}
	write(liveDir+"damaged", fmt.Sprintf("%d %d %s %s\n", bytes, total, file, why))
	say(startTopic, "%s is damaged: %d of %d bytes", file, bytes, total)
	tell("now")
}

// refusedFile returns the part of the append-only file that the output of Redis names, else the file that it reads last.
func refusedFile(output string) string {
	for _, path := range append(matching("*.rdb"), matching("*.aof")...) {
		if strings.Contains(output, filepath.Base(path)) {
			return path
		}
	}
	if last := logPart("i"); exists(last) {
		return last
	}
	return append(matching("*.manifest"), dumpFile)[0]
}

// checked returns how many bytes there are from the first that is damaged to the end, as the checker of Redis
// finds; all where it is in no last part; 0 where it finds nothing.
func (v *Volume) checked(last string, total int64) (bytes int64) {
	said, _ := exec.Command(v.checker("aof"), logBegin()).CombinedOutput()
	for _, line := range analysed.FindAllString(string(said), -1) {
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

// fromCommand returns how many bytes there are from the first command of that name to the end: Redis does not
// know it, and its checker does not mind. What is not plain text has changed on its way through the log.
func fromCommand(name, path string) int64 {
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
	var pattern strings.Builder
	for _, part := range notPlain.Split(name, -1) {
		if pattern.Len() > 0 {
			pattern.WriteString(`[^ -~]+`)
		}
		pattern.WriteString(regexp.QuoteMeta(part))
	}
	command := regexp.MustCompile(`\*\d+\r\n\$\d+\r\n` + pattern.String() + `\r\n`)
	found := command.FindIndex(content)
	if found == nil {
		return 0
	}
	return length - int64(found[0])
}

// isWhole notes that Redis may load the data again.
func (v *Volume) isWhole() {
	v.damage = nil
	os.Remove(liveDir + "damaged")
}

// getsDatabases returns whether Redis has ended since the data are in more databases than it had, and is to
// have another number now.
func (v *Volume) getsDatabases() bool {
	if v.damage == nil {
		return false
	}
	had := tooFew.FindStringSubmatch(v.damage.why)
	return had != nil && confValue("databases") != had[1]
}

// confValue returns a setting as the charm has written it.
func confValue(name string) string {
	text, _ := os.ReadFile(configDir + "redis.conf")
	for line := range strings.Lines(string(text)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == name {
			return words[1]
		}
	}
	return ""
}

// newFolder makes room for what is set aside. Only the newest is kept, lest it fills the volume.
func newFolder(kind Data) (string, error) {
	folders := map[Data]string{damaged: dataDir + "damaged-log", foreign: dataDir + "other-version"}
	removeAll(folders[damaged], folders[foreign])
	return folders[kind], os.Mkdir(folders[kind], 0o700)
}

// repair cuts off the end of the append-only file as far as it cannot be read, if the operator has confirmed
// how much that is. What is cut off is kept.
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
	folder, err := newFolder(damaged)
	if err != nil {
		return err
	}
	last := logPart("i")
	before := size(last)
	kept := filepath.Join(folder, filepath.Base(last)+".end")
	if err := copyFrom(last, before-bytes, kept); err != nil {
		return err
	}
	if err := os.Truncate(last, before-bytes); err != nil {
		return err
	}
	say(startTopic, "%s had %d bytes and has %d; the %d bytes cut off are in %s",
		filepath.Base(last), before, before-bytes, bytes, folder)
	v.isWhole()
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

// setAside keeps data that Redis cannot load where it does not look for them.
func (v *Volume) setAside(primary string) error {
	folder, err := newFolder(v.data())
	if err != nil {
		return err
	}
	for _, path := range []string{logDir, oldLog, dumpFile} {
		if exists(path) {
			if err := os.Rename(path, filepath.Join(folder, filepath.Base(path))); err != nil {
				return err
			}
		}
	}
	say(startTopic, "what Redis cannot load is kept in %s; all data are copied from %s", folder, primary)
	v.isWhole()
	v.foreign = Origin{}
	return nil
}

// Origin says whose data something is: their format, such as REDIS0012, and the server that wrote them.
type Origin struct{ Format, Server string }

var (
	header  = regexp.MustCompile(`^((?:REDIS|VALKEY)\d+)(?:\W+(\w+)-ver\W+([\w.]+))?`)
	version = regexp.MustCompile(`^(\w+) .*?v=(\S+)`)
)

// originOf returns what a file begins with; nothing of one that begins otherwise, as with commands.
func originOf(path string) Origin {
	file, err := os.Open(path)
	if err != nil {
		return Origin{}
	}
	defer file.Close()
	begin := make([]byte, headBytes)
	read, _ := file.Read(begin)
	return originIn(begin[:read])
}

// headBytes are enough to see whose data a file has.
const headBytes = 40

func originIn(begin []byte) Origin {
	found := header.FindSubmatch(begin)
	if found == nil {
		return Origin{}
	}
	name := string(found[2])
	if name == "" {
		return Origin{Format: string(found[1])}
	}
	return Origin{string(found[1]), strings.ToUpper(name[:1]) + name[1:] + " " + string(found[3])}
}

// ownVersion returns the server of this image, such as "Redis 7.0.15".
func (v *Volume) ownVersion() string {
	said, _ := exec.Command(v.cluster.Server, "--version").Output()
	if found := version.FindSubmatch(said); found != nil {
		return string(found[1]) + " " + string(found[2])
	}
	return ""
}

// findForeign notes whose data are on the volume, if this server does not read them: Redis would end over them
// whenever it is started.
func (v *Volume) findForeign() {
	path := dumpFile
	if logBegin() != "" {
		path = logPart("b")
	}
	v.foreign = originOf(path)
	if v.foreign.Server == v.ownVersion() || v.foreign.Format == "" || v.reads(v.foreign.Format) {
		v.foreign = Origin{}
	}
}

// reads returns whether this server loads data of a format, by what its checker says of a file with nothing in
// it. That of Valkey checks more than its server loads, and says so.
func (v *Volume) reads(format string) bool {
	checker, err := exec.LookPath(v.checker("rdb"))
	if err != nil {
		return true
	}
	probe := liveDir + "probe"
	if os.WriteFile(probe, []byte(format+"\xff\x00\x00\x00\x00\x00\x00\x00\x00"), 0o600) != nil {
		return true
	}
	said, err := exec.Command(checker, probe).CombinedOutput()
	return err == nil && !strings.Contains(string(said), "rdb-version-check relaxed")
}

// canFollow returns whether this server reads what a primary would send it, else whose data these are. Redis
// would try for ever, have the primary fork each time, and lose what it has in memory.
func (v *Volume) canFollow(host string) (bool, Origin) {
	info := v.cluster.redis(host).info("server")
	theirs := "Redis " + info["redis_version"]
	if info["valkey_version"] != "" {
		theirs = "Valkey " + info["valkey_version"]
	}
	// No answer is no reason to wait.
	if info == nil || theirs == v.ownVersion() {
		return true, Origin{}
	}
	// What a server dumps, be it nothing, ends with the format in two bytes and a checksum of eight.
	dump := v.cluster.redis(host).text("FUNCTION DUMP")
	if len(dump) < 10 {
		return true, Origin{}
	}
	format := fmt.Sprintf("REDIS%04d", dump[len(dump)-10])
	if dump[len(dump)-10] >= firstOfValkey {
		format = fmt.Sprintf("VALKEY%03d", dump[len(dump)-10])
	}
	return v.reads(format), Origin{format, theirs}
}

// The first format of Valkey alone.
const firstOfValkey = 80
