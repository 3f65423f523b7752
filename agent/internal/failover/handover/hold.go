package handover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// sentinelTick exceeds the period of Sentinel's timer.
const sentinelTick = 120 * time.Millisecond

var errNotElected = errors.New("it has not won the election")

// hold keeps the target from acknowledging writes until a single fault can no longer undo its promotion: most Sentinels name it,
// and a replica that can replace it is attached. It also waits until the old primary's clients are disconnected, because the pause
// does not stop their reads.
//
// The target is suspended and locked like the old primary. The fence protects the data, and the pause only spares clients the
// errors. So the pause may end at any time, and if this process dies, the target's agent lowers the fence as after a start.
type hold struct {
	*Handover
	target   node.Redis
	executor string // the host whose Sentinel runs the failover
	runID    string
	voters   []string // the hosts whose Sentinels replied before the handover
	unlock   func()

	lock         poll.Mutex // for the following fields, and the order of the requests that change the pause
	isActive     bool
	namedAt      map[string]time.Time // when each voter last named the target
	firstNamedAt time.Time
	isNearlyDown bool // the pause blocks a Sentinel's PING, and that Sentinel will soon report the target down
}

// lockTarget prepares a hold. The caller must end it.
func (h *Handover) lockTarget(ctx context.Context, target, executor string) (*hold, error) {
	o := &hold{Handover: h, target: node.RedisAt(h.cluster, target), executor: executor, namedAt: map[string]time.Time{}}
	for _, each := range slices.Concat(h.sentinels, node.QuerySentinels(ctx, h.cluster, h.cluster.Leaving)) {
		o.voters = append(o.voters, each.Host)
	}
	info, err := o.target.Info(ctx, node.General)
	if err != nil {
		return nil, err
	}
	o.runID = info.RunID
	o.workers.keep(topology.ReleaseOf(info.Server))
	if o.unlock, err = o.target.Subscribe(ctx, config.HandoverChannel, config.HandoverChannel); err != nil {
		o.unlock()
		return nil, err
	}
	return o, nil
}

// begin suspends the target. It must have caught up, because a paused replica applies no writes.
func (o *hold) begin(ctx context.Context) error {
	o.isActive = true
	return o.target.Suspend(ctx)
}

// end unpauses and unlocks the target, but leaves its guard as it is. It may be called again.
func (o *hold) end(ctx context.Context) {
	o.unpause(ctx)
	o.unlock()
	o.unlock = func() {}
}

func (o *hold) unpause(ctx context.Context) {
	o.whileActive(func() {
		o.isActive = false
		errlog.Warn(o.target.Resume(ctx), "handover: the target cannot be unpaused; its own agent will do that")
	})
	o.workers.disconnect(ctx, o.redis)
}

func (o *hold) whileActive(do func()) (isActive bool) {
	o.lock.Lock()
	defer o.lock.Unlock()
	if o.isActive {
		do()
	}
	return o.isActive
}

// watchSentinels polls the voters in the background until the hold ends, each by itself so that a silent one delays nothing.
func (o *hold) watchSentinels(ctx context.Context) {
	for _, host := range o.voters {
		poll.Go(func() {
			for {
				state, _ := node.SentinelAt(o.cluster, host).State(ctx) // release reports the Sentinels that do not name the target.
				if !o.whileActive(func() { o.noteSentinel(ctx, host, state) }) {
					return
				}
				poll.Sleep(poll.Fast)
			}
		})
	}
}

func (o *hold) noteSentinel(ctx context.Context, host string, s topology.Sentinel) {
	target := o.target.Host
	delete(o.namedAt, host)
	if s.Advertised == target && (s.Recorded != target || !s.IsFailingOver() && !s.ReportsDown()) {
		if o.namedAt[host] = poll.Now(); o.firstNamedAt.IsZero() {
			o.firstNamedAt = poll.Now()
			poll.Go(func() { o.spreadPromotion(ctx, host) })
		}
	}
	o.isNearlyDown = o.isNearlyDown || s.Recorded == target && s.IsNearlyDown()
	// The pause blocks Sentinel's hello, and behind it the promotion, INFO and PING. Let them pass while no client is sent here.
	seen, _ := s.Replica(target)
	isBlocked := seen.PendingCommands > 0 && (host == o.executor || seen.SilentMS > o.cluster.PauseMS/2)
	if isBlocked && seen.IsUp() && o.firstNamedAt.IsZero() {
		err := o.target.Resume(ctx)
		if err == nil {
			err = o.target.Suspend(ctx)
		}
		o.failures.Record(err, "handover: the pause of the target cannot be interrupted")
	}
}

// spreadPromotion passes the hello of the first Sentinel that names the target on to the others. Sentinel means to send it at
// once, but the reply to a hello that was already under way cancels that, and the next is due in 2 s: after the end of the pause.
// A Sentinel that has just started is prone to this, because its hellos are still in step with the INFO that shows the promotion.
func (o *hold) spreadPromotion(ctx context.Context, from string) {
	const message = "handover: a Sentinel may learn of the promotion late"
	// Sentinel's next run of its timer also sends the replicas to the target. If it stalls before, the target must stay held.
	poll.Sleep(sentinelTick)
	var late []string
	o.whileActive(func() {
		late = slices.DeleteFunc(slices.Clone(o.voters), func(host string) bool { return !o.namedAt[host].IsZero() })
	})
	if len(late) == 0 {
		return
	}
	// After a stall of this process, that Sentinel may have restarted and dropped the promotion.
	ctx, cancel := context.WithDeadline(ctx, poll.Now().Add(o.cluster.Pause()/2))
	defer cancel()
	hello, err := node.SentinelAt(o.cluster, from).Hello(ctx)
	if o.failures.Record(err, message); hello.Primary == o.target.Host {
		poll.Each(config.Without(late, from), func(host string) {
			o.failures.Record(node.SentinelAt(o.cluster, host).Deliver(ctx, hello), message, "sentinel", host)
		})
	}
}

// tally returns an error unless enough Sentinels name the target: a majority, or all voters if they are fewer. isOverdue means
// that the pause must end, because a Sentinel could soon report the new primary down.
func (o *hold) tally() (isOverdue bool, err error) {
	o.lock.Lock()
	defer o.lock.Unlock()
	c := o.cluster
	missing := slices.DeleteFunc(slices.Clone(o.voters), func(host string) bool { return poll.Since(o.namedAt[host]) < c.Pause()/2 })
	if len(o.voters)-len(missing) < min(len(o.voters), len(c.PeersAndLeaving())/2+1) {
		err = fmt.Errorf("the Sentinels of %v do not name it", missing)
	}
	if o.firstNamedAt.IsZero() {
		return poll.Since(o.pausedAt) > c.Pause()+config.SentinelWait, err
	}
	return poll.Since(o.firstNamedAt) > c.Pause(), err
}

// awaitsClients reports whether the old primary still has its clients, and the pause may continue for their sake.
func (o *hold) awaitsClients() bool {
	o.lock.Lock()
	defer o.lock.Unlock()
	return !o.hasDisconnected.Load() && !o.isNearlyDown
}

// release lets the promoted target accept writes as soon as that is safe; the caller then ends the hold.
// replicas are expected to attach.
func (o *hold) release(ctx context.Context, replicas []string) (isSafe bool) {
	expected := min(len(replicas), max(o.cluster.MinReplicas, 1))
	seen, err := o.waitUntilSafe(ctx, expected)
	if errors.Is(err, errNotElected) {
		o.unpause(ctx)
		seen, err = o.waitForElection(ctx, expected)
	}
	if err != nil {
		slog.Warn("handover: the new primary refuses writes until its own agent finds them safe", "reason", err)
		var group poll.Group
		group.Go(func() { o.unpause(ctx) })
		group.Go(func() { o.disconnectClients(ctx) })
		if !o.isPromoted(&seen) {
			o.offerReplicas(ctx, replicas)
		}
		group.Wait()
		return false
	}
	online := o.stayingReplicas(seen.Info)
	// A replica that has just failed must not prolong the pause.
	brief, cancel := context.WithDeadline(ctx, poll.Now().Add(o.cluster.Pause()/4))
	defer cancel()
	var group poll.Group
	group.Go(func() { o.disconnectClients(brief) })
	poll.Each(replicas, func(host string) {
		// The primary lists a replica as online just before that has applied the backlog.
		isPromotable := func() bool { return o.checkPromotable(brief, host, o.target.Host, seen.Stream) == nil }
		if o.cluster.HasGuard() && slices.Contains(online, host) && poll.Until(o.cluster.Pause()/8, poll.Fast, isPromotable) {
			o.failures.Record(node.RedisAt(o.cluster, host).SetPriority(brief, config.Eligible), notEligibleYet, "replica", host)
		}
	})
	group.Wait()
	if !seen.StandbyEpoch.IsReadOnly() {
		o.failures.Record(o.target.ChangeGuard(ctx, &seen, min(len(online), o.cluster.MinReplicas)), guardNotRestored)
	}
	return true
}

// waitUntilSafe returns the state of the target once it may accept writes. It does not insist on replicas that are overdue: they
// are ineligible, so the guard need not count them.
func (o *hold) waitUntilSafe(ctx context.Context, replicas int) (topology.Redis, error) {
	for ; ; poll.Sleep(poll.Fast) {
		seen, err := o.observePromoted(ctx)
		if err != nil {
			return seen, err
		}
		online := len(o.stayingReplicas(seen.Info))
		isOverdue, obstacle := o.tally()
		isDue := online >= replicas || isOverdue
		if obstacle == nil && isDue && online == 0 && !quorum.AcceptsReplicas(ctx, o.cluster, o.target.Host) {
			obstacle = errNotElected
		}
		switch {
		case obstacle == nil && isDue && !o.awaitsClients():
			if online < replicas {
				slog.Warn("handover: too few replicas have attached; the new primary accepts writes without them")
			}
			return seen, nil
		case obstacle != nil && isOverdue:
			return seen, obstacle
		case !seen.IsSuspended() && seen.IsLocked:
			// The promotion closes the connection of the lock for a moment, in which the target's agent may end the pause.
			o.whileActive(func() {
				o.failures.Record(o.target.Suspend(ctx), "handover: the pause of the target cannot be renewed")
			})
		}
	}
}

// waitForElection goes on waiting for late votes when the pause has ended. The target's own agent would need a majority of the
// Sentinels to lower the fence, which it may lose once the old primary's pod has stopped.
func (o *hold) waitForElection(ctx context.Context, replicas int) (seen topology.Redis, err error) {
	poll.Until(config.SentinelWait, poll.Fast, func() bool {
		isElected := quorum.AcceptsReplicas(ctx, o.cluster, o.target.Host)
		if seen, err = o.observePromoted(ctx); err != nil {
			return true
		} else if !isElected {
			err = errNotElected
		}
		return isElected && len(o.stayingReplicas(seen.Info)) >= replicas
	})
	return seen, err
}

func (o *hold) observePromoted(ctx context.Context) (topology.Redis, error) {
	seen, err := o.target.Observe(ctx)
	if err == nil && (!o.isPromoted(&seen) || seen.Guard == config.FailoverGuard) {
		err = errors.New("it has restarted, or is being replaced")
	}
	return seen, err
}

func (o *hold) isPromoted(target *topology.Redis) bool {
	return target.IsPrimary() && target.RunID == o.runID
}

// offerReplicas lets the replicas that had caught up replace a target that has not accepted a write.
func (o *hold) offerReplicas(ctx context.Context, replicas []string) {
	// While that Sentinel is silent, another could promote a different replica with the same epoch.
	if _, err := node.SentinelAt(o.cluster, o.executor).State(ctx); err != nil {
		o.failures.Record(err, notEligibleYet)
		return
	}
	poll.Each(replicas, func(host string) {
		redis := node.RedisAt(o.cluster, host)
		info, err := redis.Info(ctx, node.DefaultSections)
		// After a full sync from the target, the guard would count it while it gets no writes.
		awaitsStream := info.Link == topology.LinkUp && info.AwaitsStream(o.cluster.StandbyEpoch)
		if err == nil && info.IsReplica() && info.Offset == o.finalOffset && info.IsPersisted(o.cluster) && !awaitsStream {
			err = redis.SetPriority(ctx, config.Eligible)
		}
		o.failures.Record(err, notEligibleYet, "replica", host)
	})
}
