package memory

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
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

// pauseWrites pauses the primary's writes for a moment, and returns shortly before that pause ends. Repeated calls give each
// writer one turn for each pause.
//
// PFCOUNT counts as a write but changes nothing. It waits behind the clients that the previous pause has blocked, so a pause is
// never extended, and the PING of a Sentinel is answered in time. Redis keeps the later end of two pauses, and nothing here
// unpauses, so a handover's pause is safe.
func pauseWrites(ctx context.Context, c *config.Cluster, local *topology.Info) error {
	primary := node.LocalRedis(c)
	if !local.IsMaster() {
		if !c.IsUnit(local.PrimaryHost) {
			return fmt.Errorf("they come from %s, which is not a unit", local.PrimaryHost)
		}
		primary = node.RedisAt(c, local.PrimaryHost)
	}
	length := min(c.Pause()/4, 250*time.Millisecond)
	err := primary.Do(ctx, node.Command{"PFCOUNT", config.ProbeKey}, node.Command{"CLIENT", "PAUSE", length.Milliseconds(), "WRITE"})
	time.Sleep(length * 3 / 4)
	return err
}
