package rdb

import (
	"bytes"
	"regexp"
	"strings"
)

var (
	logPrefix = regexp.MustCompile(`^\d+:(\w (\d+ \w+ \d+ )?[\d:.]+ [-.*#]|signal-handler \(\d+\)) `)
	// Matches the log line for a failed replicated command. The arguments are user data, so they are not captured.
	failedCommand = regexp.MustCompile(`sending an error to its \w+: '-?(.*?)(?:, with args beginning .*)?' after processing the command '(.*?)'`)
	// Matches the words with which Redis and Valkey introduce a client's data, and the rest of the message.
	quotedData = regexp.MustCompile(`(?i)(\b(?:key|key named?|group|backlog is|initial bytes|we received|args beginning with)):? ['"].*` +
		`|(query buffer(?: during protocol error)?|empty key): .*|(duplicated consumer group name) .*`)
	reportStart = regexp.MustCompile(`^=== \w+ BUG REPORT START`)
	// A forked child can be killed during its report.
	reportEnd  = regexp.MustCompile(`=== \w+ BUG REPORT END|terminated by signal`)
	crashCause = regexp.MustCompile(`^(Guru Meditation: |==> \S+:\d+ '|\w+ \S+ crashed by signal|Accessing address|Killed by PID)`)
	stackFrame = regexp.MustCompile(`^(#\d+ .* at \S+:\d+|[^'"]*\) ?\[0x[0-9a-f]+\])$`)
)

// IsLogMessage reports whether a line begins with the server's PID and timestamp.
func IsLogMessage(line string) bool { return logPrefix.MatchString(line) }

// LogText returns a line of the server's log without the PID, the timestamp and clients' data.
func LogText(line string) string { return redact(logPrefix.ReplaceAllString(line, "")) }

// FailedCommand extracts the command name and error from a log line about a failed replicated command. It returns "" for other
// lines.
func FailedCommand(line string) string {
	found := failedCommand.FindStringSubmatch(line)
	if found == nil {
		return ""
	}
	return strings.TrimPrefix(found[2]+": "+redact(found[1]), "<unknown>: ")
}

// redact cuts a message where it begins to quote a client's data.
func redact(message string) string {
	const tail = "' after processing the command '"
	end := strings.LastIndex(message, tail)
	if end < 0 {
		end = len(message)
	}
	return quotedData.ReplaceAllString(message[:end], "$1$2$3 (redacted)") + message[end:]
}

// maxLineBytes exceeds the longest message. A line of a crash report can be as long as a value.
const maxLineBytes = 4 << 10

// LogFilter removes clients' data from the output of a server.
//
// Redis dumps data in lines without a PID and timestamp, in crash reports, and at the end of a few messages. So of a crash report
// only the cause and the stack trace pass, and otherwise only messages. Before the first message no data is loaded, and everything
// passes, such as an error in the configuration.
type LogFilter struct {
	HasScripts bool // the server is a Sentinel, whose scripts write lines of their own
	// The last line that has passed, as LogText returns it. After a crash, that is its cause.
	LastMessage string

	line        []byte // the start of an unfinished line
	hasMessages bool
	isInReport  bool
}

// Pass takes the next piece of output, and returns the complete lines that may be logged.
func (f *LogFilter) Pass(output []byte) string {
	var passed strings.Builder
	for piece := range bytes.Lines(output) {
		piece, isComplete := bytes.CutSuffix(piece, []byte("\n"))
		f.line = append(f.line, piece[:min(len(piece), maxLineBytes-len(f.line))]...)
		if isComplete {
			if line := string(f.line); f.admits(line) {
				passed.WriteString(redact(line) + "\n")
			}
			f.line = f.line[:0]
		}
	}
	return passed.String()
}

func (f *LogFilter) admits(line string) bool {
	isMessage, text := IsLogMessage(line), LogText(line)
	f.hasMessages = f.hasMessages || isMessage
	switch {
	case reportStart.MatchString(line):
		f.isInReport = true
		return true
	case f.isInReport && reportEnd.MatchString(line):
		f.isInReport = false
		return isMessage || strings.HasPrefix(line, "=== ")
	case f.isInReport && !(isMessage && crashCause.MatchString(text)):
		return stackFrame.MatchString(line)
	case !isMessage && f.hasMessages && !f.HasScripts:
		return false
	}
	if strings.TrimSpace(text) != "" {
		f.LastMessage = text
	}
	return true
}
