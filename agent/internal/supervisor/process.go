package supervisor

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/util/poll"
)

// process is a Redis or Sentinel child process.
type process struct {
	command *exec.Cmd
	started time.Time
	exited  chan struct{} // closed when the process exits
	last    lastLines

	skipsVolume bool // Redis was started without the data on the volume
}

// launch starts the server in its own process group, so that Pebble's stop signal reaches only the agent. The server's output
// goes to the optional readLog callback, and without clients' data to stdout.
func launch(cluster *config.Cluster, readLog func(output string), conf string, options ...string) (*process, error) {
	child := &process{started: time.Now(), exited: make(chan struct{})}
	child.last.read = readLog
	isSentinel := slices.Contains(options, "--sentinel")
	child.last.filter.HasScripts = isSentinel
	if !isSentinel && quietLogLevel() != "" {
		// Only notices show how far a start has come.
		options = append(options, "--loglevel", "notice")
		child.last.onStarted = func() { restoreLogLevel(cluster) }
	}
	child.command = exec.Command(cluster.Server, append([]string{conf}, options...)...)
	child.command.Stdout = &child.last
	child.command.Stderr = &child.last
	child.command.WaitDelay = 50 * time.Millisecond
	// DNS lookups block Redis and Sentinel. In case a name is briefly missing from /etc/hosts, make the resolver skip the search
	// domains and time out quickly.
	child.command.Env = append(image.ServerEnvironment(), "LOCALDOMAIN=.", "RES_OPTIONS=ndots:1 timeout:1 attempts:1")
	child.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	go func() {
		// The kernel sends Pdeathsig as soon as the thread that started the server exits, so keep that thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		image.RestoreTimerSlack()
		err := child.command.Start()
		if started <- err; err == nil {
			_ = child.command.Wait() // exitStatus has the result.
			// A fork outlives a Redis that was killed, and would keep the memory that the next one needs. The children of Sentinel
			// are spared, because a script may be fencing the primary.
			if !isSentinel {
				_ = syscall.Kill(-child.command.Process.Pid, syscall.SIGKILL) // Fails if there is none.
			}
			close(child.exited)
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", cluster.Server, err)
	}
	return child, nil
}

func (p *process) isRunning() bool { return !poll.IsClosed(p.exited) }

// stop terminates the server and waits for it to exit. SIGTERM is sent repeatedly, because Redis refuses to shut down while
// writing its first AOF. On a full volume that write never finishes, so the server is killed after a timeout.
func (p *process) stop() {
	force := time.AfterFunc(config.DefaultLimits.SlowReplyTimeout, func() {
		p.kill()
		slog.Warn("shutdown: the server did not exit when asked, and is killed")
	})
	defer force.Stop()
	for p.isRunning() {
		_ = p.command.Process.Signal(syscall.SIGTERM) // Fails only once the server has exited.
		poll.Wait(p.exited, 500*time.Millisecond)
	}
}

func (p *process) kill() {
	_ = p.command.Process.Kill() // Fails only once the server has exited.
}

// hasFailed reports whether the process exited with an error, other than by SIGKILL.
func (p *process) hasFailed() bool {
	state := p.command.ProcessState
	return state != nil && !state.Success() && state.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL
}

// exitStatus describes how the server has exited, such as "signal: killed".
func (p *process) exitStatus() string { return p.command.ProcessState.String() }

func (p *process) lines() []string {
	p.last.lock.Lock()
	defer p.last.lock.Unlock()
	return strings.Split(string(p.last.text), "\n")
}

// wasReadingVolume reports whether Redis may have given up loading the data on the volume. A killed or stopped one has not, and a
// full sync that breaks off logs the same errors as a damaged file.
func (p *process) wasReadingVolume() bool {
	p.last.lock.Lock()
	defer p.last.lock.Unlock()
	return p.hasFailed() && !p.skipsVolume && !p.last.hasStarted
}

// lastLogLine returns the server's last message, without the PID and timestamp.
func (p *process) lastLogLine() string {
	p.last.lock.Lock()
	defer p.last.lock.Unlock()
	return p.last.filter.LastMessage
}

// lastLines forwards the server's output to stdout and keeps its tail.
type lastLines struct {
	lock sync.Mutex
	text []byte
	read func(output string) // optional callback for each chunk of output
	sink io.Writer           // if set, output goes only to this writer

	filter     rdb.LogFilter
	hasStarted bool   // the server has logged the end of its startup
	onStarted  func() // optional; runs in the background at that point
	load       volume.Load
}

func (l *lastLines) divert(sink io.Writer) {
	l.lock.Lock()
	defer l.lock.Unlock()
	l.sink = sink
}

const keptBytes = 16 << 10

func (l *lastLines) Write(text []byte) (int, error) {
	l.lock.Lock()
	defer l.lock.Unlock()
	if l.sink != nil {
		return l.sink.Write(text)
	}
	l.text = append(l.text, text...)
	wasStarting := !l.hasStarted
	l.hasStarted = l.hasStarted || bytes.Contains(l.text, []byte("Ready to accept connections"))
	if wasStarting && l.hasStarted && l.onStarted != nil {
		go l.onStarted()
	}
	if len(l.text) > 2*keptBytes {
		l.text = append([]byte{}, l.text[len(l.text)-keptBytes:]...)
	}
	if l.read != nil {
		l.read(string(text))
	}
	passed := l.filter.Pass(text)
	if wasStarting {
		for line := range strings.Lines(passed) {
			l.load.ReadLog(rdb.LogText(line))
		}
	}
	_, err := os.Stdout.WriteString(passed)
	return len(text), err
}
