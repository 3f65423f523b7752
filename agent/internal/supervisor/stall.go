package supervisor

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// This file finds out which command has stalled Redis. A stalled Redis cannot be queried, and SLOWLOG lists only finished
// commands. So the agent aborts Redis and reads the current client and its command from the crash report.

// slowlogLimit is the timeout for reading SLOWLOG from a stalled former primary before killing it. The timeout is short because
// the former primary could resume during the wait and acknowledge writes that are then lost.
const slowlogLimit = 100 * time.Millisecond

// killStalled kills a stalled Redis and returns log fields that describe the cause of the stall. askedAt is when the unanswered
// request was sent, and limit is how long to wait for Redis's crash report.
func (p *process) killStalled(ctx context.Context, redis node.Redis, askedAt time.Time, limit time.Duration) []any {
	defer p.kill()
	pid := p.command.Process.Pid
	switch stateOf(pid) {
	case "D":
		return []any{"cause", "it is waiting for disk I/O"}
	case "T", "t":
		return []any{"cause", "its process is stopped"}
	}
	// The slow command may have just finished. It then appears only in SLOWLOG, so read SLOWLOG before killing Redis.
	ctx, cancel := context.WithTimeout(ctx, slowlogLimit)
	defer cancel()
	if command, exists := clientlog.StallSince(ctx, redis.Server, askedAt); exists {
		return append([]any{"cause", "a command"}, command...)
	}
	// Disable core dumps, which would leave the data and the passwords on the volume.
	if err := unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil); err != nil {
		return []any{"cause", "unknown", "error", err}
	}
	// Keep the crash report out of the log, because it contains command arguments.
	report := &crashReport{client: make(chan topology.Client, 1)}
	p.last.divert(report)
	// SIGABRT makes Redis print a crash report. Send it to the main thread, so that Redis also stops serving writes at once.
	if err := syscall.Tgkill(pid, pid, syscall.SIGABRT); err != nil {
		return []any{"cause", "unknown", "error", err}
	}
	select {
	case client := <-report.client:
		return append([]any{"cause", "a command", "command", client.LastCommand}, clientlog.Fields(client)...)
	case <-p.exited:
	case <-time.After(limit):
	}
	return []any{"cause", "unknown"}
}

// stateOf returns the process state as shown by ps, or "" if the process has exited.
func stateOf(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // Fails only once the process has exited.
	_, rest, _ := strings.Cut(string(text), ") ")
	state, _, _ := strings.Cut(rest, " ")
	return state
}

var currentClient = regexp.MustCompile(`-- CURRENT CLIENT INFO -+\n(id=.*)\n`)

// crashReport scans a Redis crash report for the client whose command was running.
type crashReport struct {
	tail   []byte
	client chan topology.Client
}

func (r *crashReport) Write(text []byte) (int, error) {
	r.tail = append(r.tail, text...)
	if found := currentClient.FindSubmatch(r.tail); found != nil && len(r.client) == 0 {
		for _, client := range topology.ParseClients(string(found[1])) {
			r.client <- client
		}
	}
	// Keep only the last bytes, to limit memory use. The crash report can be large, because it lists every client.
	r.tail = bytes.Clone(r.tail[max(0, len(r.tail)-keptBytes):])
	return len(text), nil
}
