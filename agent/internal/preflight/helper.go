// Package preflight tries modules and settings on a helper Redis, before any unit gets them.
package preflight

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/files"
	"pod-agent/internal/image"
	"pod-agent/internal/poll"
	"pod-agent/internal/rdb"
)

const helperLimit = 10 * time.Second

// helper is a Redis without a TCP port, in a directory of its own.
type helper struct {
	*redis.Client
	command *exec.Cmd
	exited  chan struct{}
}

// refusal is the error of a helper that has exited at its start, in its own words.
type refusal string

func (r refusal) Error() string { return string(r) }

// startHelper starts a Redis with module files and lines of redis.conf, and waits until it answers. It loads the snapshot in dir.
func startHelper(ctx context.Context, dir string, modules, lines []string) (*helper, error) {
	socket, conf := filepath.Join(dir, "socket"), filepath.Join(dir, "redis.conf")
	all := []string{"port 0", "unixsocket " + socket, "dir " + dir, `save ""`}
	for _, path := range modules {
		all = append(all, "loadmodule "+path)
	}
	if err := os.WriteFile(conf, []byte(strings.Join(append(all, lines...), "\n")+"\n"), 0o600); err != nil {
		return nil, fmt.Errorf("configure a helper Redis: %w", err)
	}
	var output bytes.Buffer
	h := &helper{command: exec.Command(image.Inspect().Server, conf), exited: make(chan struct{})}
	h.command.Stdout, h.command.Stderr = &output, &output
	h.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// The kernel kills the helper when the thread that started it exits.
	runtime.LockOSThread()
	if err := h.command.Start(); err != nil {
		return nil, fmt.Errorf("start a helper Redis: %w", err)
	}
	go func() {
		_ = h.command.Wait() // Its output has the cause.
		close(h.exited)
	}()
	var err error
	poll.Until(helperLimit, poll.Fast, func() bool {
		client := connect(socket)
		if err = client.Ping(ctx).Err(); err == nil {
			h.Client = client
			return true
		}
		files.Release(client)
		return h.hasExited()
	})
	if err == nil {
		return h, nil
	} else if h.hasExited() {
		return nil, refusal(causeIn(output.String()))
	}
	h.stop()
	return nil, fmt.Errorf("a helper Redis gives no answer: %w", err)
}

func connect(socket string) *redis.Client {
	return redis.NewClient(&redis.Options{
		Network: "unix", Addr: socket, Protocol: 2, DisableIdentity: true,
		PoolSize: 1, MaxRetries: -1, DialerRetries: 1, ReadTimeout: helperLimit,
	})
}

func (h *helper) hasExited() bool {
	select {
	case <-h.exited:
		return true
	default:
		return false
	}
}

func (h *helper) stop() {
	if h.Client != nil {
		files.Release(h.Client)
	}
	_ = h.command.Process.Kill() // It fails only once the server has exited.
	<-h.exited
}

var (
	badLine    = regexp.MustCompile(`(?m)^>>> '(\S+).*\n(.*)`)
	moduleText = regexp.MustCompile(`(?m)^.* # .*(?:[Mm]odule .* failed|module data).*`)
)

// causeIn returns why a Redis has exited, from its output.
func causeIn(output string) string {
	if found := badLine.FindStringSubmatch(output); found != nil {
		return found[1] + ": " + found[2]
	}
	if line := moduleText.FindString(output); line != "" {
		return rdb.LogText(line)
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	return rdb.LogText(lines[len(lines)-1])
}

// newDir returns a directory for helpers, which the caller discards.
func newDir() (string, error) {
	dir, err := os.MkdirTemp("", "preflight")
	if err != nil {
		return "", fmt.Errorf("make a directory for a helper Redis: %w", err)
	}
	return dir, nil
}
