package node

import (
	"context"
	"time"
)

// Transport carries the requests of Server.Query and Redis.Subscribe. Its errors are of type *RequestError.
type Transport interface {
	Query(ctx context.Context, to Server, commands []Command) ([]any, error)
	Subscribe(ctx context.Context, to Server, channel, name string) (release func(), err error)
}

// Network is the Transport of this process. Only the simulation replaces it.
var Network Transport = tcp{}

type tcp struct{}

// Port returns the port on which the server listens.
func (s Server) Port() int { return s.port }

// ReplyTimeout returns how long a request waits for its reply.
func (s Server) ReplyTimeout() time.Duration { return s.cluster.Limits.ReplyTimeout }
