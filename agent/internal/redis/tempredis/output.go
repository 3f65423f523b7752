package tempredis

import (
	"bufio"
	"cmp"
	"io"
	"regexp"
	"strings"

	"pod-agent/internal/formats/rdb"
)

var (
	// Matches harmless warnings, which Redis logs even when it starts successfully.
	routine = regexp.MustCompile(`(?i)warning|oO0Oo|version=|configuration loaded|server initialized|maximum number of open files`)
	// Matches log lines that report a successful startup step. A warning logged before such a line was not fatal.
	progress      = regexp.MustCompile(`Server initialized|' loaded from|Ready to accept`)
	moduleFailure = regexp.MustCompile(` # .*(?:[Mm]odule .* failed|module data)`)
	// A rejected configuration line. The next line gives the reason.
	refusedSetting = regexp.MustCompile(`^>>> '([^\s']+)`)
)

// findCause reads the server's output until EOF and returns the most specific error, without any user data.
func findCause(output io.Reader) string {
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
		} else if !rdb.IsLogMessage(line) {
			unformatted = cmp.Or(strings.TrimSpace(rdb.LogText(line)), unformatted)
		}
	}
	_, _ = io.Copy(io.Discard, output) // Drain the pipe after an overlong line, or the server would block.
	return cmp.Or(setting, command, module, warning, unformatted)
}
