package node

import (
	"context"
	"time"
)

// Transport carries the requests to other processes. Its errors are of type *RequestError.
type Transport interface {
	Query(ctx context.Context, to Server, commands []Command) ([]any, error)
	Subscribe(ctx context.Context, to Server, channel, name string) (release func(), err error)
	// Reach opens a TCP connection, and closes it without sending anything.
	Reach(ctx context.Context, to Server) error
}

// Network is the Transport of this process. Only the simulation replaces it.
var Network Transport = tcp{}

type tcp struct{}

// Port returns the port on which the server listens.
func (s Server) Port() int { return s.port }

// ReplyTimeout returns how long a request waits for its reply.
func (s Server) ReplyTimeout() time.Duration { return s.cluster.Limits.ReplyTimeout }
