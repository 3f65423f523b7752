// Package tempredis runs a helper Redis without a TCP port, to try settings, to load a backup, or to replay writes.
package tempredis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Options say how to start a Server.
type Options struct {
	Program  string // the server of the image
	Socket   string
	Dir      string        // where it loads and saves its RDB file
	Modules  []string      // files to load
	Settings []string      // lines of redis.conf
	Timeout  time.Duration // for the start and for each request; 0: none
}

// Server is a running helper. The caller stops it.
type Server struct {
	*redis.Client
	socket  string
	limit   time.Duration
	process *os.Process
	exited  chan struct{}
	cause   string                // of a failure, according to its output; set when it has exited
	refusal atomic.Pointer[error] // why the agent has killed it
}

// ErrExited means that a helper has exited before it was ready.
var ErrExited = errors.New("it has exited")

// These come after the caller's settings, so they override them.
const ownSettings = `
port 0
unixsocket %s
unixsocketperm 700
dir %s
save ""
`

// Start returns as soon as the process runs; see AwaitReady.
func Start(o Options) (*Server, error) {
	command := exec.Command(o.Program, "-")
	var lines []string
	for _, path := range o.Modules {
		lines = append(lines, "loadmodule "+path)
	}
	command.Stdin = strings.NewReader(strings.Join(append(lines, o.Settings...), "\n") + fmt.Sprintf(ownSettings, o.Socket, o.Dir))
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
	s := &Server{socket: o.Socket, limit: o.Timeout, process: command.Process, exited: make(chan struct{})}
	s.Client = s.connect()
	go func() {
		s.cause = causeIn(output)
		_ = command.Wait() // Its output has the cause.
		close(s.exited)
	}()
	return s, nil
}

func (s *Server) connect() *redis.Client {
	return redis.NewClient(&redis.Options{
		Network: "unix", Addr: s.socket, Protocol: 2, DisableIdentity: true,
		MaxRetries: -1, DialerRetries: 1, ReadTimeout: cmp.Or(s.limit, -1),
	})
}

// AwaitReady returns when the helper has loaded its data.
func (s *Server) AwaitReady(ctx context.Context) error {
	for begun := time.Now(); !s.HasExited(); time.Sleep(poll.Fast) {
		// A client that has often failed to connect tries only once a second, so each attempt has its own.
		client := s.connect()
		err := client.Ping(ctx).Err()
		files.Release(client)
		if err == nil || s.limit > 0 && time.Since(begun) > s.limit {
			return err
		}
	}
	return ErrExited
}

// HasExited returns whether the process is gone.
func (s *Server) HasExited() bool {
	select {
	case <-s.exited:
		return true
	default:
		return false
	}
}

// Stop kills the helper, and returns what its output says has failed, if anything. It may be called again.
func (s *Server) Stop() (cause string) {
	s.kill()
	<-s.exited
	files.Release(s.Client)
	files.Discard(s.socket)
	return s.cause
}

func (s *Server) kill() {
	_ = s.process.Kill() // It fails only once the server has exited.
}

// Failure stops the helper, and returns the best explanation of an error in a task, such as "load it".
func (s *Server) Failure(task string, err error) error {
	cause := s.Stop()
	if reason := s.refusal.Load(); reason != nil {
		return *reason
	}
	return fmt.Errorf("a helper Redis cannot %s: %s", task, cmp.Or(cause, err.Error()))
}
