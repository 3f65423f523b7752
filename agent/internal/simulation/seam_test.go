package simulation

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/position"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

// enter makes this world the surroundings of the agent's code. Each call from that code belongs to the running task, and so to
// its unit. A process can therefore simulate only one world at a time.
func (w *world) enter() {
	poll.Runtime, node.Network, quorum.Local = scheduler{w}, network{w}, pod{w}
	position.Local = pod{w}
	config.Load = func() (*config.Cluster, error) { return w.running.cluster, nil }
	slog.SetDefault(slog.New(logger{w}))
}

type scheduler struct{ *world }

func (s scheduler) Now() time.Time        { return s.clock() }
func (s scheduler) Sleep(d time.Duration) { s.running.sleep(d) }
func (s scheduler) Go(run func())         { s.running.fork(run).run() }

func (s scheduler) Random(limit time.Duration) time.Duration { return s.upTo(limit) }

func (s scheduler) AfterFunc(d time.Duration, run func()) (stop func() bool) {
	t := s.running.fork(run)
	t.wakeAt = s.now + d
	return func() bool {
		isPending := t.coroutine == nil && !t.isDone
		t.isDone = t.isDone || isPending
		return isPending
	}
}

func (s scheduler) Yield(isReady func() bool) {
	if !isReady() {
		s.running.suspend(never, isReady)
	}
}

// fork queues another task of the same process.
func (t *task) fork(run func()) *task { return t.spawnWhile(t.isAlive, func(*task) { run() }) }

type pod struct{ *world }

func (p pod) LoadRecord(activation string) (quorum.Record, error) {
	if v := &p.running.volume; v.activation != activation {
		v.record = quorum.Record{}
	}
	return p.running.volume.record, nil
}

func (p pod) Announce(found *quorum.Status) { p.running.agent.status = found }

func (p pod) StoreRecord(activation string, record quorum.Record) error {
	if p.running.isFull() {
		return syscall.ENOSPC
	}
	p.running.volume.record, p.running.volume.activation = record, activation
	return nil
}

func (p pod) RemoveRecord() error {
	p.running.volume.record = quorum.Record{}
	return nil
}

func (p pod) Listen(_ context.Context, _ *config.Cluster, handle quorum.Handler) (io.Closer, error) {
	if !p.arePortsClosed {
		p.running.agent.handle = handle
	}
	return p.running.agent, nil
}

// Close closes the port of failover-quorum.
func (a *agent) Close() error {
	a.handle = nil
	return nil
}

// logger adds the agent's log to the trace.
type logger struct{ *world }

func (l logger) Enabled(context.Context, slog.Level) bool { return true }
func (l logger) WithAttrs([]slog.Attr) slog.Handler       { return l }
func (l logger) WithGroup(string) slog.Handler            { return l }

func (l logger) Handle(_ context.Context, record slog.Record) error {
	var details []any
	record.Attrs(func(each slog.Attr) bool {
		details = append(details, each)
		return true
	})
	l.running.note(record.Message, details...)
	return nil
}

// A real goroutine would make histories random, a real lock would block them, and the real clock would hide timeouts.
func TestSimulatedPackagesUseOnlyTheSeam(t *testing.T) {
	bypass := regexp.MustCompile(`(?m)\btime\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|New\w+)\(|\bpoll\.Wait\(|\bsync\.[A-Z]|^\s*(go|select) `)
	for _, name := range []string{
		"failover/handover/*", "failover/shutdown/*", "failover/quorum/*", "failover/promotion/*", "failover/position/*",
		"supervisor/apply", "supervisor/aof_replace", "supervisor/candidacy", "supervisor/sentinel_timer",
	} {
		paths, err := filepath.Glob("../" + name + ".go")
		if err != nil || len(paths) == 0 {
			t.Fatalf("%s is not found: %v", name, err)
		}
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if found := bypass.Find(text); found != nil && !strings.HasSuffix(path, "_test.go") && filepath.Base(path) != "port.go" {
				t.Errorf("%s has %q; use package poll", path, found)
			}
		}
	}
}
