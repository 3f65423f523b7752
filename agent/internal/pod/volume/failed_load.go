package volume

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

var (
	loadBegins = regexp.MustCompile(`^(Reading RDB (base file|preamble)|Loading RDB produced by)`)
	fileLoaded = regexp.MustCompile(`^DB loaded from (?:base|incr) file (\S+):`)
	loadEnds   = regexp.MustCompile(`^(DB loaded from (disk|append only file)|Ready to accept connections)`)
	// These errors end a load, and say nothing about the content of a file.
	otherCause = regexp.MustCompile(`^(The RDB file contains AUX module data|Fatal error: can't open the append log file)`)
)

// Load follows the first load of a Redis process through its log, which must include notices.
type Load struct {
	hasBegun, hasEnded bool
	loadedFiles        []string
}

// ReadLog takes a message without its PID and timestamp.
func (l *Load) ReadLog(message string) {
	if l.hasEnded {
		return
	}
	if found := fileLoaded.FindStringSubmatch(message); found != nil {
		l.loadedFiles = append(l.loadedFiles, found[1])
	}
	l.hasBegun = l.hasBegun || len(l.loadedFiles) > 0 || loadBegins.MatchString(message)
	l.hasEnded = loadEnds.MatchString(message) || otherCause.MatchString(message)
}

// IsUnfinished reports whether Redis has begun to read the data, and has not come to the end.
func (l *Load) IsUnfinished() bool { return l.hasBegun && !l.hasEnded }

// currentFile returns the file that Redis was reading, of those of the AOF in their order. Redis does not log an empty one.
func (l *Load) currentFile(parts []string) string {
	for _, path := range parts {
		if files.Size(path) > 0 && !slices.Contains(l.loadedFiles, filepath.Base(path)) {
			return path
		}
	}
	return ""
}

// RecordFailedLoad reports to the charm that the file at which an unfinished load has stopped is damaged.
func (v *Volume) RecordFailedLoad(load Load, reason string) {
	path := load.currentFile(slices.Concat([]string{aofPart(basePart)}, aofParts(incrementalPart)))
	if path == "" {
		path = rejectedFile("")
	}
	var bytes int64
	if path == aofPart(incrementalPart) && path != legacyAOF {
		// Damage that crashes Redis may crash redis-check-aof too, so the agent parses the file itself.
		bytes = bytesAfterCommands(path)
	}
	modules, err := config.RedisModules()
	errlog.Warn(err, "guarded start: the modules are not known")
	v.record(path, bytes, reason, modules)
}

// bytesAfterCommands returns the number of bytes after the last complete command or transaction of a file, or 0 if that is unknown.
func bytesAfterCommands(path string) int64 {
	file, err := os.Open(path)
	if err != nil {
		errlog.Warn(err, "guarded start: the damage cannot be located")
		return 0
	}
	defer files.CloseQuietly(file)
	size := files.Size(path)
	end, _ := endOfCommands(file, size)
	return size - end
}
