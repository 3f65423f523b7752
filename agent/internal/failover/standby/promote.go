package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

const (
	// Timeouts for the standby to catch up before and after the source is fenced.
	readyLimit, lastByteLimit = 20 * time.Second, 5 * time.Second
	// Timeout for the promoted primary to accept writes.
	serveLimit = 15 * time.Second
)

// Promotion is the result of Promote.
type Promotion struct {
	Term    config.Term `json:"term"`
	Hold    Hold        `json:"hold"`
	Skipped string      `json:"skipped"` // why a forced promotion may have lost writes; empty if none were lost
	Checked int64       `json:"checked"` // Unix time at which the fence was verified; 0 if Skipped is set
	Serves  bool        `json:"serves"`  // whether the primary already accepts writes
}

// Promote makes a read-only application writable by starting a new standby epoch. Unless forced, the application must be a
// standby, and its source is fenced first. On error it remains read-only, unless the message states otherwise.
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
	slog.Info("promotion: started", "primary", host, "term", term, "forced", isForced)
	if term.HoldsWrites() {
		err = errors.New("the application does not replicate from a source")
		if c.FollowsIn(term) {
			err = takeOver(ctx, c, primary, isForced, &result)
		}
		if err != nil && !isForced {
			return Promotion{}, err
		} else if err != nil {
			result.Skipped = withoutArguments(err)
			slog.Warn("promotion: forced; writes may be lost", "cause", result.Skipped)
		}
		result.Term++
		if err := primary.RaiseTerm(ctx, result.Term); err != nil {
			return Promotion{}, fmt.Errorf("the outcome is unknown, and the status will show it: %w", err)
		}
		slog.Info("promotion: the primary has the new term", "term", result.Term)
	}
	result.Serves = poll.Until(serveLimit, poll.Fast, func() bool { return acceptsWrites(ctx, primary) })
	slog.Info("promotion: finished", "accepts_writes", result.Serves)
	return result, nil
}

// takeOver fences the source's primary, waits until this application has all its writes, and verifies the fence. All requests go
// to the same server. It sets result.Fence and result.VerifiedAt.
func takeOver(ctx context.Context, c *config.Cluster, primary node.Redis, isForced bool, result *Promotion) error {
	source, err := findPrimary(ctx, c.Source)
	if err != nil {
		return err
	}
	defer files.Release(source)
	slog.Info("promotion: found the primary of the source",
		"address", source.address, "server", source.info.Server, "run_id", source.info.RunID, "offset", source.info.Offset)
	// A forced promotion happens regardless, so fence the source even if the standby is not ready.
	if !isForced {
		if err := retryWhilePassing(readyLimit, poll.Short, func() error { return checkReady(ctx, c, primary, source) }); err != nil {
			return err
		}
		slog.Info("promotion: the application is in sync")
	}
	raised, err := raiseFence(ctx, c, source)
	if err != nil {
		err = fmt.Errorf("the source cannot be fenced: %w", err)
	} else {
		slog.Info("promotion: fenced the source", "fence", raised.hold)
		err = catchUp(ctx, c, primary, source, raised, isForced, result)
	}
	if err != nil && !isForced {
		return errlog.Join(err, lift(raised))
	}
	return err
}

// catchUp waits for the fenced source's last write, and then verifies and extends the fence.
func catchUp(ctx context.Context, c *config.Cluster, primary node.Redis, source remote, raised fence, isForced bool, result *Promotion) error {
	lastByteErr := waitForLastByte(ctx, c, primary, source)
	checked := time.Now()
	err := verify(ctx, source, raised)
	if raised.prolong != nil && (isForced || err == nil && lastByteErr == nil) {
		err = cmp.Or(err, raised.prolong())
	}
	if err != nil {
		return errlog.Join(lastByteErr, err)
	}
	slog.Info("promotion: verified the fence")
	if result.Hold = raised.hold; lastByteErr == nil {
		result.Checked = checked.Unix()
	}
	return lastByteErr
}

func lift(raised fence) error {
	err := raised.lift()
	if err == nil {
		slog.Info("promotion: the source is as it was before")
	}
	return err
}

// retryWhilePassing is like poll.Retry, but stops at the first permanent error.
func retryWhilePassing(limit, pause time.Duration, attempt func() error) (err error) {
	poll.Until(limit, pause, func() bool {
		err = attempt()
		return !isPassing(err) && !errors.As(err, new(*node.RequestError))
	})
	return err
}

// findPrimary connects to the source's primary.
func findPrimary(ctx context.Context, source *config.Source) (remote, error) {
	var replicas onlyReplicas
	// Retry, because behind a load balancer findSource may hit the same replica several times by chance.
	for range mostTries / triesOfOneServer {
		found, err := findSource(ctx, source)
		if err != nil {
			return remote{}, fmt.Errorf("the source cannot be queried: %w", err)
		} else if found.info.IsPrimary() {
			return found, nil
		}
		replicas.history = found.info.Stream.History
		files.Release(found)
	}
	return remote{}, replicas
}

// onlyReplicas is the error for an address that reaches no primary.
type onlyReplicas struct{ history string }

func (onlyReplicas) Error() string {
	return "the address of the source reaches only replicas: name its primary or its Sentinels in the secret"
}

// checkReady returns an error unless the standby is healthy and caught up, so that the write outage will be brief.
func checkReady(ctx context.Context, c *config.Cluster, primary node.Redis, source remote) error {
	info, err := primary.Info(ctx, node.DefaultSections)
	if err != nil {
		return err
	}
	// Each request also keeps the connection from being closed as idle.
	now, err := source.askAgain(ctx)
	if err != nil {
		return fmt.Errorf("the source cannot be queried: %s", err)
	}
	switch {
	case info.FailedCommands > 0:
		return errFailedCommand
	case linkOf(info) != LinkUp:
		return passing("the link to the source is %s", linkOf(info))
	case !info.IsPersisted(c):
		return passing("the primary is still writing its append-only file")
	case len(info.OnlineUnits(c)) < c.MinReplicas:
		return passing("too few replicas are in sync")
	}
	// A replica ignores maxmemory, and a primary would evict keys or refuse writes.
	if err := topology.CheckMemory(info, info.MaxMemory); err != nil {
		return fmt.Errorf("the source has grown: %w", err)
	}
	// Compare with the source's initial offset, because its current offset keeps moving.
	return checkHas(info, topology.Position{History: now.Stream.History, Offset: source.info.Stream.Offset})
}

var errFailedCommand = errors.New("a replicated command has failed, so the data differs from that of the source; see the status")

func waitForLastByte(ctx context.Context, c *config.Cluster, primary node.Redis, fenced remote) error {
	info, err := fenced.askAgain(ctx)
	if err != nil {
		return fmt.Errorf("the source cannot be queried: %w", err)
	}
	last := topology.Position{History: info.Stream.History, Offset: info.Stream.Offset}
	err = retryWhilePassing(lastByteLimit, poll.Fast, func() error {
		info, err := primary.Info(ctx, node.DefaultSections)
		if err != nil {
			return err
		} else if info.FailedCommands > 0 {
			return errFailedCommand
		} else if err := checkHas(info, last); err != nil {
			return err
		}
		// The last write must reach MinReplicas replicas, like any other write.
		have := poll.Filter(info.OnlineUnits(c), func(host string) bool {
			replica, err := node.RedisAt(c, host).Info(ctx, node.Replication)
			return err == nil && checkHas(replica, last) == nil
		})
		if len(have) < c.MinReplicas {
			return passing("too few replicas have the last write")
		}
		return nil
	})
	if err == nil {
		slog.Info("promotion: applied the last byte without an error", "replication_id", last.History, "offset", last.Offset)
	}
	return err
}

// checkHas returns an error unless a Redis has replicated the source's stream up to the given position.
func checkHas(own topology.Info, source topology.Position) error {
	if own.Stream.History != source.History {
		return passing("the application is not in sync with the source")
	} else if own.Stream.Offset < source.Offset {
		return passing("the application is %d bytes behind the source", source.Offset-own.Stream.Offset)
	}
	return nil
}

// verify returns an error if the fence was breached or the source has failed over.
func verify(ctx context.Context, fenced remote, raised fence) error {
	if err := raised.verify(); err != nil {
		return fmt.Errorf("the source cannot be fenced: %w", err)
	}
	if len(fenced.source.Sentinels) > 0 {
		if _, isFailingOver, err := askSentinels(ctx, fenced.source); err != nil {
			return fmt.Errorf("the source cannot be queried: %w", err)
		} else if isFailingOver {
			return errors.New("the Sentinels of the source are failing over")
		}
	}
	now, err := findPrimary(ctx, fenced.source)
	if err != nil {
		return err
	}
	defer files.Release(now)
	if now.info.RunID != fenced.info.RunID {
		return errors.New("the primary of the source has changed")
	}
	return nil
}

// acceptsWrites reports whether a Redis would acknowledge a write. It returns false if the request fails.
func acceptsWrites(ctx context.Context, primary node.Redis) bool {
	guard, err := primary.Guard(ctx)
	if err != nil {
		return false
	}
	info, err := primary.Info(ctx, node.Replication)
	return err == nil && info.AcceptsWrites(guard)
}
