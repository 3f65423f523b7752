package follow

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
	"pod-agent/internal/topology"
)

const (
	// For the follower to be ready while the source still takes writes, and for the last byte while it does not.
	readyLimit, lastByteLimit = 20 * time.Second, 5 * time.Second
	// For the primary to accept writes in the new term.
	serveLimit = 15 * time.Second
)

// Promotion is the result of Promote.
type Promotion struct {
	Term    config.Term `json:"term"`
	Hold    Hold        `json:"hold"`
	Skipped string      `json:"skipped"` // why a forced promotion may have lost writes; empty: it has the last byte
	Serves  bool        `json:"serves"`  // false: the primary does not accept writes yet
}

// Promote ends a term in which the application holds its writes. Unless it is forced, the application must follow a source, whose
// writes are held first. An error means that the application still holds its writes, unless it says otherwise.
func Promote(ctx context.Context, c *config.Cluster, isForced bool) (Promotion, error) {
	host, err := node.FindPrimary(ctx, c)
	if err != nil {
		return Promotion{}, err
	}
	primary := node.RedisAt(c, host)
	term, err := primary.Term(ctx)
	if err != nil {
		return Promotion{}, err
	}
	result := Promotion{Term: term, Hold: NotHeld}
	if term.HoldsWrites() {
		err = errors.New("the application follows no source")
		if c.FollowsIn(term) {
			result.Hold, err = takeOver(ctx, c, primary, isForced)
		}
		if err != nil && !isForced {
			return Promotion{}, err
		} else if err != nil {
			result.Skipped = err.Error()
		}
		result.Term++
		if err := primary.RaiseTerm(ctx, result.Term); err != nil {
			return Promotion{}, fmt.Errorf("the outcome is open, and the status will show it: %w", err)
		}
	}
	result.Serves = poll.Until(serveLimit, poll.Fast, func() bool { return acceptsWrites(ctx, primary) })
	return result, nil
}

// takeOver holds the writes of the source, and waits until this application has them all.
func takeOver(ctx context.Context, c *config.Cluster, primary node.Redis, isForced bool) (Hold, error) {
	source, err := findSource(ctx, c.Source)
	if err != nil {
		return NotHeld, fmt.Errorf("the source cannot be asked: %w", err)
	} else if !source.info.IsPrimary() {
		return NotHeld, errors.New("the source is a replica, which cannot hold writes: name its primary in the secret")
	}
	// A forced promotion takes place anyway, so the source had better stop.
	if !isForced {
		if err := poll.Retry(readyLimit, poll.Short, func() error { return checkReady(ctx, c, primary, source.info) }); err != nil {
			return NotHeld, err
		}
	}
	hold, undo, err := holdWrites(ctx, source)
	if err != nil {
		return NotHeld, failure.Join(fmt.Errorf("the source does not hold its writes: %w", err), undo())
	}
	if err = waitForLastByte(ctx, c, primary, source); err != nil && !isForced {
		err = failure.Join(err, undo())
	}
	return hold, err
}

// checkReady returns an error unless writes would stand still only for a moment.
func checkReady(ctx context.Context, c *config.Cluster, primary node.Redis, source topology.Info) error {
	info, err := primary.Info(ctx, node.DefaultSections)
	switch {
	case err != nil:
		return err
	case linkOf(info) != LinkUp:
		return fmt.Errorf("the link to the source is %s", linkOf(info))
	case !info.IsPersisted(c):
		return errors.New("the primary is still writing its append-only file")
	case len(info.OnlineUnits(c)) < c.MinReplicas:
		return errors.New("too few replicas are in sync")
	}
	return checkHas(info, source)
}

func waitForLastByte(ctx context.Context, c *config.Cluster, primary node.Redis, held remote) error {
	// By the secret again: a source that has failed over meanwhile takes writes elsewhere.
	last, err := findSource(ctx, c.Source)
	if err != nil {
		return fmt.Errorf("the source cannot be asked: %w", err)
	} else if last.info.RunID != held.info.RunID || !last.info.IsPrimary() {
		return errors.New("the source has another primary by now")
	}
	return poll.Retry(lastByteLimit, poll.Fast, func() error {
		info, err := primary.Info(ctx, node.Replication)
		if err != nil {
			return err
		}
		// As many units must have the last write as any write needs.
		have := poll.Filter(info.OnlineUnits(c), func(host string) bool {
			replica, err := node.RedisAt(c, host).Info(ctx, node.Replication)
			return err == nil && checkHas(replica, last.info) == nil
		})
		if err := checkHas(info, last.info); err != nil || len(have) >= c.MinReplicas {
			return err
		}
		return errors.New("too few replicas have the last write")
	})
}

// checkHas returns an error unless a Redis has all that a source had.
func checkHas(own, source topology.Info) error {
	if own.Stream.History != source.Stream.History {
		return errors.New("the application has no current copy of the source")
	} else if own.Offset < source.Offset {
		return fmt.Errorf("the application is %d bytes behind the source", source.Offset-own.Offset)
	}
	return nil
}

// acceptsWrites returns whether a Redis would acknowledge a write. No reply counts as no.
func acceptsWrites(ctx context.Context, primary node.Redis) bool {
	guard, err := primary.Guard(ctx)
	if err != nil {
		return false
	}
	info, err := primary.Info(ctx, node.Replication)
	return err == nil && info.AcceptsWrites(guard)
}
