package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// Origin identifies RDB data: the format, such as REDIS0012, and the server that wrote it.
type Origin struct{ Format, Server string }

// String names an origin in a message. Not every file says which server wrote it.
func (o Origin) String() string {
	if o.Server == "" {
		return "format " + o.Format
	}
	return o.Server + ", " + o.Format
}

var (
	header  = regexp.MustCompile(`^((?:REDIS|VALKEY)\d+)(?:\W+(\w+)-ver\W+([\w.]+))?`)
	version = regexp.MustCompile(`^(\w+) .*?v=(\S+)`)
	// Some causes begin with a place in the source of Redis.
	checkerError = regexp.MustCompile(`--- RDB ERROR DETECTED ---\n\[offset (\d+)\] (?:Internal error in RDB reading .*? -> )?(.*)`)
)

// originOf parses the RDB header of a file. The result is empty if there is no header, as in a file of commands.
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

// headBytes is enough of an RDB file for originIn.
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

// ownVersion returns the server version of this image, such as "Redis 7.0.15".
func (v *Volume) ownVersion() string {
	output, _ := exec.Command(v.cluster.Server, "--version").Output()
	if found := version.FindSubmatch(output); found != nil {
		return string(found[1]) + " " + string(found[2])
	}
	return ""
}

// valkeyVersion returns the server version of this image, such as "9.1.2", or "" if the server is not Valkey.
func (v *Volume) valkeyVersion() string {
	if number, isValkey := strings.CutPrefix(v.ownVersion(), "Valkey "); isValkey {
		return number
	}
	return ""
}

// checkerCause returns why the RDB checker has failed. Its last lines are statistics; the cause follows a heading.
func checkerCause(output string, exit error) string {
	if found := checkerError.FindStringSubmatch(output); found != nil {
		return fmt.Sprintf("%s, at byte %s", strings.TrimSpace(found[2]), found[1])
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	return strings.TrimSpace(fmt.Sprintf("%s (the checker ended with %v)", lines[len(lines)-1], exit))
}

// detectForeign records the origin of the data on the volume if this server cannot read them. Redis would exit at every start.
func (v *Volume) detectForeign() {
	path := dumpFile
	if aofEntryFile() != "" {
		path = aofPart("b")
	}
	v.foreign = originOf(path)
	if v.foreign.Server == v.ownVersion() || v.foreign.Format == "" || v.canRead(v.foreign.Format) {
		v.foreign = Origin{}
	}
}

// canRead returns whether this server can load a format, by running its checker on an empty file of that format. Valkey's checker
// accepts more formats than its server, and prints a hint in that case.
func (v *Volume) canRead(format string) bool {
	checker, err := exec.LookPath(v.checker("rdb"))
	if err != nil {
		return true
	}
	probe := liveDir + "probe"
	if os.WriteFile(probe, []byte(format+"\xff\x00\x00\x00\x00\x00\x00\x00\x00"), 0o600) != nil {
		return true
	}
	output, err := exec.Command(checker, probe).CombinedOutput()
	return err == nil && !strings.Contains(string(output), "rdb-version-check relaxed")
}

// canFollow returns whether this server can read the RDB format of a primary, and the origin of that format. If it cannot, Redis
// would retry forever, make the primary fork each time, and lose the data in its own memory.
func (v *Volume) canFollow(host string) (bool, Origin) {
	info := v.cluster.redis(host).info("server")
	theirs := "Redis " + info["redis_version"]
	if info["valkey_version"] != "" {
		theirs = "Valkey " + info["valkey_version"]
	}
	// A primary that does not reply is no reason to delay the start.
	if info == nil || theirs == v.ownVersion() {
		return true, Origin{}
	}
	// Even an empty FUNCTION DUMP ends with the RDB version in two bytes and a checksum in eight.
	dump := v.cluster.redis(host).text("FUNCTION DUMP")
	if len(dump) < 10 {
		return true, Origin{}
	}
	format := fmt.Sprintf("REDIS%04d", dump[len(dump)-10])
	if dump[len(dump)-10] >= firstValkeyFormat {
		format = fmt.Sprintf("VALKEY%03d", dump[len(dump)-10])
	}
	return v.canRead(format), Origin{format, theirs}
}

// RDB versions from this number on exist only in Valkey.
const firstValkeyFormat = 80
