// Package clientlog copies SLOWLOG and ACL LOG entries to the service log, so that they survive a restart.
//
// It never logs command arguments or keys, which may be secret. Values that a client chooses, such as its name, are safe to log
// because slog quotes them.
package clientlog

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

const (
	pollInterval = time.Second
	// The default length of SLOWLOG and ACL LOG.
	maxEntries     = 128
	linesPerMinute = 20
)

// Reader logs the new entries of SLOWLOG or ACL LOG.
type Reader interface {
	read(ctx context.Context, server node.Server, now time.Time) error
}

// Copy logs the server's new SLOWLOG or ACL LOG entries by polling each reader, until the server exits.
func Copy(ctx context.Context, server node.Server, exited <-chan struct{}, readers ...Reader) {
	failures := make([]errlog.Log, len(readers))
	for poll.Wait(exited, poll.Aligned(pollInterval)) {
		now := time.Now()
		for i, each := range readers {
			// Ignore errors from an unreachable, loading or busy server, because the agent's supervisor already logs those
			// states.
			err := each.read(ctx, server, now)
			node.RecordErrorReply(&failures[i], err, "clients: slow or denied commands cannot be logged", "LOADING", "BUSY")
		}
	}
}

// rateLimiter allows linesPerMinute log lines a minute, and counts the suppressed events.
type rateLimiter struct {
	since          time.Time
	lines, omitted int
}

// advance starts a new window after a minute, and logs the number of suppressed events.
func (l *rateLimiter) advance(now time.Time, topic string) {
	if now.Sub(l.since) < time.Minute {
		return
	}
	if l.omitted > 0 {
		slog.Warn(topic+": more were not logged in the last minute", "count", l.omitted)
	}
	*l = rateLimiter{since: now}
}

// allows reports whether another line may be logged. If not, it counts the events as suppressed.
func (l *rateLimiter) allows(events int) bool {
	if l.lines >= linesPerMinute {
		l.omitted += events
		return false
	}
	l.lines++
	return true
}

// at returns the element at index in an array reply, or the zero value if the element is missing or is not a T.
func at[T any](reply any, index int) (value T) {
	if list, _ := reply.([]any); index < len(list) {
		value, _ = list[index].(T)
	}
	return value
}
