package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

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
	output, _ := exec.Command(v.cluster.Server, "--version").Output()
	if found := version.FindSubmatch(output); found != nil {
		return string(found[1]) + " " + string(found[2])
	}
	return ""
}

// detectForeign notes whose data are on the volume, if this server does not read them: Redis would end over them
// whenever it is started.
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

// canRead returns whether this server loads data of a format, by what its checker says of a file with nothing in
// it. That of Valkey checks more than its server loads, and says so.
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
	if dump[len(dump)-10] >= firstValkeyFormat {
		format = fmt.Sprintf("VALKEY%03d", dump[len(dump)-10])
	}
	return v.canRead(format), Origin{format, theirs}
}

// The first format of Valkey alone.
const firstValkeyFormat = 80
