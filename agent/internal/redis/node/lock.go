package node

import (
	"context"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// The handover lock prevents concurrent switchovers. An agent holds the lock by subscribing to a Pub/Sub channel on the primary,
// so Redis releases the lock when that agent disconnects. Similarly, an agent marks its pod as stopping by subscribing to another
// channel on the local Redis.

const (
	// The holder of the handover lock sends a PING every pingInterval. If no PING arrives for silenceLimit, the holder's pod is
	// assumed to be gone.
	pingInterval = 500 * time.Millisecond
	silenceLimit = 3 * time.Second

	replacementChannel = "redis-k8s:replace-aof"
	suspensionChannel  = "redis-k8s:suspend-aof"
)

// isSubscribed reports whether a channel has a subscriber.
func (r Redis) isSubscribed(ctx context.Context, channel string) (bool, error) {
	counts, err := Ask[[]any](ctx, r.Server, Command{"PUBSUB", "NUMSUB", channel})
	return hasSubscriber(counts, channel), err
}

// IsStopping reports whether this server is still running in a terminating pod. It returns false if the request fails.
func (r Redis) IsStopping(ctx context.Context) bool {
	return r.HasSubscriber(ctx, config.StoppingChannel)
}

// AnnounceReplacement shows the other units that this Redis is replacing its AOF, until end is called. Call end even after an error.
func (r Redis) AnnounceReplacement(ctx context.Context) (end func(), err error) {
	// No agent counts a client of this name as a holder of the handover lock.
	return r.Subscribe(ctx, replacementChannel, config.StoppingChannel)
}

// AnnounceSuspension is like AnnounceReplacement, for topology.Redis.HasSuspendedAOF.
func (r Redis) AnnounceSuspension(ctx context.Context) (end func(), err error) {
	return r.Subscribe(ctx, suspensionChannel, config.StoppingChannel)
}

// IsReplacingAOF reports whether this Redis has announced that. It returns true if a running Redis does not answer.
func (r Redis) IsReplacingAOF(ctx context.Context) bool {
	subscribed, err := r.isSubscribed(ctx, replacementChannel)
	return subscribed || err != nil && !IsConnRefused(err)
}

// DelaysExit reports whether the pod agent is delaying Redis's shutdown in a terminating pod. Other Pebble services call
// DelaysExit when they get SIGTERM. The Redis service may get SIGTERM slightly later than the caller, so DelaysExit polls for up
// to a second.
func (r Redis) DelaysExit(ctx context.Context) (isStopping bool) {
	poll.Until(time.Second, poll.Short, func() bool {
		err := r.Ping(ctx)
		isStopping = r.IsStopping(ctx)
		return isStopping || IsConnRefused(err)
	})
	return isStopping
}

// LockHolders counts the clients that hold the handover lock on this Redis. A client is not counted if its name equals the except
// argument, or if its connection is older than Limits.LockTTL.
func (r Redis) LockHolders(ctx context.Context, except string) (int, error) {
	if subscribed, err := r.isSubscribed(ctx, config.HandoverChannel); err != nil || !subscribed {
		return 0, err
	}
	clients, err := r.Clients(ctx, Subscribers)
	return r.countHolders(clients, except), err
}

func (r Redis) countHolders(clients []topology.Client, except string) (holders int) {
	for _, each := range clients {
		counts := each.Name != config.StoppingChannel && each.Name != except
		if each.User == r.cluster.User && counts && each.Age <= r.cluster.Limits.LockTTL {
			holders++
		}
	}
	return holders
}

// IsLocked reports whether the handover lock is held. It returns true if the request fails.
func (r Redis) IsLocked(ctx context.Context) bool {
	holders, err := r.LockHolders(ctx, config.StoppingChannel)
	return err != nil || holders > 0
}

// LockHandover takes the handover lock on this Redis, or fails if the lock is already held. Two concurrent attempts may both
// fail.
func (r Redis) LockHandover(ctx context.Context, except string) (release func(), err error) {
	errHeld := fmt.Errorf("another handover from %s is in progress", r.Host)
	holders, err := r.LockHolders(ctx, except)
	if err != nil {
		return nil, fmt.Errorf("check the handover lock: %w", err)
	} else if holders > 0 {
		return nil, errHeld
	}
	release, subscribeErr := r.Subscribe(ctx, config.HandoverChannel, config.HandoverChannel)
	holders, err = r.LockHolders(ctx, except)
	// This agent has the lock if it is the only subscriber. Check subscribeErr too: if the subscription failed, the only
	// subscriber could be another agent.
	if subscribeErr == nil && err == nil && holders == 1 {
		return release, nil
	}
	release()
	if err := errlog.Join(subscribeErr, err); err != nil {
		return nil, fmt.Errorf("take the handover lock: %w", err)
	}
	return nil, errHeld
}

// staleHolders returns the lock holders that have stopped sending PINGs: a lost pod's connection stays open for minutes. It skips
// the subscribers of other channels.
func (r Redis) staleHolders(clients []topology.Client) (stale []topology.Client) {
	for _, each := range clients {
		isAgent := each.Name == config.HandoverChannel || each.Name == config.WithdrawalName
		if each.User == r.cluster.User && isAgent && each.Idle > silenceLimit {
			stale = append(stale, each)
		}
	}
	return stale
}
