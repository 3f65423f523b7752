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

// A command that never ends does not reach SLOWLOG, and a stalled Redis answers nobody. But its crash report names the client.

// The kill waits for this long at most, since a Redis that continues acknowledges writes.
const slowlogLimit = 100 * time.Millisecond

// killStalled kills a stalled Redis within a limit, and returns for slog what had stalled it at the time askedAt.
func (p *process) killStalled(ctx context.Context, redis node.Redis, askedAt time.Time, limit time.Duration) []any {
	defer p.kill()
	pid := p.command.Process.Pid
	switch stateOf(pid) {
	case "D":
		return []any{"cause", "it is waiting for disk I/O"}
	case "T", "t":
		return []any{"cause", "its process is stopped"}
	}
	// The command may just have ended, and is then only in SLOWLOG, which the kill erases.
	ctx, cancel := context.WithTimeout(ctx, slowlogLimit)
	defer cancel()
	if command, exists := clientlog.StallSince(ctx, redis.Server, askedAt); exists {
		return append([]any{"cause", "a command"}, command...)
	}
	// A core dump would leave the data and the passwords on the volume.
	if err := unix.Prlimit(pid, unix.RLIMIT_CORE, &unix.Rlimit{}, nil); err != nil {
		return []any{"cause", "unknown", "error", err}
	}
	// The report has the arguments of the command, so it stays out of the log.
	report := &crashReport{client: make(chan topology.Client, 1)}
	p.last.divert(report)
	// Sent to the main thread, which then acknowledges no more writes.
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

// stateOf returns the state of a process as ps shows it; empty: it has exited.
func stateOf(pid int) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // It fails only once the process has exited.
	_, rest, _ := strings.Cut(string(text), ") ")
	state, _, _ := strings.Cut(rest, " ")
	return state
}

var currentClient = regexp.MustCompile(`-- CURRENT CLIENT INFO -+\n(id=.*)\n`)

// crashReport looks for the client whose command is running, in the output of Redis.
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
	// The report lists all clients first.
	r.tail = bytes.Clone(r.tail[max(0, len(r.tail)-keptBytes):])
	return len(text), nil
}
