package clientlog

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

const (
	slowTopic = "slow command"
	// Commands that take at least this long are always logged, regardless of the rate limit, because they delay every client.
	// They cannot flood the log, since Redis can run at most one of them per second.
	stallThreshold = time.Second
	// Client name of the connections that read SLOWLOG.
	readerName = "pod-agent-slowlog"
)

// SlowlogReader reads SLOWLOG.
type SlowlogReader struct {
	nextID  int64
	limiter rateLimiter
}

func (s *SlowlogReader) read(ctx context.Context, server node.Server, now time.Time) error {
	s.limiter.advance(now, slowTopic)
	entries, err := s.newEntries(ctx, server)
	if err != nil || len(entries) == 0 {
		return err
	}
	// A gap in the IDs means that Redis has dropped entries.
	s.limiter.omitted += int(at[int64](entries[0], 0) - s.nextID)
	s.nextID = at[int64](entries[len(entries)-1], 0) + 1
	entries = slices.DeleteFunc(entries, func(each any) bool {
		return isOwn(each) || durationOf(each) < stallThreshold && !s.limiter.allows(1)
	})
	if len(entries) == 0 {
		return nil
	}
	// SLOWLOG does not record the user, so look it up for clients that are still connected.
	users := map[string]string{}
	list, err := query[string](ctx, server, node.Command{"CLIENT", "LIST"})
	for _, client := range topology.ParseClients(list) {
		users[client.Address] = client.User
	}
	for _, each := range entries {
		slog.Warn(slowTopic, describe(each, users[at[string](each, 4)])...)
	}
	return err
}

// StallSince searches SLOWLOG for a command that blocked Redis for at least stallThreshold. It ignores commands that finished
// before the given time. It returns log fields that describe the command, or false if it finds no command or cannot read SLOWLOG.
func StallSince(ctx context.Context, server node.Server, since time.Time) (fields []any, exists bool) {
	entries, _ := query[[]any](ctx, server, node.Command{"SLOWLOG", "GET", maxEntries})
	for _, each := range entries {
		if durationOf(each) >= stallThreshold && at[int64](each, 1) >= since.Unix() {
			return describe(each, ""), true
		}
	}
	return nil, false
}

func describe(entry any, user string) []any {
	client := topology.Client{Address: at[string](entry, 4), Name: at[string](entry, 5), User: user}
	return append([]any{"duration", durationOf(entry), "command", truncate(commandOf(entry))}, Fields(client)...)
}

// newEntries returns the unread SLOWLOG entries, oldest first. An entry is: ID, time, microseconds, arguments, address, client
// name.
func (s *SlowlogReader) newEntries(ctx context.Context, server node.Server) ([]any, error) {
	latest := func(count int) ([]any, error) {
		entries, err := query[[]any](ctx, server, node.Command{"SLOWLOG", "GET", count})
		return slices.DeleteFunc(entries, func(each any) bool { return at[int64](each, 0) < s.nextID }), err
	}
	if entries, err := latest(1); len(entries) == 0 {
		return nil, err
	}
	entries, err := latest(maxEntries)
	slices.Reverse(entries)
	return entries, err
}

func query[T any](ctx context.Context, server node.Server, command node.Command) (T, error) {
	return node.Ask[T](ctx, server.WithClientName(readerName), command)
}

// isOwn reports whether SlowlogReader itself sent the command in a SLOWLOG entry. The reader skips such entries to avoid an
// endless loop: it runs CLIENT LIST to log an entry, and a slow CLIENT LIST creates another entry.
func isOwn(entry any) bool {
	return at[string](entry, 5) == readerName && slices.Contains([]string{"client", "slowlog"}, commandOf(entry))
}

func commandOf(entry any) string { return strings.ToLower(at[string](at[[]any](entry, 3), 0)) }

func durationOf(entry any) time.Duration {
	return time.Duration(at[int64](entry, 2)) * time.Microsecond
}

// Fields describes a client for slog.
func Fields(client topology.Client) []any {
	return []any{"user", client.User, "client", client.Address, "name", truncate(client.Name)}
}

func truncate(text string) string { return fmt.Sprintf("%.100s", text) }
