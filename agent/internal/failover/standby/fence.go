package standby

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// FenceMethod is the way in which writes to a source were stopped.
type FenceMethod string

const (
	NotFenced  FenceMethod = "none"
	SelfFenced FenceMethod = "yielded" // the source runs this charm and has made itself read-only
	Guarded    FenceMethod = "guarded" // fenced with min-replicas-to-write
	Paused     FenceMethod = "paused"  // fenced with CLIENT PAUSE

	// The following methods do not block all writes. The agent only checks that no write arrives.
	PartlyGuarded FenceMethod = "partly-guarded" // min-replicas-to-write is set, but does not apply to scripts
	Quiet         FenceMethod = "quiet"          // the source is idle but not fenced
)

const (
	selfFenceTimeout = 10 * time.Second
	// Durations of CLIENT PAUSE on the source. firstPauseTime applies while the standby catches up, and pauseTime afterwards. The
	// first pause is short, so that it soon expires if the promotion is interrupted or the ACL forbids CLIENT UNPAUSE.
	firstPauseTime, pauseTime = 30 * time.Second, 24 * time.Hour
	// The default of min-replicas-max-lag, in seconds. With 0, min-replicas-to-write has no effect.
	defaultMaxLag = 10
)

// fence represents a block on writes to one source server.
type fence struct {
	method FenceMethod
	// verify checks that the server has accepted no write since it was fenced.
	verify func() error
	// lift removes the fence. An error means that the server may still be fenced.
	lift func() error
	// extend prolongs a fence that would expire, such as CLIENT PAUSE. It is nil for permanent fences.
	extend func() error
}

// noFence returns a fence whose verify and lift are no-ops.
func noFence(method FenceMethod) fence { return fence{method: method, verify: noop, lift: noop} }

func noop() error { return nil }

// raiseFence stops writes on the source's primary, with the best method that the source's version and ACL allow. After an error
// the source may be partly fenced, so the caller must still call lift on the result to undo that.
func raiseFence(ctx context.Context, c *config.Cluster, source remote) (fence, error) {
	if source.source.IsThisCharm() {
		return requestSelfFence(ctx, source)
	}
	if source.info.RunsThisCharm {
		// This source cannot be fenced, so only check that no writes arrive. The source runs this charm, and its pod agent would
		// undo min-replicas-to-write or CLIENT PAUSE within a second. That agent can fence the source on request, but only for
		// the user from the get-follower-credentials action. This standby logs in as a different user.
		return awaitQuiet(ctx, c, source, noFence(Quiet), useFollowerCredentials)
	}
	remedy := "give its user +config|get +config|set"
	guardsScripts := topology.ReleaseOf(source.info.Server).GuardsScripts()
	if guardsScripts {
		if raised, err := fenceWithGuard(ctx, source); !node.IsErrorReply(err) {
			return raised, err
		}
	}
	// Avoid CLIENT PAUSE if Sentinels may monitor the source. The pause would block the Sentinels too, and trigger a failover.
	if !mayHaveSentinels(ctx, source) {
		if raised, err := fenceWithPause(ctx, c, source); !node.IsErrorReply(err) {
			return raised, err
		}
		remedy += " or +client|pause"
	}
	if !guardsScripts {
		if raised, err := fenceWithGuard(ctx, source); err == nil {
			raised.method = PartlyGuarded
			return awaitQuiet(ctx, c, source, raised, "upgrade it to 6.2.7 or later, which can refuse the writes of scripts")
		} else if !node.IsErrorReply(err) {
			return raised, err
		}
	}
	return awaitQuiet(ctx, c, source, noFence(Quiet), remedy)
}

const useFollowerCredentials = "put the results of its action get-follower-credentials into the secret, since it runs this charm"

// requestSelfFence asks a source that runs this charm to make itself read-only. Subscribing to config.FenceChannel is the
// request. The source's agent replies on that channel once all its units are read-only, so that a failover cannot undo the fence.
func requestSelfFence(ctx context.Context, source remote) (fence, error) {
	raised := noFence(SelfFenced)
	// The source cannot be told that a promotion has failed, so lift only returns an error. The operator has to make the source
	// writable again.
	raised.lift = func() error { return errors.New("the source may be read-only now; see its status") }
	ctx, cancel := context.WithTimeout(ctx, selfFenceTimeout)
	defer cancel()
	if err := awaitSelfFence(ctx, source); node.HasErrorCode(err, "OOM") {
		return noFence(NotFenced), errors.New("it has reached maxmemory and refuses the request; delete data there, or raise its limit")
	} else if err != nil {
		return raised, fmt.Errorf("it has not confirmed that all its units are read-only; see its status: %w", err)
	}
	return raised, nil
}

func awaitSelfFence(ctx context.Context, source remote) error {
	connection, err := dial(ctx, source.source, source.address)
	if err != nil {
		return errlog.RootCause(err)
	}
	login := [][]string{{"AUTH", source.source.User, source.source.Password}}
	subscription, err := node.OpenSubscription(ctx, connection, login, false, config.FenceChannel)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(subscription)
	defer context.AfterFunc(ctx, func() { files.CloseQuietly(subscription) })()
	if _, err := subscription.Receive(); err != nil {
		return cmp.Or(ctx.Err(), errlog.RootCause(err))
	}
	return nil
}

// fenceWithGuard blocks writes on the source by setting min-replicas-to-write too high to be met. If the returned error is a
// Redis error reply, the source is unchanged.
func fenceWithGuard(ctx context.Context, source remote) (fence, error) {
	raised := noFence(Guarded)
	before, err := source.guardSettings(ctx)
	if err != nil {
		return raised, err
	}
	raisedValue := strconv.Itoa(config.StartGuard)
	// Redis 6 accepts only one setting per CONFIG SET.
	reset := []node.Command{node.ConfigSet(config.GuardSetting, before[config.GuardSetting])}
	isOff := before[config.MaxLagSetting] == "0"
	if isOff {
		reset = append(reset, node.ConfigSet(config.MaxLagSetting, 0))
	}
	raised.lift = func() error { return source.undo(ctx, reset...) }
	if before[config.GuardSetting] == raisedValue {
		raised.lift = func() error {
			return fmt.Errorf("the source stays fenced by an earlier promotion; to use it, set its %s back", config.GuardSetting)
		}
	}
	raised.verify = func() error { return source.checkGuard(ctx) }
	if err := source.client.Do(ctx, node.ConfigSet(config.GuardSetting, raisedValue)...).Err(); err != nil || !isOff {
		return raised, err
	}
	return raised, asPlainError(source.client.Do(ctx, node.ConfigSet(config.MaxLagSetting, defaultMaxLag)...).Err())
}

func (r remote) guardSettings(ctx context.Context) (map[string]string, error) {
	reply, err := r.client.Do(ctx, "CONFIG", "GET", "min-replicas-*").Result()
	return topology.ParsePairs(reply), err
}

// checkGuard returns an error unless the server is still fenced by min-replicas-to-write.
func (r remote) checkGuard(ctx context.Context) error {
	now, err := r.guardSettings(ctx)
	if err == nil && (now[config.GuardSetting] != strconv.Itoa(config.StartGuard) || now[config.MaxLagSetting] == "0") {
		err = fmt.Errorf("its %s is %q, not %d: stop whatever manages that setting", config.GuardSetting, now[config.GuardSetting], config.StartGuard)
	}
	return err
}

// fenceWithPause runs CLIENT PAUSE WRITE on the source. If the returned error is a Redis error reply, the source is unchanged.
func fenceWithPause(ctx context.Context, c *config.Cluster, source remote) (raised fence, err error) {
	pauseFor := func(length time.Duration) error {
		return source.client.Do(ctx, "CLIENT", "PAUSE", length.Milliseconds(), "WRITE").Err()
	}
	raised = noFence(Paused)
	raised.lift = func() error { return source.undo(ctx, node.Command{"CLIENT", "UNPAUSE"}) }
	if err := pauseFor(firstPauseTime); err != nil {
		return raised, err
	}
	// Redis does not report whether it is paused, so watch for writes instead.
	raised.verify, err = noWritesFromNow(ctx, c, source, "find out what cancels its CLIENT PAUSE")
	raised.extend = func() error {
		if err := cmp.Or(pauseFor(pauseTime), raised.verify()); err != nil {
			return fmt.Errorf("the source cannot be fenced: %w", err)
		}
		return nil
	}
	return raised, asPlainError(err)
}

// asPlainError converts a Redis error reply to an ordinary error. raiseFence treats an error reply as "the source is unchanged",
// and tries the next fencing method. So a method that has already changed the source must convert its errors.
func asPlainError(err error) error {
	if node.IsErrorReply(err) {
		return errors.New(err.Error())
	}
	return err
}

// mayHaveSentinels reports whether Sentinels may be monitoring the source. It returns false only if no Sentinels are configured
// and the __sentinel__:hello channel is known to have no subscribers.
func mayHaveSentinels(ctx context.Context, source remote) bool {
	if len(source.source.Sentinels) > 0 {
		return true
	} else if source.info.Channels == 0 {
		return false
	}
	subscribers, err := source.client.PubSubNumSub(ctx, config.HelloChannel).Result()
	return err != nil || subscribers[config.HelloChannel] > 0
}

// awaitQuiet watches the source for Limits.QuietPeriod and fails if a write arrives. leaky is a fence that cannot block all
// writes. The result is a copy of leaky whose verify function also fails if a write arrives later.
func awaitQuiet(ctx context.Context, c *config.Cluster, source remote, leaky fence, remedy string) (fence, error) {
	noWrites, err := noWritesFromNow(ctx, c, source, "stop its writers, or "+remedy)
	if err != nil {
		return leaky, err
	}
	raised := leaky
	raised.verify = func() error { return cmp.Or(noWrites(), leaky.verify()) }
	poll.Until(c.Limits.QuietPeriod, poll.Long, func() bool {
		err = raised.verify()
		return err != nil
	})
	return raised, err
}

// noWritesFromNow returns a check that fails if the source has accepted a write since this call.
func noWritesFromNow(ctx context.Context, c *config.Cluster, source remote, remedy string) (func() error, error) {
	writes, err := writeCommands(ctx, c)
	if err != nil {
		return nil, err
	}
	last, err := source.activity(ctx, writes)
	return func() error {
		now, err := source.activity(ctx, writes)
		if err != nil {
			return err
		} else if now.HasWritesSince(last) {
			return errors.New("it still receives writes: " + remedy)
		}
		last = now
		return nil
	}, err
}
