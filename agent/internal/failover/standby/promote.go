package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

const (
	// readyTimeout limits the wait for the standby to catch up while the source still accepts writes. lastByteTimeout limits the
	// wait for the remaining writes once the source is fenced.
	readyTimeout, lastByteTimeout = 20 * time.Second, 5 * time.Second
	// Timeout for the promoted primary to accept writes.
	serveTimeout = 15 * time.Second
)

// Promotion is the result of a standby promotion. Outside this package, a "promotion" alone is that of a replica.
type Promotion struct {
	StandbyEpoch  config.StandbyEpoch `json:"standbyEpoch"`
	Fence         FenceMethod         `json:"fence"`
	Skipped       string              `json:"skipped"`       // why a forced promotion may have lost writes; empty if none were lost
	VerifiedAt    int64               `json:"verifiedAt"`    // Unix time at which the fence was verified; 0 if Skipped is set
	AcceptsWrites bool                `json:"acceptsWrites"` // whether the primary already accepts writes
}

// Promote makes a read-only application writable. It increments the standby epoch, a counter that determines whether the
// application is read-only.
//
// The application must be a standby, and Promote first stops writes on the standby's source. If isForced is set, Promote
// continues even if these conditions are not met. After an error the application is still read-only, unless the error says that
// the outcome is unknown.
func Promote(ctx context.Context, c *config.Cluster, isForced bool) (Promotion, error) {
	host, err := node.FindPrimary(ctx, c)
	if err != nil {
		return Promotion{}, err
	}
	primary := node.RedisAt(c, host)
	epoch, err := primary.StandbyEpoch(ctx)
	if err != nil {
		return Promotion{}, err
	}
	result := Promotion{StandbyEpoch: epoch, Fence: NotFenced}
	slog.Info("standby promotion: started", "primary", host, "term", epoch, "forced", isForced)
	if epoch.IsReadOnly() {
		err = errors.New("the application does not replicate from a source")
		if c.IsStandbyIn(epoch) {
			err = takeOver(ctx, c, primary, isForced, &result)
		}
		if err != nil && !isForced {
			return Promotion{}, err
		} else if err != nil {
			result.Skipped = withoutArguments(err)
			slog.Warn("standby promotion: forced; writes may be lost", "cause", result.Skipped)
		}
		result.StandbyEpoch++
		if err := primary.RaiseStandbyEpoch(ctx, result.StandbyEpoch); err != nil {
			return Promotion{}, fmt.Errorf("the outcome is unknown, and the status will show it: %w", err)
		}
		slog.Info("standby promotion: the primary has the new term", "term", result.StandbyEpoch)
	}
	result.AcceptsWrites = poll.Until(serveTimeout, poll.Fast, func() bool { return acceptsWrites(ctx, primary) })
	slog.Info("standby promotion: finished", "accepts_writes", result.AcceptsWrites)
	return result, nil
}

// takeOver fences the source's primary, waits until this application has all of the source's writes, and verifies the fence.
// These steps share one connection, so that they reach the same source server. It sets result.Fence and result.VerifiedAt.
func takeOver(ctx context.Context, c *config.Cluster, primary node.Redis, isForced bool, result *Promotion) error {
	source, err := findPrimary(ctx, c.Source)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(source)
	slog.Info("standby promotion: found the primary of the source",
		"address", source.address, "server", source.info.Server, "run_id", source.info.RunID, "offset", source.info.Offset)
	// Skip the readiness check in a forced promotion, which goes ahead anyway and should still try to fence the source.
	if !isForced {
		if err := retryTransient(readyTimeout, poll.Short, func() error { return checkReady(ctx, c, primary, source) }); err != nil {
			return err
		}
		slog.Info("standby promotion: the application is in sync")
	}
	raised, err := raiseFence(ctx, c, source)
	if err != nil {
		err = fmt.Errorf("the source cannot be fenced: %w", err)
	} else {
		slog.Info("standby promotion: fenced the source", "fence", raised.method)
		err = catchUp(ctx, c, primary, source, raised, isForced, result)
	}
	if err != nil && !isForced {
		return errlog.Join(err, lift(raised))
	}
	return err
}

// catchUp waits until the standby has the source's last write. It then verifies that the source is still fenced, and prolongs the
// fence if it is one that expires.
func catchUp(ctx context.Context, c *config.Cluster, primary node.Redis, source remote, raised fence, isForced bool, result *Promotion) error {
	lastByteErr := waitForLastByte(ctx, c, primary, source)
	checked := time.Now()
	err := verify(ctx, source, raised)
	if raised.extend != nil && (isForced || err == nil && lastByteErr == nil) {
		err = cmp.Or(err, raised.extend())
	}
	if err != nil {
		return errlog.Join(lastByteErr, err)
	}
	slog.Info("standby promotion: verified the fence")
	if result.Fence = raised.method; lastByteErr == nil {
		result.VerifiedAt = checked.Unix()
	}
	return lastByteErr
}

func lift(raised fence) error {
	err := raised.lift()
	if err == nil {
		slog.Info("standby promotion: the source is as it was before")
	}
	return err
}

// retryTransient is like poll.Retry, but stops at the first permanent error.
func retryTransient(limit, pause time.Duration, attempt func() error) (err error) {
	poll.Until(limit, pause, func() bool {
		err = attempt()
		return !isTransient(err) && !errors.As(err, new(*node.RequestError))
	})
	return err
}

// findPrimary connects to the source's primary.
func findPrimary(ctx context.Context, source *config.Source) (remote, error) {
	var replicas onlyReplicas
	// Retry, because behind a load balancer findSource may hit the same replica several times by chance.
	for range maxTries / singleServerTries {
		found, err := findSource(ctx, source)
		if err != nil {
			return remote{}, fmt.Errorf("the source cannot be queried: %w", err)
		} else if found.info.IsPrimary() {
			return found, nil
		}
		replicas.replID = found.info.Stream.ReplID
		files.CloseQuietly(found)
	}
	return remote{}, replicas
}

// onlyReplicas is the error for an address that reaches no primary.
type onlyReplicas struct{ replID string }

func (onlyReplicas) Error() string {
	return "the address of the source reaches only replicas: name its primary or its Sentinels in the secret"
}

// checkReady returns an error unless the standby is healthy and caught up, so that the write outage will be brief.
func checkReady(ctx context.Context, c *config.Cluster, primary node.Redis, source remote) error {
	info, err := primary.Info(ctx, node.DefaultSections)
	if err != nil {
		return err
	}
	// Querying the source on every attempt also stops the source from closing this connection as idle.
	now, err := source.queryInfo(ctx)
	if err != nil {
		return fmt.Errorf("the source cannot be queried: %s", err)
	}
	switch {
	case info.FailedCommands > 0:
		return errFailedCommand
	case linkOf(info) != LinkUp:
		return transientf("the link to the source is %s", linkOf(info))
	case !info.IsPersisted(c):
		return transientf("the primary is still writing its append-only file")
	case len(info.OnlineUnits(c)) < c.MinReplicas:
		return transientf("too few replicas are in sync")
	}
	// Redis ignores maxmemory while it replicates. If the data exceeds it, Redis would evict keys or refuse writes once promoted.
	if err := topology.CheckMemory(info, info.MaxMemory); err != nil {
		return fmt.Errorf("the source has grown: %w", err)
	}
	// Compare with the offset that the source had at connection time. The source still accepts writes, so the standby might never
	// reach its current offset.
	return checkReached(info, topology.Position{ReplID: now.Stream.ReplID, Offset: source.info.Stream.Offset})
}

var errFailedCommand = errors.New("a replicated command has failed, so the data differs from that of the source; see the status")

func waitForLastByte(ctx context.Context, c *config.Cluster, primary node.Redis, fenced remote) error {
	info, err := fenced.queryInfo(ctx)
	if err != nil {
		return fmt.Errorf("the source cannot be queried: %w", err)
	}
	last := topology.Position{ReplID: info.Stream.ReplID, Offset: info.Stream.Offset}
	err = retryTransient(lastByteTimeout, poll.Fast, func() error {
		info, err := primary.Info(ctx, node.DefaultSections)
		if err != nil {
			return err
		} else if info.FailedCommands > 0 {
			return errFailedCommand
		} else if err := checkReached(info, last); err != nil {
			return err
		}
		// The last write must reach MinReplicas replicas, like any other write.
		have := poll.Filter(info.OnlineUnits(c), func(host string) bool {
			replica, err := node.RedisAt(c, host).Info(ctx, node.Replication)
			return err == nil && checkReached(replica, last) == nil
		})
		if len(have) < c.MinReplicas {
			return transientf("too few replicas have the last write")
		}
		return nil
	})
	if err == nil {
		slog.Info("standby promotion: applied the last byte without an error", "replication_id", last.ReplID, "offset", last.Offset)
	}
	return err
}

// checkReached returns an error unless a Redis server has replicated the source's stream up to the given position.
func checkReached(own topology.Info, source topology.Position) error {
	if own.Stream.ReplID != source.ReplID {
		return transientf("the application is not in sync with the source")
	} else if own.Stream.Offset < source.Offset {
		return transientf("the application is %d bytes behind the source", source.Offset-own.Stream.Offset)
	}
	return nil
}

// verify returns an error if the fence was breached or the source has failed over.
func verify(ctx context.Context, fenced remote, raised fence) error {
	if err := raised.verify(); err != nil {
		return fmt.Errorf("the source cannot be fenced: %w", err)
	}
	if len(fenced.source.Sentinels) > 0 {
		if _, isFailingOver, err := querySentinels(ctx, fenced.source); err != nil {
			return fmt.Errorf("the source cannot be queried: %w", err)
		} else if isFailingOver {
			return errors.New("the Sentinels of the source are failing over")
		}
	}
	now, err := findPrimary(ctx, fenced.source)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(now)
	if now.info.RunID != fenced.info.RunID {
		return errors.New("the primary of the source has changed")
	}
	return nil
}

// acceptsWrites reports whether a Redis server would acknowledge a write. It returns false if the request fails.
func acceptsWrites(ctx context.Context, primary node.Redis) bool {
	guard, err := primary.Guard(ctx)
	if err != nil {
		return false
	}
	info, err := primary.Info(ctx, node.Replication)
	return err == nil && info.AcceptsWrites(guard)
}
