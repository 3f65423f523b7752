package memory

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// findChild returns the ID of a running child of a process, or 0. It tries the given child first.
func findChild(parent, known int) int {
	if known != 0 && isRunningChild(known, parent) {
		return known
	}
	// Not every kernel has /proc/PID/task/PID/children, and a container has few processes.
	entries, _ := os.ReadDir("/proc") // Redis does not start without /proc.
	for _, entry := range entries {
		if pid, err := strconv.Atoi(entry.Name()); err == nil && isRunningChild(pid, parent) {
			return pid
		}
	}
	return 0
}

func isRunningChild(pid, parent int) bool {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // It is empty if the process has exited.
	// The state and the parent follow the name, which is in parentheses.
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	return len(fields) > 1 && fields[0] != "Z" && fields[1] == strconv.Itoa(parent)
}
