// Package clientlog copies the slow commands and the ACL denials of a server to the log, where they outlive the server.
//
// It logs no argument and no key, since these may be secret. slog quotes what a client has chosen, such as its name.
package clientlog

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
)

const (
	pollInterval = time.Second
	// The default length of both logs in Redis.
	mostEntries    = 128
	linesPerMinute = 20
)

// Reader logs what is new in one log of a server.
type Reader interface {
	read(ctx context.Context, server node.Server, now time.Time) error
}

// Copy reads some logs of one server process until that has exited.
func Copy(ctx context.Context, server node.Server, exited <-chan struct{}, readers ...Reader) {
	failures := make([]errlog.Log, len(readers))
	for {
		select {
		case <-exited:
			return
		case now := <-time.After(pollInterval):
			for i, each := range readers {
				// The supervisor logs a server that does not answer, is loading or is busy.
				if err := each.read(ctx, server, now); err == nil || isLasting(err) {
					failures[i].Note(err, "clients: slow or denied commands cannot be logged")
				}
			}
		}
	}
}

func isLasting(err error) bool {
	return node.IsReply(err) && !node.IsReplyOf(err, "LOADING") && !node.IsReplyOf(err, "BUSY")
}

// limit allows linesPerMinute lines in each minute, and then says how many events it has left out.
type limit struct {
	since          time.Time
	lines, omitted int
}

// advance starts the next minute when it is due.
func (l *limit) advance(now time.Time, topic string) {
	if now.Sub(l.since) < time.Minute {
		return
	}
	if l.omitted > 0 {
		slog.Warn(topic+": more were not logged in the last minute", "count", l.omitted)
	}
	*l = limit{since: now}
}

// allows returns whether a line for some events may be logged.
func (l *limit) allows(events int) bool {
	if l.lines >= linesPerMinute {
		l.omitted += events
		return false
	}
	l.lines++
	return true
}

// at returns an element of a reply, or the zero value if there is none of that type.
func at[T any](reply any, index int) (value T) {
	if list, _ := reply.([]any); index < len(list) {
		value, _ = list[index].(T)
	}
	return value
}
