// Package node provides clients for the Redis and Sentinel of a host.
//
// Errors include the server and the command. Methods that return only a bool document their result for a failed request.
package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/redis/go-redis/v9"

	"pod-agent/internal/config"
	"pod-agent/internal/util/errlog"
)

// Server is a Redis, a Sentinel, or the agent of another pod.
type Server struct {
	Host    string
	kind    string
	port    int
	cluster *config.Cluster

	clientName string
}

// WithClientName returns a client whose connections have the given name in CLIENT LIST and SLOWLOG.
func (s Server) WithClientName(name string) Server {
	s.clientName = name
	return s
}

// AgentAt returns a client for the pod agent on host, which listens only with persistence and beside other units.
func AgentAt(c *config.Cluster, host string) Server {
	return Server{Host: host, kind: "agent", port: config.QuorumPort, cluster: c}
}

// String describes the server for messages.
func (s Server) String() string {
	if s.Host == s.cluster.Local {
		return "local " + s.kind
	}
	return s.kind + " of " + config.ShortName(s.Host)
}

// Command is a command name and its arguments. It appears in errors, so it must not contain secrets.
type Command []any

func (c Command) String() string { return strings.TrimSpace(fmt.Sprintln([]any(c)...)) }

// RequestError is the failure of a command: an error reply, or no reply.
type RequestError struct {
	Server  string
	Command Command
	Err     error
}

func (e *RequestError) Error() string { return fmt.Sprintf("%s to %s: %v", e.Command, e.Server, e.Err) }
func (e *RequestError) Unwrap() error { return e.Err }

func (s Server) wrapError(command Command, err error) error {
	return &RequestError{s.String(), command, err}
}

// IsErrorReply reports whether err is an error reply, as opposed to a connection failure.
func IsErrorReply(err error) bool { return errors.As(err, new(redis.Error)) }

// HasErrorCode reports whether err is an error reply with a code such as "BUSY".
func HasErrorCode(err error, code string) bool { return redis.HasErrorPrefix(err, code) }

// RecordErrorReply is failures.Record for a success, and for an error reply with none of the ignored codes. Connection errors
// are not logged, because they are expected whenever the server starts, stops or is demoted.
func RecordErrorReply(failures *errlog.Log, err error, message string, ignored ...string) {
	isIgnored := slices.ContainsFunc(ignored, func(code string) bool { return HasErrorCode(err, code) })
	if err == nil || IsErrorReply(err) && !isIgnored {
		failures.Record(err, message)
	}
}

// IsTimeout reports whether err is a request timeout.
func IsTimeout(err error) bool {
	var request *RequestError
	return errors.As(err, &request) && os.IsTimeout(request.Err)
}

// IsStalled reports whether err comes from a server that is blocked, and may answer again.
func IsStalled(err error) bool { return IsTimeout(err) || HasErrorCode(err, "BUSY") }

// IsConnRefused reports whether err is ECONNREFUSED.
func IsConnRefused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

func isConnClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// Query pipelines commands over one connection and returns their replies, or the first error.
//
// A read-only request reuses an open connection, and is repeated on a new one if the server has closed it, as Redis does in every
// failover. Any other request gets a new connection, and is sent at most once.
func (s Server) Query(ctx context.Context, commands ...Command) ([]any, error) {
	return Network.Query(ctx, s, commands)
}

func (tcp) Query(ctx context.Context, s Server, commands []Command) ([]any, error) {
	timeout := s.ReplyTimeout()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	key, isPoolable := s.poolKey(timeout)
	mayReuse := isPoolable && !slices.ContainsFunc(commands, Command.mayHaveEffect)
	if mayReuse {
		if pooled := connections.take(key); pooled != nil {
			replies, err := send(ctx, s, pooled.client, commands)
			if err == nil {
				connections.put(pooled)
				return replies, nil
			}
			connections.discard(key, pooled.client, err)
			if IsErrorReply(err) || IsTimeout(err) {
				return nil, err
			}
		}
	}
	client := Connect(s, timeout, s.clientName)
	replies, err := send(ctx, s, client, commands)
	if mayReuse && err == nil {
		connections.add(key, client)
	} else {
		connections.discard(key, client, err)
	}
	return replies, err
}

// send pipelines commands over the connection of client. It is not a method, for the same reason as Connect.
func send(ctx context.Context, s Server, client *redis.Client, commands []Command) ([]any, error) {
	batch := client.Pipeline()
	sent := make([]*redis.Cmd, len(commands))
	for i, command := range commands {
		sent[i] = batch.Do(ctx, command...)
	}
	_, batchErr := batch.Exec(ctx)
	replies := make([]any, len(commands))
	for i, each := range sent {
		reply, err := each.Result()
		if err != nil {
			return nil, s.wrapError(commands[i], err)
		}
		replies[i] = reply
	}
	if batchErr != nil {
		return nil, s.wrapError(commands[0], batchErr)
	}
	return replies, nil
}

// Do is like Query, but discards the replies.
func (s Server) Do(ctx context.Context, commands ...Command) error {
	_, err := s.Query(ctx, commands...)
	return err
}

// Ping sends PING and returns any error.
func (s Server) Ping(ctx context.Context) error { return s.Do(ctx, Command{"PING"}) }

// Ask sends one command and returns its reply, which must be a T.
func Ask[T any](ctx context.Context, s Server, command Command) (reply T, err error) {
	replies, err := s.Query(ctx, command)
	if err != nil {
		return reply, err
	}
	reply, isExpected := replies[0].(T)
	if !isExpected {
		return reply, s.wrapError(command, errUnexpected)
	}
	return reply, nil
}

var errUnexpected = errors.New("unexpected reply")

// expectOK sends a command whose reply must be OK.
func (s Server) expectOK(ctx context.Context, command Command) error {
	text, err := Ask[string](ctx, s, command)
	if err == nil && text != "OK" {
		return s.wrapError(command, errUnexpected)
	}
	return err
}
