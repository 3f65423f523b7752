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

	"pod-agent/internal/failover/topology"
	"pod-agent/internal/monitoring/clientlog"
	"pod-agent/internal/redis/node"
)

// A command that never finishes is not in SLOWLOG, and a stalled Redis cannot be queried. Its crash report, however, identifies
// the client.

// slowlogLimit is the timeout for reading SLOWLOG before a stalled Redis is killed. It is short because that Redis has been
// replaced as primary: if it resumed meanwhile, it would acknowledge writes that are then lost.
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
	// If the slow command has just finished, only SLOWLOG shows it. Read that first, because it is lost when Redis is killed.
	ctx, cancel := context.WithTimeout(ctx, slowlogLimit)
	defer cancel()
	if command, exists := clientlog.StallSince(ctx, redis.Server, askedAt); exists {
		return append([]any{"cause", "a command"}, command...)
	}
	// A core dump would leave the data and the passwords on the volume.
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
	// Keep only the tail, because the report first lists all clients.
	r.tail = bytes.Clone(r.tail[max(0, len(r.tail)-keptBytes):])
	return len(text), nil
}
