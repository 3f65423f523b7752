package node

import (
	"context"

	"pod-agent/internal/util/poll"
)

// IsBusy reports whether this Redis is stalled, while its process exists and its pod can be reached.
//
// The kernel accepts connections for a process that gets no CPU time, until clients have filled the port's queue. Sentinel's port
// then shows whether the pod is there. Each of the three requests gets an eighth of down-after, so the result precedes sdown.
func (r Redis) IsBusy(ctx context.Context) bool {
	briefly := func(request func(context.Context) error) error {
		ctx, cancel := context.WithDeadline(ctx, poll.Now().Add(min(r.cluster.DownAfter()/8, r.ReplyTimeout())))
		defer cancel()
		return request(ctx)
	}
	if err := briefly(r.Ping); !IsStalled(err) || IsErrorReply(err) {
		return IsStalled(err)
	}
	if err := briefly(r.reach); !IsTimeout(err) {
		return err == nil
	}
	err := briefly(SentinelAt(r.cluster, r.Host).reach)
	return err == nil || IsConnRefused(err)
}

func (s Server) reach(ctx context.Context) error { return Network.Reach(ctx, s) }
