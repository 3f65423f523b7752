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
	// Some causes begin with a place in the source of Redis.
	checkerError = regexp.MustCompile(`--- RDB ERROR DETECTED ---\n\[offset (\d+)\] (?:Internal error in RDB reading .*? -> )?(.*)`)
	// The arguments of a command are data of users, and are left out.
	failedCommand = regexp.MustCompile(`sending an error to its \w+: '-?(.*?)(?:, with args beginning .*)?' after processing the command '(.*?)'`)
	logPrefix     = regexp.MustCompile(`^\d+:\w (\d+ \w+ \d+ )?[\d:.]+ [-.*#] `)
)

// Version returns a text such as "Redis 7.0.15".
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

// Is returns whether this server is known to have a version, as Version returns it.
func (s Server) Is(version string) bool {
	own, err := s.Version()
	return err == nil && own == version
}

// ValkeyVersion returns a version such as "9.1.2"; it is empty unless the server says that it is Valkey.
func (s Server) ValkeyVersion() string {
	version, err := s.Version()
	if number, isValkey := strings.CutPrefix(version, "Valkey "); err == nil && isValkey {
		return number
	}
	return ""
}

// RDBChecker returns the executable that checks RDB files.
func (s Server) RDBChecker() string { return strings.TrimSuffix(string(s), "-server") + "-check-rdb" }

// AOFChecker returns the executable that checks append-only files.
func (s Server) AOFChecker() string { return strings.TrimSuffix(string(s), "-server") + "-check-aof" }

// CanRead returns whether this server can load a format, by running its checker on an empty file of that format. Valkey's checker
// accepts more formats than its server, and prints a hint in that case. If the check is not possible, the server gets to try.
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

// CheckReads is CanRead with an error that names both servers.
func (s Server) CheckReads(origin Origin) error {
	if s.CanRead(origin.Format) {
		return nil
	}
	version, _ := s.Version() // The name of the executable stands in.
	return fmt.Errorf("%s cannot read the data of %s", cmp.Or(version, string(s)), origin)
}

// CheckerCause returns why the RDB checker has failed. Its last lines are statistics; the cause follows a heading.
func CheckerCause(output string, exit error) string {
	if found := checkerError.FindStringSubmatch(output); found != nil {
		return fmt.Sprintf("%s, at byte %s", strings.TrimSpace(found[2]), found[1])
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	return strings.TrimSpace(fmt.Sprintf("%s (the checker exited with %v)", lines[len(lines)-1], exit))
}

// LogText returns a line of the server's log without the PID and timestamp.
func LogText(line string) string { return logPrefix.ReplaceAllString(line, "") }

// FailedCommand returns the replicated command and its error that a line of the server's log reports; empty for any other line.
func FailedCommand(line string) string {
	found := failedCommand.FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	return strings.TrimPrefix(found[2]+": "+found[1], "<unknown>: ")
}
