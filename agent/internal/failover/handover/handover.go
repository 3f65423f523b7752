// Package handover replaces a primary without losing a write.
package handover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Handover is a coordinated failover. It makes the target the only eligible replica, pauses writes until the target has caught
// up, sends SENTINEL FAILOVER, redirects the clients, and demotes the old primary. See tryTarget, and hold for the target.
type Handover struct {
	// StoppingSince is when the source's pod began to terminate, if it has. Prepare sets the latest possible time.
	StoppingSince time.Time

	cluster    *config.Cluster
	source     string              // host of the current primary
	redis      node.Redis          // client for the current primary
	candidates []string            // replicas that could take over
	targets    []string            // the candidates to try
	responsive []string            // the other hosts whose Sentinels replied to Prepare
	sentinels  []topology.Sentinel // the replies to Prepare
	isStopping bool                // the source's pod was terminating at Prepare
	tried      []string
	noReplies  int       // consecutive unanswered requests to the Sentinel that runs the failover
	savedGuard int       // the primary's min-replicas-to-write before the handover
	pausedAt   time.Time // zero until this attempt pauses writes
	failures   errlog.Log

	releaseHooks func()   // ends holdHooks
	services     []string // hosts of the primary's Services, besides that of the application

	hasDisconnected atomic.Bool // the clients of the old primary, which would otherwise read stale data
	workers         workers

	finalOffset int   // of the paused primary
	unelectable error // why failover-quorum would let none of the targets accept writes; nil if it would
}

// ErrOutcomeUnknown means that the handover has neither been completed nor left everything as it was.
var ErrOutcomeUnknown = errors.New("the outcome of the handover is not known yet")

const (
	// A Sentinel counts as gone after this many consecutive unanswered requests.
	maxNoReplies = 3

	guardNotRestored = "handover: the write guard of the target is not restored yet; its own agent will do that"
	notEligibleYet   = "handover: a replica is not eligible again yet; its own agent will do that"

	// noPing is a repl-ping-replica-period so long that the primary stops sending PINGs. Each PING advances the replication
	// offset. A replica that received one more PING than the promoted replica would be ahead of it and need a full sync.
	noPing = 1_000_000_000

	// The handover tries to request the failover when Sentinel's last INFO reply from the target is between these two ages.
	// Sentinel sends INFO once a second, so the next INFO comes just after the promotion and detects it at once.
	// Sentinel promotes in the third run of its timer, which takes 50 to 100 ms. The second must not be late enough for the INFO.
	minInfoAgeMS, maxInfoAgeMS = 750, 830
)

// Execute takes the handover lock and moves the primary role from host source to one of the hosts in wanted. If wanted is empty,
// any replica may be chosen.
func Execute(ctx context.Context, c *config.Cluster, source string, wanted ...string) error {
	release, err := sourceRedis(c, source).LockHandover(ctx, config.StoppingChannel)
	if err != nil {
		return err
	}
	defer release()
	h, err := Prepare(ctx, c, source, wanted...)
	if err != nil {
		return err
	}
	// A lost election would stop writes, and a Sentinel in TILT mode would delay the failover, so fail and let the caller retry
	// later. A stopping pod cannot retry, so it skips these checks by calling Run directly.
	if h.unelectable != nil {
		return h.unelectable
	}
	if h.isInTilt(h.chooseExecutor(h.targets)) {
		return errors.New("the Sentinel of each replica that could take over is in TILT mode")
	}
	return h.Run(ctx)
}

// Run tries the targets in order until a handover succeeds. Targets with the primary's Redis version come first. Within that
// order, low unit numbers are preferred, because a rolling update restarts them last. Several attempts may be needed, because an
// update or a node drain can stop a pod that takes part in the failover.
//
// The caller holds the handover lock and logs the error. Run ignores the cancellation of ctx, because stopping halfway would
// leave writes blocked on the primary.
func (h *Handover) Run(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	errlog.Warn(h.unelectable, "handover: continuing, although the new primary may refuse writes")
	// Avoid targets that have just started: a user-created Service may not route to a pod until Kubernetes marks it ready.
	remaining := poll.Filter(h.targets, func(host string) bool { return !h.isNew(ctx, host) })
	if len(remaining) == 0 {
		remaining = h.targets
	}
	for {
		if info, err := h.redis.Info(ctx, node.Replication); err != nil {
			return fmt.Errorf("%s does not answer as the primary: %w", config.ShortName(h.source), err)
		} else if !info.IsPrimary() {
			return fmt.Errorf("%s is no longer the primary", config.ShortName(h.source))
		} else if info.ReplicatesSource {
			// This application is a standby: its primary replicates from an external Redis. CLIENT PAUSE does not stop
			// replicated writes, so stop replicating. The new primary will reconnect to the external Redis.
			if err := h.redis.TakeMasterRole(ctx); err != nil {
				return err
			}
		}
		target, executor := remaining[0], h.chooseExecutor(remaining)
		if h.isInTilt(executor) {
			slog.Warn("handover: the only usable Sentinel is in TILT mode; the failover may be delayed", "sentinel", executor)
		}
		err := h.tryTarget(ctx, target, executor)
		if err == nil || errors.Is(err, ErrOutcomeUnknown) {
			return err
		}
		// The attempt set replica-priority 0 on the other candidates. Undo that, so that Sentinel can fail over if the primary
		// stops.
		h.restorePriorities(ctx, config.Without(h.candidates, target), h.source)
		if !h.cluster.HasGuard() {
			h.makeIneligible(ctx, target)
		}
		h.failures.Record(node.RedisAt(h.cluster, target).SetGuard(ctx, h.cluster.MinReplicas), guardNotRestored)
		// Choose the host to leave out of the next attempt. If the Sentinel chosen for the failover did not respond, leave out
		// that Sentinel's host. Otherwise leave out the target.
		failed := target
		if h.noReplies > 0 {
			failed = executor
			h.tried = append(h.tried, executor)
		}
		if remaining = config.Without(remaining, failed); len(remaining) == 0 {
			return err
		}
		slog.Warn("handover: this attempt has failed; trying again", "target", target, "error", err)
	}
}

// chooseExecutor returns the host whose Sentinel will run the failover. That Sentinel will be the slowest to report the new
// primary. Clients tend to query the first unit's Sentinel, so the last host in targets is preferred.
//
// The next target, targets[0], comes last. If its pod were cut off with both the promotion and the only Sentinel that knows of it,
// the old primary would resume, and lose its writes when that Sentinel returns.
func (h *Handover) chooseExecutor(targets []string) string {
	hosts := append(config.Without(h.candidates, h.tried...), targets[len(targets)-1])
	slices.Reverse(hosts)
	hosts = append(config.Without(hosts, targets[0]), targets[0])
	return append(control.Executors(h.source, hosts, h.sentinels), hosts[0])[0] // tryTarget checks the Sentinel again.
}

func (h *Handover) isInTilt(host string) bool {
	return slices.ContainsFunc(h.sentinels, func(s topology.Sentinel) bool { return s.Host == host && s.IsInTilt })
}

// isNew reports whether the Redis server on host has just started. It returns true if the request fails.
func (h *Handover) isNew(ctx context.Context, host string) bool {
	info, _ := node.RedisAt(h.cluster, host).Info(ctx, node.General) // On error, the uptime is 0.
	return info.Uptime < h.cluster.Limits.ReadinessDelay
}

// tryTarget hands over to one replica. If it fails, the primary has not changed, unless the error is ErrOutcomeUnknown.
func (h *Handover) tryTarget(ctx context.Context, target, executor string) error {
	c := h.cluster
	sentinel := node.SentinelAt(c, executor)
	slog.Info("handover: started", "source", h.source, "target", target)
	h.tried = append(h.tried, target)
	h.noReplies = 0
	savedGuard, guardErr := h.redis.Guard(ctx)
	if guardErr != nil {
		return fmt.Errorf("the write guard cannot be read: %w", guardErr)
	}
	h.savedGuard, h.pausedAt = savedGuard, time.Time{}
	// Set replica-priority 0 on the other replicas, and note which of them respond. The handover later waits only for these
	// replicas to catch up. Waiting for an unresponsive replica would prolong the write pause.
	present := poll.Filter(c.Others(target, h.source), func(host string) bool { return h.makeIneligible(ctx, host) })
	if !c.HasGuard() {
		if err := h.offerTarget(ctx, target); err != nil {
			return fmt.Errorf("the target cannot be made eligible: %w", err)
		}
	}
	held, err := h.lockTarget(ctx, target, executor)
	if err != nil {
		return fmt.Errorf("the handover lock of the target cannot be taken: %w", err)
	}
	defer held.end(ctx)
	h.releaseHooks = h.holdHooks(ctx, append(present, target, h.source))
	defer h.releaseHooks()
	promotesOnly := func(s topology.Sentinel) error { return h.checkPromotesOnly(s, target) }
	if err := h.waitForSentinel(ctx, sentinel, promotesOnly); err != nil {
		return fmt.Errorf("the %s is not ready: %w", sentinel, err)
	}
	h.prepareServices(ctx, sentinel, target)
	isDue := func(s topology.Sentinel) error { return h.checkTiming(s, target) }
	if err := h.waitForSentinel(ctx, sentinel, isDue); err != nil {
		slog.Info("handover: no good moment for the failover; continuing", "reason", err)
		if err := h.queryReady(ctx, sentinel, target); err != nil {
			return h.abort(ctx, fmt.Errorf("the %s is not ready: %w", sentinel, err))
		}
	}

	h.pausedAt = poll.Now()
	if err := h.pauseWrites(ctx); err != nil {
		return h.abort(ctx, fmt.Errorf("writes cannot be paused: %w", err))
	}
	if !poll.Until(c.Limits.CatchUpTimeout, poll.Fast, func() bool { return h.haveCaughtUp(ctx, target, present) }) {
		if _, err := h.checkCaughtUp(ctx, target); err != nil {
			return h.abort(ctx, fmt.Errorf("%s did not catch up in time: %w", config.ShortName(target), err))
		}
	}
	if err := held.begin(ctx); err != nil {
		return h.abort(ctx, fmt.Errorf("the target cannot be paused: %w", err))
	}
	// Check again: a replica that has just started may have become eligible meanwhile, and may lack writes that the target has.
	if err := h.queryReady(ctx, sentinel, target); err != nil {
		return h.abort(ctx, fmt.Errorf("the %s reports another state: %w", sentinel, err))
	}
	// Check again that the target is not stopping: pods that are deleted together get SIGTERM a moment apart.
	if node.RedisAt(c, target).IsStopping(ctx) {
		return h.abort(ctx, errStopping(target))
	}
	brief, cancel := h.beforePauseCanEnd(ctx)
	defer cancel()
	if err := h.redis.CheckSuspendedAt(brief, h.finalOffset); err != nil {
		return h.abort(ctx, fmt.Errorf("%s may accept writes: %w", config.ShortName(h.source), err))
	}
	asked, err := node.RequestFailover(brief, c, executor)
	if err != nil {
		if node.IsConnRefused(err) {
			h.noReplies++ // The next attempt needs another Sentinel, not another target.
		}
		return h.abort(ctx, err)
	}
	slog.Info("handover: a Sentinel was asked to fail over", "sentinel", executor, "target", target, "answer", asked.Answer())
	held.watchSentinels(ctx)
	chosen, isSettled := h.waitForOutcome(ctx, sentinel)
	if !isSettled {
		// Undo nothing: the target may be promoted and accept writes that the other replicas lack, so they must keep priority 0.
		// The old primary's own agent will end the write pause.
		return fmt.Errorf("%w: the %s was asked to fail over to %s (%s), and has named no new primary within %s",
			ErrOutcomeUnknown, sentinel, config.ShortName(target), asked.Answer(), config.SentinelWait)
	}
	if chosen == h.source && c.FailoverQuorum != "" && held.target.IsPrimary(ctx) {
		// Its election goes on, so both stay fenced until their agents know the result.
		h.savedGuard = config.StartGuard
		return h.abort(ctx, fmt.Errorf("%w: the %s has forgotten that it promoted %s", ErrOutcomeUnknown, sentinel, config.ShortName(target)))
	} else if chosen == h.source {
		return h.abort(ctx, fmt.Errorf("the %s aborted the failover", sentinel))
	}
	slog.Info("handover: a replica is promoted", "primary", chosen, "paused", poll.Since(h.pausedAt).Round(time.Millisecond))
	return h.finish(ctx, chosen, held)
}

// beforePauseCanEnd limits a step that replaces the old primary, together with the check of its pause. If this process stalls,
// the primary's own agent ends the pause, but it keeps the fence for longer than this.
func (h *Handover) beforePauseCanEnd(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithDeadline(ctx, poll.Now().Add(2*h.redis.ReplyTimeout()))
}

// offerTarget makes eligible a replica that no write guard counts, once it has the writes so far.
func (h *Handover) offerTarget(ctx context.Context, target string) error {
	end, err := h.redis.Info(ctx, node.Replication)
	if err == nil {
		err = poll.Retry(h.cluster.Limits.SyncTimeout, poll.Fast, func() error { return h.checkPromotable(ctx, target, h.source, end.Stream) })
	}
	if err != nil {
		return err
	}
	return node.RedisAt(h.cluster, target).SetPriority(ctx, config.Eligible)
}

// finish completes a handover by making the other nodes promotable replicas of the new primary. The old primary is demoted last,
// after clients have been redirected. Because the old primary misses new writes in the meantime, it gets replica-priority 0
// until it has caught up.
func (h *Handover) finish(ctx context.Context, primary string, held *hold) error {
	// Skip the targets of failed attempts, which may be down. Their own agents will restore their replica-priority.
	others := config.Without(h.candidates, append(h.tried, primary)...)
	var group poll.Group
	var isHeld bool // The agents then decide which replica is eligible.
	group.Go(func() {
		if primary == held.target.Host {
			isHeld = !held.release(ctx, others)
		} else {
			h.workers.disconnect(ctx, h.redis)
			h.disconnectClients(ctx) // Nothing holds the writes of that replica.
		}
		if held.end(ctx); !isHeld {
			poll.Each(others, func(host string) { h.makeEligible(ctx, host, primary) })
		}
	})

	priority, err := h.redis.Priority(ctx)
	wasEligible := err == nil && priority != config.NotEligible
	h.makeIneligible(ctx, h.source)
	var isDemoting atomic.Bool
	var demoteErr error
	demote := func() {
		if !isDemoting.Swap(true) {
			demoteErr = h.demote(ctx, primary)
		}
	}
	// Sentinel sees the priority of the old primary only after the demotion. That must come before it replaces the new primary.
	group.Go(func() {
		for !isDemoting.Load() && node.RedisAt(h.cluster, primary).IsPrimary(ctx) {
			poll.Sleep(poll.Short)
		}
		demote()
	})
	h.redirectClients(ctx, primary, append(config.Without(h.responsive, h.tried...), primary, h.source))
	demote()
	h.releaseHooks()
	group.Wait()
	if demoteErr != nil && h.redis.IsPrimary(ctx) {
		return fmt.Errorf("%w: %s is not demoted: %w", ErrOutcomeUnknown, config.ShortName(h.source), demoteErr)
	}
	errlog.Warn(demoteErr, "handover: the old primary cannot be demoted")
	slog.Info("handover: done", "primary", primary)

	h.failures.Record(h.restoreGuard(ctx, primary), guardNotRestored)
	if wasEligible && !isHeld && !h.redis.IsStopping(ctx) {
		h.restorePriorities(ctx, []string{h.source}, primary)
	}
	return nil
}

// demote makes the old primary a replica of the new one, unless it may have accepted writes since this handover paused it.
func (h *Handover) demote(ctx context.Context, primary string) error {
	brief, cancel := h.beforePauseCanEnd(ctx)
	defer cancel()
	err := h.redis.CheckSuspendedAt(brief, h.finalOffset)
	if err == nil {
		err = h.redis.Demote(brief, primary)
	}
	h.hasDisconnected.Store(true)
	if !h.redis.IsReplica(ctx) {
		return err
	}
	h.resumeWrites(ctx, h.redis.SetGuard) // Also if Sentinel or its own agent was first.
	return nil
}

// makeEligible waits until the replica on host is in sync with the new primary, and then restores its replica-priority. The
// primary's min-replicas-to-write is restored before the priority. While min-replicas-to-write is 0, a replica can miss any
// number of writes, so promoting the replica would be unsafe.
func (h *Handover) makeEligible(ctx context.Context, host, primary string) {
	poll.Until(redirectLimit, poll.Fast, func() bool {
		info, err := node.RedisAt(h.cluster, host).Info(ctx, node.Replication)
		return err != nil || info.IsInSyncWith(primary)
	})
	h.failures.Record(h.restoreGuard(ctx, primary), guardNotRestored)
	h.restorePriorities(ctx, []string{host}, primary)
}

// makeIneligible sets a replica's priority to 0 and reports whether that succeeded.
func (h *Handover) makeIneligible(ctx context.Context, host string) bool {
	err := node.RedisAt(h.cluster, host).SetPriority(ctx, config.NotEligible)
	h.failures.Record(err, "handover: a replica cannot be made ineligible; continuing", "replica", host)
	return err == nil
}

// restoreGuard raises the new primary's min-replicas-to-write to its number of online replicas, up to MinReplicas. It first waits
// up to SyncTimeout for enough replicas to connect.
func (h *Handover) restoreGuard(ctx context.Context, primary string) error {
	c, redis, online := h.cluster, node.RedisAt(h.cluster, primary), 0
	expected := len(h.candidates) // The old primary takes the place of the target.
	if h.isStopping {
		expected--
	}
	var err error
	poll.Until(c.Limits.SyncTimeout, poll.Fast, func() bool {
		var info topology.Info
		info, err = redis.Info(ctx, node.Replication)
		online = len(h.stayingReplicas(info))
		return err == nil && online >= min(expected, c.MinReplicas)
	})
	if err != nil {
		return err
	}
	return redis.RaiseGuard(ctx, min(online, c.MinReplicas))
}

// stayingReplicas returns the online replicas that the guard of the new primary may count. A stopping old primary is none of them:
// it never becomes eligible, and writes would be refused once it exits.
func (h *Handover) stayingReplicas(primary topology.Info) []string {
	return slices.DeleteFunc(primary.OnlineUnits(h.cluster), func(host string) bool { return h.isStopping && host == h.source })
}

func (h *Handover) checkPromotesOnly(s topology.Sentinel, target string) error {
	if !topology.PromotesOnly(h.cluster, s, target) {
		return fmt.Errorf("it does not report %s as the only eligible replica", config.ShortName(target))
	}
	return nil
}

// checkReady returns an error unless this Sentinel can safely fail over to target.
func (h *Handover) checkReady(s topology.Sentinel, target string) error {
	if !s.IsSteady(h.source) {
		return fmt.Errorf("it records the primary %s with the flags %v", config.ShortName(s.Recorded), s.Flags)
	} else if epoch := topology.LatestEpoch(h.sentinels); s.Epoch != epoch {
		return fmt.Errorf("it has epoch %d, not %d", s.Epoch, epoch)
	}
	return h.checkPromotesOnly(s, target)
}

// checkTiming is like checkReady, but also requires that Sentinel is about to refresh the target's INFO.
func (h *Handover) checkTiming(s topology.Sentinel, target string) error {
	if err := h.checkReady(s, target); err != nil {
		return err
	}
	if known, _ := s.Replica(target); known.InfoAgeMS < minInfoAgeMS || known.InfoAgeMS > maxInfoAgeMS {
		return fmt.Errorf("its INFO of the target is %d ms old", known.InfoAgeMS)
	}
	return nil
}

func (h *Handover) queryReady(ctx context.Context, sentinel node.Sentinel, target string) error {
	state, err := sentinel.State(ctx)
	if err != nil {
		return err
	}
	return h.checkReady(state, target)
}

// waitForSentinel waits until a Sentinel passes check, or returns the last error. It gives up early on an unresponsive Sentinel,
// because each request may take a second and another Sentinel may be available.
func (h *Handover) waitForSentinel(ctx context.Context, sentinel node.Sentinel, check func(topology.Sentinel) error) (err error) {
	h.noReplies = 0
	poll.Until(config.SentinelWait, poll.Fast, func() bool {
		var state topology.Sentinel
		if state, err = sentinel.State(ctx); err != nil {
			h.noReplies++
			return h.noReplies >= maxNoReplies
		}
		h.noReplies = 0
		err = check(state)
		return err == nil
	})
	return err
}

// abort cancels the handover and keeps the current primary.
//
// Writes normally resume at once. But a paused Redis may not reply to Sentinel, so a long CLIENT PAUSE can trigger an automatic
// failover. After a long pause, writes therefore stay blocked until the primary's agent has verified that no failover is
// running.
func (h *Handover) abort(ctx context.Context, cause error) error {
	if !h.pausedAt.IsZero() && poll.Since(h.pausedAt) > h.cluster.Pause() && h.mayBeReplaced(ctx) {
		h.savedGuard = config.StartGuard
	}
	h.resumeWrites(ctx, h.redis.RestoreGuard)
	return cause
}

// mayBeReplaced reports whether an automatic failover is possible or has started. If so, the caller keeps writes blocked.
//
// With two units, no failover can start while either Sentinel is down, so writes need not wait for that Sentinel to return.
func (h *Handover) mayBeReplaced(ctx context.Context) bool {
	c := h.cluster
	if len(c.Peers) > 2 {
		return true
	}
	sentinels := node.QuerySentinels(ctx, c, c.Peers)
	hasBegun := func(s topology.Sentinel) bool { return s.IsFailingOver() || s.Advertised != h.source }
	return len(sentinels) == len(c.Peers) || slices.ContainsFunc(sentinels, hasBegun)
}

// pauseWrites stops the PINGs of the old primary and suspends it, so that its offset stays as it is. A fence that this replaces is
// kept for resumeWrites.
func (h *Handover) pauseWrites(ctx context.Context) error {
	if err := h.redis.Set(ctx, config.PingSetting, noPing); err != nil {
		return err
	}
	fence, err := h.redis.SuspendOverFence(ctx)
	if node.IsTimeout(err) && h.mayBeReplaced(ctx) {
		fence = config.StartGuard
	}
	h.savedGuard = max(h.savedGuard, fence)
	return err
}

// resumeWrites unpauses the old primary and restores the settings that the handover changed. If a request fails, the agent in
// the old primary's pod cleans up later.
func (h *Handover) resumeWrites(ctx context.Context, setGuard func(context.Context, int) error) {
	if !h.pausedAt.IsZero() {
		errlog.Warn(setGuard(ctx, h.savedGuard), "handover: the write guard cannot be restored")
		errlog.Warn(h.redis.Resume(ctx), "handover: writes cannot be unpaused")
	}
	errlog.Warn(h.redis.Set(ctx, config.PingSetting, config.PingSeconds), "handover: the PINGs to the replicas cannot be resumed")
}

// checkCaughtUp returns the replication offset of the old primary if the target has reached it, and an error otherwise.
func (h *Handover) checkCaughtUp(ctx context.Context, target string) (offset int, err error) {
	source, err := h.redis.Info(ctx, node.Replication)
	if err != nil {
		return 0, err
	} else if !source.IsPrimary() {
		return 0, fmt.Errorf("%s is no longer the primary", config.ShortName(h.source))
	}
	h.finalOffset = source.Offset
	return source.Offset, h.checkOffset(ctx, target, source.Offset)
}

// checkOffset returns an error unless a replica is in sync with the old primary, at the given offset.
func (h *Handover) checkOffset(ctx context.Context, host string, offset int) error {
	info, err := node.RedisAt(h.cluster, host).Info(ctx, node.Replication)
	switch {
	case err != nil:
		return err
	case !info.IsInSyncWith(h.source):
		return errors.New("it is not in sync")
	case offset == 0 || info.ReplicaOffset != offset:
		return fmt.Errorf("it is at offset %d, and the primary at %d", info.ReplicaOffset, offset)
	}
	return nil
}

// haveCaughtUp reports whether the target and the other connected replicas have reached the primary's offset.
//
// The other replicas are checked because one of them could regain a non-zero priority at the last moment and be promoted
// instead. Targets of earlier, failed attempts are skipped: they may be down, and a timeout would prolong the write pause.
func (h *Handover) haveCaughtUp(ctx context.Context, target string, others []string) bool {
	// Renew the write pause. If this process stalled, the primary's pod agent may have assumed it was dead and unpaused writes.
	if err := h.pauseWrites(ctx); err != nil {
		h.failures.Record(err, "handover: the pause cannot be renewed")
		return false
	}
	offset, err := h.checkCaughtUp(ctx, target)
	if err != nil {
		return false
	}
	lags := func(host string) bool {
		info, err := node.RedisAt(h.cluster, host).Info(ctx, node.Replication)
		return err == nil && info.IsInSyncWith(h.source) && h.checkOffset(ctx, host, offset) != nil
	}
	return !slices.Contains(poll.All(config.Without(others, h.tried...), lags), true)
}

// waitForOutcome waits for the failover to end and returns the resulting primary. That is normally the handover's target, but
// may be another replica that became promotable at the last moment. If Sentinel aborted the failover, it is the old primary.
// isSettled is false if the wait timed out.
func (h *Handover) waitForOutcome(ctx context.Context, sentinel node.Sentinel) (primary string, isSettled bool) {
	isSettled = poll.Until(config.SentinelWait, poll.Fast, func() bool {
		state, err := sentinel.State(ctx)
		h.failures.Record(err, "handover: the Sentinel does not report the outcome")
		chosen, hasChosen := state.Chosen()
		if hasChosen && (chosen == h.source || node.RedisAt(h.cluster, chosen).IsPrimary(ctx)) {
			primary = chosen
			return true
		}
		// The failover is also over if the old primary has already been demoted by its own agent.
		source, err := h.redis.Info(ctx, node.Replication)
		primary = source.PrimaryHost
		return err == nil && source.IsReplica()
	})
	return primary, isSettled
}

// restorePriorities makes replicas promotable again once they are in sync, so that Sentinel can fail over if primary fails. It
// retries, because Sentinel closes connections when it reconfigures a replica, and the reply may be lost.
func (h *Handover) restorePriorities(ctx context.Context, hosts []string, primary string) {
	if !h.cluster.HasGuard() {
		return
	}
	// A fixed offset, because a replica under constant load never reaches the current one.
	end, err := node.RedisAt(h.cluster, primary).Info(ctx, node.Replication)
	if err != nil && primary != h.source { // If the old primary is lost, Sentinel needs the choice that it had before.
		h.failures.Record(err, notEligibleYet)
		return
	}
	poll.Each(hosts, func(host string) {
		err := poll.Retry(h.cluster.Limits.SyncTimeout, poll.Fast, func() error {
			if err := h.checkPromotable(ctx, host, primary, end.Stream); err != nil {
				return err
			} else if primary != h.source && node.RedisAt(h.cluster, primary).IsLocked(ctx) {
				return fmt.Errorf("the handover lock of %s is held", config.ShortName(primary))
			}
			return node.RedisAt(h.cluster, host).SetPriority(ctx, config.Eligible)
		})
		errlog.Warn(err, notEligibleYet, "replica", host)
	})
}

// checkPromotable returns an error unless the replica on host has the writes of primary up to end, also on its volume. Its link
// may still look up although the primary has restarted, with a new replication ID.
func (h *Handover) checkPromotable(ctx context.Context, host, primary string, end topology.Stream) error {
	info, err := node.RedisAt(h.cluster, host).Observe(ctx)
	switch {
	case err != nil:
		return err
	case !info.IsInSyncWith(primary), end.ReplID != "" && end.ReplID != info.Stream.ReplID:
		return fmt.Errorf("it is not in sync with %s", config.ShortName(primary))
	case !control.HasCaughtUp(&info.Info, end.Offset, h.cluster.StandbyEpoch):
		return errors.New("it is still catching up")
	case !info.HasDataOnVolume(h.cluster):
		return errors.New("its append-only file lacks data")
	}
	return nil
}
