// Package tempredis runs a temporary Redis without a TCP port, to validate settings, load a backup or replay writes. Messages
// call it a "helper Redis".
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

	"pod-agent/internal/pod/image"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Options configures a Server.
type Options struct {
	Program  string // server executable
	Socket   string
	Dir      string        // directory of the RDB file
	Modules  []string      // module files to load
	Settings []string      // lines of redis.conf
	Timeout  time.Duration // startup and request timeout; 0 disables it
}

// Server is a running temporary Redis. The caller must call Stop.
type Server struct {
	*redis.Client
	socket      string
	limit       time.Duration
	process     *os.Process
	exited      chan struct{}
	cause       string                // error found in the output; set on exit
	abortReason atomic.Pointer[error] // why the agent killed the server
}

// ErrExited means that the server exited before it was ready.
var ErrExited = errors.New("it has exited")

// ownSettings are appended to the caller's settings, and so override them.
const ownSettings = `
port 0
unixsocket %s
unixsocketperm 700
dir %s
save ""
`

// Start starts the server without waiting for it; see AwaitReady.
func Start(o Options) (*Server, error) {
	command := exec.Command(o.Program, "-")
	command.Env = image.ServerEnvironment()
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
	// Linux sends Pdeathsig to Redis when the thread that started Redis exits. Lock this goroutine to its thread to keep that
	// thread alive.
	runtime.LockOSThread()
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start a helper Redis: %w", err)
	}
	s := &Server{socket: o.Socket, limit: o.Timeout, process: command.Process, exited: make(chan struct{})}
	s.Client = s.connect()
	go func() {
		s.cause = findCause(output)
		_ = command.Wait() // The exit status is not needed: findCause has taken any error from the output.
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

// AwaitReady waits until the server has loaded its data.
func (s *Server) AwaitReady(ctx context.Context) error {
	for started := time.Now(); !poll.IsClosed(s.exited); time.Sleep(poll.Fast) {
		// Use a new client each time: after dial errors, go-redis retries only once a second.
		client := s.connect()
		err := client.Ping(ctx).Err()
		files.CloseQuietly(client)
		if err == nil || s.limit > 0 && time.Since(started) > s.limit {
			return err
		}
	}
	return ErrExited
}

// Stop kills the server and returns any error found in its output. It is idempotent.
func (s *Server) Stop() (cause string) {
	s.kill()
	<-s.exited
	files.CloseQuietly(s.Client)
	files.Discard(s.socket)
	return s.cause
}

func (s *Server) kill() {
	_ = s.process.Kill() // Kill fails only if the server has already exited.
}

// Failure stops the server and returns the most specific explanation of err. task is a verb phrase that completes the message "a
// helper Redis cannot ...".
func (s *Server) Failure(task string, err error) error {
	cause := s.Stop()
	if reason := s.abortReason.Load(); reason != nil {
		return *reason
	}
	return fmt.Errorf("a helper Redis cannot %s: %s", task, cmp.Or(cause, err.Error()))
}
