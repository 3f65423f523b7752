package tempredis

import (
	"bufio"
	"cmp"
	"io"
	"regexp"
	"strings"

	"pod-agent/internal/redis/rdb"
)

var (
	// A start without any fault logs these as warnings.
	routine = regexp.MustCompile(`(?i)warning|oO0Oo|version=|configuration loaded|server initialized|maximum number of open files`)
	// What was logged before these lines has not stopped the start.
	progress      = regexp.MustCompile(`Server initialized|' loaded from|Ready to accept`)
	moduleFailure = regexp.MustCompile(` # .*(?:[Mm]odule .* failed|module data)`)
	// The reason follows in the next line.
	refusedSetting = regexp.MustCompile(`^>>> '([^\s']+)`)
)

// causeIn reads the output of a helper to its end, and returns the most specific failure in it. It quotes no data of users.
func causeIn(output io.Reader) string {
	var setting, command, module, warning, unformatted string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		line := lines.Text()
		if found := refusedSetting.FindStringSubmatch(line); found != nil && lines.Scan() {
			setting = found[1] + ": " + lines.Text()
		} else if failed := rdb.FailedCommand(line); failed != "" {
			command = cmp.Or(command, failed)
		} else if moduleFailure.MatchString(line) {
			module = cmp.Or(module, rdb.LogText(line))
		} else if progress.MatchString(line) {
			warning, unformatted = "", ""
		} else if strings.Contains(line, " # ") && !routine.MatchString(line) {
			warning = cmp.Or(warning, rdb.LogText(line))
		} else if rdb.LogText(line) == line {
			unformatted = cmp.Or(strings.TrimSpace(line), unformatted)
		}
	}
	_, _ = io.Copy(io.Discard, output) // After a line that is too long. The helper would block on a full pipe.
	return cmp.Or(setting, command, module, warning, unformatted)
}
