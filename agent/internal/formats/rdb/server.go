package rdb

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"pod-agent/internal/config"
)

// Server is the executable of Redis or Valkey in this image.
type Server string

var (
	version = regexp.MustCompile(`^(\w+) .*?v=(\S+)`)
	// Captures the offset and message of a redis-check-rdb error, without the source code location that precedes some messages.
	checkerError = regexp.MustCompile(`--- RDB ERROR DETECTED ---\n\[offset (\d+)\] (?:Internal error in RDB reading .*? -> )?(.*)`)
)

// Version returns the server's name and version, such as "Redis 7.0.15".
func (s Server) Version() (string, error) {
	output, err := exec.Command(string(s), "--version").Output()
	if err != nil {
		return "", fmt.Errorf("run %s --version: %w", s, err)
	}
	found := version.FindSubmatch(output)
	if found == nil {
		return "", fmt.Errorf("%s --version prints no version", s)
	}
	return string(found[1]) + " " + string(found[2]), nil
}

// HasVersion reports whether Version succeeds and returns the given version.
func (s Server) HasVersion(version string) bool {
	own, err := s.Version()
	return err == nil && own == version
}

// ValkeyVersion returns a version such as "9.1.2", or "" if the server is not Valkey.
func (s Server) ValkeyVersion() string {
	version, err := s.Version()
	if number, isValkey := strings.CutPrefix(version, "Valkey "); err == nil && isValkey {
		return number
	}
	return ""
}

// RDBChecker returns the executable that checks RDB files.
func (s Server) RDBChecker() string { return strings.TrimSuffix(string(s), "-server") + "-check-rdb" }

// AOFChecker returns the executable that checks AOFs.
func (s Server) AOFChecker() string { return strings.TrimSuffix(string(s), "-server") + "-check-aof" }

// CanRead reports whether this server can load an RDB format. It runs redis-check-rdb or valkey-check-rdb on an RDB file of that
// format with no keys. If the tool is missing or the file cannot be written, CanRead returns true.
//
// valkey-check-rdb also accepts formats that the Valkey server rejects. It then prints "rdb-version-check relaxed", so that
// output counts as a failure.
func (s Server) CanRead(format string) bool {
	checker, err := exec.LookPath(s.RDBChecker())
	if err != nil {
		return true
	}
	probe := config.LiveDir + "probe"
	if os.WriteFile(probe, []byte(format+"\xff\x00\x00\x00\x00\x00\x00\x00\x00"), 0o600) != nil {
		return true
	}
	output, err := exec.Command(checker, probe).CombinedOutput()
	return err == nil && !strings.Contains(string(output), "rdb-version-check relaxed")
}

// CheckReadable returns an error if this server cannot load data of the given origin. The error names this server and the server
// that wrote the data.
func (s Server) CheckReadable(origin Origin) error {
	if s.CanRead(origin.Format) {
		return nil
	}
	version, _ := s.Version() // On error, the message uses the executable's name instead.
	return fmt.Errorf("%s cannot read the data of %s", cmp.Or(version, string(s)), origin)
}

// CheckerCause extracts the error message from the output of redis-check-rdb. It falls back to the last line and the exit status.
func CheckerCause(output string, exit error) string {
	if found := checkerError.FindStringSubmatch(output); found != nil {
		return fmt.Sprintf("%s, at byte %s", strings.TrimSpace(redact(found[2])), found[1])
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	return strings.TrimSpace(fmt.Sprintf("%s (the checker exited with %v)", redact(lines[len(lines)-1]), exit))
}
