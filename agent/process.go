package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Process is a Redis or Sentinel child process.
type Process struct {
	command *exec.Cmd
	started time.Time
	exited  chan struct{} // closed when the process exits
	last    lastLines
}

// launch starts the server in its own process group, so that Pebble's stop signal reaches only the agent.
func launch(cluster *Cluster, conf string, options ...string) (*Process, error) {
	process := &Process{started: time.Now(), exited: make(chan struct{})}
	process.command = exec.Command(cluster.Server, append([]string{conf}, options...)...)
	process.command.Stdout = &process.last
	process.command.Stderr = &process.last
	process.command.WaitDelay = 50 * time.Millisecond
	// Redis and Sentinel block on lookups. So for a name that is briefly missing from /etc/hosts, the resolver skips the search
	// domains and times out quickly.
	process.command.Env = append(os.Environ(), "LOCALDOMAIN=.", "RES_OPTIONS=ndots:1 timeout:1 attempts:1")
	process.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := process.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		process.command.Wait()
		close(process.exited)
	}()
	return process, nil
}

func (p *Process) isRunning() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// stop terminates the server and waits for its exit. It repeats SIGTERM, which Redis refuses while it writes its first
// append-only file. On a full volume Redis would refuse forever, so it is killed in the end.
func (p *Process) stop() {
	force := time.AfterFunc(defaultLimits.Patient, p.kill)
	defer force.Stop()
	for p.isRunning() {
		p.command.Process.Signal(syscall.SIGTERM)
		select {
		case <-p.exited:
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func (p *Process) kill() { p.command.Process.Kill() }

func (p *Process) lines() []string {
	p.last.lock.Lock()
	defer p.last.lock.Unlock()
	return strings.Split(string(p.last.text), "\n")
}

var logPrefix = regexp.MustCompile(`^\d+:\w (\d+ \w+ \d+ )?[\d:.]+ [-.*#] `)

// lastLogLine returns the server's last line of output, without the PID and timestamp.
func (p *Process) lastLogLine() string {
	lines := slices.DeleteFunc(p.lines(), func(line string) bool { return strings.TrimSpace(line) == "" })
	if len(lines) == 0 {
		return ""
	}
	return logPrefix.ReplaceAllString(lines[len(lines)-1], "")
}

// lastLines forwards the server's output to stdout and keeps its tail.
type lastLines struct {
	lock sync.Mutex
	text []byte
}

const keptBytes = 16 << 10

func (l *lastLines) Write(text []byte) (int, error) {
	l.lock.Lock()
	defer l.lock.Unlock()
	l.text = append(l.text, text...)
	if len(l.text) > 2*keptBytes {
		l.text = append([]byte{}, l.text[len(l.text)-keptBytes:]...)
	}
	return os.Stdout.Write(text)
}
