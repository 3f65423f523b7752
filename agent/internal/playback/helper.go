package playback

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/files"
	"pod-agent/internal/rdb"
)

const socket = config.LiveDir + "playback"

// helper is a Redis without a TCP port.
type helper struct {
	client  *redis.Client
	process *os.Process
	exited  chan struct{}
	// logged is the cause of a failure according to its output. Read it after it has exited.
	logged string
	// refusal is why the agent has ended it early.
	refusal atomic.Pointer[error]
}

// Not every server knows the settings of TLS, so they are left out and not overridden.
var accessSetting = regexp.MustCompile(`(?m)^(tls-\S+|aclfile|requirepass|masteruser|masterauth) .*\n`)

// The helper waits for the agent however slow the store is, and evicts nothing: the stream has the evictions of the primary.
const ownSettings = `
port 0
unixsocket %s
unixsocketperm 700
dir %s
dbfilename %s
appendonly no
save ""
replicaof 127.0.0.1 %d
masterauth %s
repl-timeout 2000000
repl-backlog-size 16kb
timeout 0
maxmemory 0
io-threads 1
loglevel warning
crash-log-enabled no
`

// startHelper starts a replica of a local port. It has the modules and settings of this unit, since they decide what a command does.
func startHelper(server, dir string, port int, password string) (*helper, error) {
	settings, err := os.ReadFile(config.RedisBase)
	if err != nil {
		return nil, fmt.Errorf("configure a helper Redis: %w", err)
	}
	command := exec.Command(server, "-")
	command.Stdin = strings.NewReader(
		accessSetting.ReplaceAllString(string(settings), "") + fmt.Sprintf(ownSettings, socket, dir, File, port, password))
	output, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	command.Stderr = command.Stdout
	// The kernel kills the helper when the thread that started it exits.
	runtime.LockOSThread()
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start a helper Redis: %w", err)
	}
	h := &helper{process: command.Process, exited: make(chan struct{})}
	h.client = redis.NewClient(&redis.Options{
		Network: "unix", Addr: socket, Protocol: 2, DisableIdentity: true,
		MaxRetries: -1, DialerRetries: 1, ReadTimeout: -1,
		// A pool that has failed to connect as often as it has places tries only once a second.
		PoolSize: 1000,
	})
	go func() {
		h.logged = causeIn(output)
		_ = command.Wait() // Its output has the cause.
		close(h.exited)
	}()
	return h, nil
}

// info returns the fields of INFO.
func (h *helper) info(ctx context.Context) (map[string]string, error) {
	text, err := h.client.Info(ctx, "persistence", "stats", "replication").Result()
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	return fields, err
}

func (h *helper) hasExited() bool {
	select {
	case <-h.exited:
		return true
	default:
		return false
	}
}

func (h *helper) kill() {
	_ = h.process.Kill() // It fails only once the server has exited.
}

func (h *helper) stop() {
	h.kill()
	<-h.exited
	files.Release(h.client)
	files.Discard(socket)
}

// refuse ends the helper for a reason, which becomes that of the request that fails next.
func (h *helper) refuse(reason error) {
	h.refusal.Store(&reason)
	h.kill()
}

// failure stops the helper, and returns the best explanation of an error.
func (h *helper) failure(task string, err error) error {
	h.stop()
	if reason := h.refusal.Load(); reason != nil {
		return *reason
	}
	return fmt.Errorf("a helper Redis cannot %s: %s", task, cmp.Or(h.logged, err.Error()))
}

// At the level "warning" a start without any fault prints these.
var routine = regexp.MustCompile(`(?i)warning|oO0Oo|version=|configuration loaded|server initialized|maximum number of open files`)

// causeIn reads the output of a helper to its end, and returns the first command that has failed, or else the first complaint.
func causeIn(output io.Reader) string {
	var command, complaint string
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		line := lines.Text()
		if failed := rdb.FailedCommand(line); failed != "" {
			command = cmp.Or(command, failed)
		} else if strings.Contains(line, " # ") && !routine.MatchString(line) {
			complaint = cmp.Or(complaint, rdb.LogText(line))
		}
	}
	_, _ = io.Copy(io.Discard, output) // After a line that is too long. The helper would block on a full pipe.
	return cmp.Or(command, complaint)
}
