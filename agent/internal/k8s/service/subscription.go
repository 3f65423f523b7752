package service

import (
	"context"
	"slices"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// subscription shows handovers what this agent knows of the Services, as channels on the local Redis; see node.StuckChannel.
type subscription struct {
	channels []string
	end      context.CancelFunc
	// promotions gets each announced promotion, as the time at which to leave the Service for reads, unless the controller is busy.
	promotions chan time.Time
}

// set replaces the subscribed channels. It does not wait for Redis.
func (s *subscription) set(ctx context.Context, c *config.Cluster, channels []string) {
	if slices.Equal(channels, s.channels) {
		return
	} else if len(s.channels) > 0 {
		s.end()
	}
	s.channels = channels
	ctx, s.end = context.WithCancel(ctx)
	go func() {
		for ; ctx.Err() == nil; time.Sleep(poll.Aligned(checkInterval)) {
			s.listen(ctx, c.Reload(), channels)
		}
	}()
}

// listen returns when ctx is done or the connection ends, as at each change of role. The control loop logs an unreachable Redis.
func (s *subscription) listen(ctx context.Context, c *config.Cluster, channels []string) {
	subscribed, err := node.LocalRedis(c).Listen(ctx, config.StoppingChannel, channels...)
	if err != nil {
		return
	}
	defer files.CloseQuietly(subscribed)
	defer context.AfterFunc(ctx, func() { files.CloseQuietly(subscribed) })()
	for {
		message, err := subscribed.Receive()
		if err != nil {
			return
		}
		// The controller waits for that time, so it must be short.
		if ms, err := strconv.Atoi(message); err == nil && 0 <= ms && ms < 1000 {
			select {
			case s.promotions <- time.Now().Add(time.Duration(ms) * time.Millisecond):
			case <-time.After(poll.Long):
			}
		}
	}
}
