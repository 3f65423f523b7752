// Package shutdown stops Redis when its pod terminates, without losing a write.
package shutdown

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// shutdown stops Redis gracefully when its pod terminates. Redis keeps running until the other units are in sync or the grace
// period is nearly over. The wait matters in a rolling update, where the previously restarted pod may still be syncing. After
// the wait, a primary hands over to a replica.
type shutdown struct {
	cluster  *config.Cluster
	server   Process
	since    time.Time
	served   time.Time // when this Redis was last seen as a replica, or as a primary that accepts writes
	absent   []string  // replicas that were down with priority 0 at the last handover attempt
	waitsFor string    // the last reason that was logged for a postponed exit
	failures errlog.Log
}

// postponement says why a replica must not exit yet.
type postponement struct {
	primary string
	reason  string
}

// Process is the local Redis process.
type Process struct {
	IsRunning func() bool
	Stop      func() // returns once Redis has exited
}

// Run returns once Redis has exited.
func Run(ctx context.Context, cluster *config.Cluster, server Process) {
	s := shutdown{cluster: cluster.Reload(), server: server, since: poll.Now(), served: poll.Now()}
	// Stop Redis cleanly before Pebble kills the service.
	cancelStop := poll.AfterFunc(s.cluster.Limits.ShutdownWait+withdrawalTime(s.cluster.Limits), server.Stop)
	defer cancelStop()
	unsubscribe, err := s.local().Subscribe(ctx, config.StoppingChannel, config.StoppingChannel)
	defer unsubscribe()
	errlog.Warn(err, "shutdown: the other units may not see that this pod is stopping")
	s.waitForPeers(ctx)
	s.leavePrimaryRole(ctx)
	for !s.info(ctx).IsPrimary() {
		release, postponed := s.withdraw(ctx)
		if postponed == nil || !s.waitToRetry(ctx, postponed) {
			defer release()
			break
		}
		s.leavePrimaryRole(ctx) // A handover may have promoted this replica meanwhile.
	}
	server.Stop()
}

// leavePrimaryRole hands over, if this Redis is the primary, and tries again while there is time.
func (s *shutdown) leavePrimaryRole(ctx context.Context) {
	for s.info(ctx).IsPrimary() {
		s.absent = s.findAbsent(ctx)
		s.handOver(ctx)
		if !s.info(ctx).IsPrimary() || !s.mayWait(ctx) {
			break
		}
		// The handover failed, for example because its target is stopping too. Wait for a replica before trying again.
		s.waitForPeers(ctx)
	}
}

// waitToRetry logs why this replica stays, and waits for the end of a handover if there is one. It returns false if there is no
// time left to wait.
//
// A replica cannot withdraw during a handover. If it exited then and the handover failed, as when all pods stop at once, the
// primary's min-replicas-to-write would still count it.
func (s *shutdown) waitToRetry(ctx context.Context, postponed *postponement) (hasWaited bool) {
	left := s.cluster.Limits.ShutdownWait - poll.Since(s.since)
	if left <= 0 {
		slog.Info("shutdown: no time is left to wait; this replica leaves the write guard as it is", "reason", postponed.reason)
		return false
	}
	if postponed.reason != s.waitsFor {
		s.waitsFor = postponed.reason
		slog.Info("shutdown: this replica waits before it exits", "reason", postponed.reason)
	}
	primary := node.RedisAt(s.cluster, postponed.primary)
	// Each check runs CLIENT LIST on the primary, so do not poll faster.
	poll.Until(left, poll.Short, func() bool {
		holders, _ := primary.LockHolders(ctx, config.WithdrawalName) // withdraw logs a lasting error.
		return holders == 0 || !s.server.IsRunning()
	})
	return true
}

// withdrawalTime returns the time that a stopping replica reserves for its final steps; see shutdown.withdraw.
//
// Three requests may time out: one checks whether another unit is in sync, and two are part of lowering min-replicas-to-write.
// Sentinel polls once a second, so it needs one more to see the new replica-priority. Another is for waitForWithdrawals.
func withdrawalTime(limits config.Limits) time.Duration { return 3*limits.ReplyTimeout + 2*time.Second }

func (s *shutdown) local() node.Redis { return node.LocalRedis(s.cluster) }

// info returns the state of the local Redis, or the zero value if it has none. It waits for a stalled Redis, because a primary
// that is taken for dead would exit without a handover.
func (s *shutdown) info(ctx context.Context) (info topology.Info) {
	poll.Until(s.cluster.Limits.PrimaryShutdownWait-poll.Since(s.since), poll.Short, func() bool {
		var err error
		info, err = s.local().Info(ctx, node.DefaultSections)
		s.failures.Record(err, "shutdown: Redis does not answer")
		return !node.IsStalled(err)
	})
	return info
}

// waitForPeers waits until the other units are in sync and this Redis can safely exit, or until the time limit.
//
// A restarted unit may come back with a new IP address during the wait. It is still reachable, because a separate Pebble
// service, "helpers", continues to update /etc/hosts.
func (s *shutdown) waitForPeers(ctx context.Context) {
	// A unit that is being removed does not wait here, because on removal the charm itself waits for the other units.
	if !s.cluster.IsPlanned() || s.info(ctx).SyncState() != topology.HasData {
		return
	}
	obstacle := s.checkMayExit(ctx)
	if obstacle == nil {
		return
	}
	slog.Info("handover: waiting for the others to have the data", "reason", obstacle)
	for s.mayWait(ctx) {
		poll.Sleep(300 * time.Millisecond)
		s.cluster = s.cluster.Reload()
		if obstacle = s.checkMayExit(ctx); obstacle == nil {
			return
		}
	}
	slog.Warn("handover: proceeding, although not all other units have the data", "reason", obstacle)
}

// mayWait reports whether peers may need this pod and there is time left before Kubernetes kills it.
func (s *shutdown) mayWait(ctx context.Context) bool {
	c := s.cluster
	limit := c.Limits.ShutdownWait
	if s.info(ctx).IsPrimary() {
		limit = c.Limits.PrimaryShutdownWait
	}
	return s.server.IsRunning() && c.IsPlanned() && len(c.Peers) > 1 && poll.Since(s.since) < limit && !s.isWaitPointless(ctx)
}

// isWaitPointless reports whether this primary is refusing writes, so that delaying its shutdown would only prolong the outage.
// With persistence off, waiting is never pointless, because the recreated pod would start empty.
func (s *shutdown) isWaitPointless(ctx context.Context) bool {
	// Tolerate refused writes for this long. The pod agent of a stopping replica may be about to lower min-replicas-to-write.
	const grace = time.Second
	if !s.refusesWrites(ctx) {
		s.served = poll.Now()
	}
	return s.cluster.Persists() && poll.Since(s.served) > grace
}

// refusesWrites reports whether this is a primary with too few replicas for min-replicas-to-write. It returns false on errors.
func (s *shutdown) refusesWrites(ctx context.Context) bool {
	info, err := s.local().Info(ctx, node.Replication)
	if err != nil || !info.IsPrimary() {
		return false
	}
	if epoch, err := s.local().StandbyEpoch(ctx); err != nil || epoch.IsReadOnly() {
		// A read-only application is expected to refuse writes.
		return false
	}
	required, err := s.local().Guard(ctx)
	return err == nil && !info.AcceptsWrites(required)
}

// checkMayExit returns an error unless all other units have the data. On the primary, it also requires a replica that can be
// promoted, and enough others to follow it. A synced replica is not always promotable: its replica-priority stays 0 until it has
// written its append-only file, and during a handover.
func (s *shutdown) checkMayExit(ctx context.Context) error {
	c := s.cluster
	others := c.Others(c.Host)
	missing := poll.Filter(others, func(host string) bool { return !node.RedisAt(c, host).HasData(ctx) })
	if c.IsPlanned() && len(missing) > 0 {
		return fmt.Errorf("not in sync, or unresponsive: %s", strings.Join(missing, ", "))
	}
	if len(others) == 0 || !s.info(ctx).IsPrimary() {
		return nil
	}
	h, err := handover.Prepare(ctx, c, c.Host)
	if err != nil {
		return err
	}
	return h.CheckFollowers(ctx)
}

// findAbsent returns the replicas that are down and have replica-priority 0. Call it before a handover, because Sentinel forgets
// replica priorities on failover.
func (s *shutdown) findAbsent(ctx context.Context) (absent []string) {
	state, _ := node.LocalSentinel(s.cluster).State(ctx) // On error, the result is empty.
	for _, each := range state.Replicas {
		if !each.IsEligible() && !each.IsUp() {
			absent = append(absent, each.Host)
		}
	}
	return absent
}

// handOver makes a replica the primary. If the handover lock is taken, it retries for a while, because the holder may be another
// stopping pod that will soon release the lock.
func (s *shutdown) handOver(ctx context.Context) {
	var err error
	poll.Until(10*time.Second, 50*time.Millisecond, func() bool {
		var release func()
		if release, err = s.local().LockHandover(ctx, config.WithdrawalName); err != nil {
			return !s.info(ctx).IsPrimary()
		}
		defer release()
		var h *handover.Handover
		if h, err = handover.Prepare(ctx, s.cluster, s.cluster.Host); err == nil {
			h.StoppingSince = s.since
			err = h.Run(ctx)
		}
		return true
	})
	if s.info(ctx).IsPrimary() {
		s.failures.Record(cmp.Or(err, errors.New("it was not demoted")), "handover: this node is still the primary")
	} else {
		errlog.Warn(err, "handover: not done by this pod, whose Redis no longer answers as the primary")
	}
}

// withdraw prepares this replica for shutdown. It sets replica-priority 0 and waits until the Sentinel in the primary's pod has
// seen the new value. The wait is needed because the other pod agents read the priority from Sentinel once this pod is gone.
//
// If too few replicas will remain, as in a slow rollout, withdraw also lowers the primary's min-replicas-to-write. In that case
// it holds the handover lock until release is called. The lock keeps the charm from starting a restart or a handover while this
// replica still looks available.
//
// During a handover, or while another stopping replica is still eligible, withdraw leaves the guard as it is and says why.
// The caller then tries again.
func (s *shutdown) withdraw(ctx context.Context) (release func(), postponed *postponement) {
	c := s.cluster
	release = func() {}
	info, err := s.local().Info(ctx, node.Replication)
	if err != nil || !info.IsReplica() {
		errlog.Warn(err, "shutdown: this Redis cannot withdraw as a replica")
		return release, nil
	}
	primary := node.RedisAt(c, info.PrimaryHost)
	forHandover := &postponement{primary.Host, "a handover is in progress"}
	if holders, err := primary.LockHolders(ctx, config.WithdrawalName); err != nil {
		slog.Info("shutdown: this replica leaves its priority and the write guard as they are", "reason", err)
		return release, nil
	} else if holders > 0 {
		return release, forHandover
	}
	s.failures.Record(s.local().SetPriority(ctx, config.NotEligible), "shutdown: this replica cannot be made ineligible")
	if !poll.Until(config.SentinelWait, poll.Fast, func() bool {
		state, _ := node.SentinelAt(c, primary.Host).State(ctx) // Do not wait for an unreachable Sentinel.
		seen, isKnown := state.Replica(c.Host)
		return !isKnown || !seen.IsEligible()
	}) {
		s.failures.Record(errors.New("it still considers this replica eligible"), "shutdown: the Sentinel of the primary is behind")
	}
	info, _ = primary.Info(ctx, node.Replication) // On error, no replica counts as online.
	online := config.Without(info.OnlineUnits(c), c.Host)
	staying := poll.Filter(online, func(host string) bool { return !node.RedisAt(c, host).IsStopping(ctx) })
	if len(staying) >= c.MinReplicas {
		return release, nil
	}
	// This wait takes no lock, which would keep the primary's agent from adjusting the guard, and replicas from becoming eligible.
	eligible := s.waitForWithdrawals(ctx, config.Without(online, staying...))
	if len(eligible) > 0 && poll.Since(s.since) < c.Limits.ShutdownWait {
		return release, &postponement{primary.Host, "stopping, but still eligible: " + strings.Join(eligible, ", ")}
	}
	release, err = primary.Subscribe(ctx, config.HandoverChannel, config.WithdrawalName)
	s.failures.Record(err, "shutdown: the handover lock cannot be taken")
	if !s.lowerGuard(ctx, primary, staying) {
		release()
		return func() {}, forHandover
	}
	return release, nil
}

// waitForWithdrawals gives the other stopping replicas a moment to become ineligible, so that the first to exit can lower the
// guard for all. The last could not: it cannot tell a pod that has just exited from a partitioned one.
func (s *shutdown) waitForWithdrawals(ctx context.Context, stopping []string) (stillEligible []string) {
	return poll.Filter(stopping, func(host string) bool {
		return !poll.Until(time.Second, poll.Fast, func() bool {
			priority, err := node.RedisAt(s.cluster, host).Priority(ctx)
			return err != nil || priority == config.NotEligible
		})
	})
}

// lowerGuard lowers the primary's min-replicas-to-write to what it needs without this replica. The primary's agent would do that
// only after clients have got errors. It returns false if a handover has begun, which makes replicas ineligible only for a moment.
func (s *shutdown) lowerGuard(ctx context.Context, primary node.Redis, staying []string) (isDone bool) {
	c := s.cluster
	gone := append(config.Without(s.absent, staying...), c.Host)
	hosts := config.Without(c.PeersAndLeaving(), gone...)
	peers := node.Survey(ctx, c, hosts, hosts, &s.failures)
	seen := peers.RedisAt(primary.Host)
	online := config.Without(seen.OnlineUnits(c), c.Host)
	_, most := control.GuardRange(c, config.Without(hosts, primary.Host), online, peers, peers.SentinelAt(primary.Host))
	switch {
	case seen.IsFenced() || seen.Guard <= most:
		return true
	case seen.IsHandingOver:
		return false
	case len(seen.OnlineUnits(c)) == 0 && !quorum.AcceptsReplicas(ctx, c, primary.Host):
		return true // A primary that loses its election would lose the writes.
	}
	slog.Info("write guard: lowering it, since no more replicas could replace the primary", "primary", primary.Host, "guard", most)
	errlog.Warn(primary.ChangeGuard(ctx, seen, most), "write guard: it cannot be lowered on the primary")
	return true
}
