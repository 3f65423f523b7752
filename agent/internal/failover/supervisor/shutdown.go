package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/guard"
	"pod-agent/internal/failover/handover"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// shutdown stops Redis when its pod stops. A Redis that has the data keeps running until its peers have them too, for as long as
// Kubernetes allows, because a rollout counts a new pod as ready too early and then stops the next. A Redis that is still the
// primary then hands over to a replica.
type shutdown struct {
	cluster  *config.Cluster
	server   *process
	since    time.Time
	served   time.Time // when this Redis was last seen as a replica, or as a primary that accepts writes
	absent   []string  // the replicas that had withdrawn and were down when this node last tried a handover
	failures errlog.Log
}

func shutDown(ctx context.Context, cluster *config.Cluster, server *process) {
	s := shutdown{cluster: cluster.Reload(), server: server, since: time.Now(), served: time.Now()}
	// Stop Redis cleanly before Pebble kills the service.
	end := time.AfterFunc(s.cluster.Limits.Stay+withdrawalTime(s.cluster.Limits), server.stop)
	defer end.Stop()
	unsubscribe, err := s.own().Subscribe(ctx, config.StoppingChannel, config.StoppingChannel)
	defer unsubscribe()
	errlog.Warn(err, "shutdown: the other units may not see that this pod is stopping")
	s.waitForPeers(ctx)
	for s.own().IsPrimary(ctx) {
		s.absent = s.findAbsent(ctx)
		s.handOver(ctx)
		if !s.own().IsPrimary(ctx) || !s.mayWait(ctx) {
			break
		}
		// The replica that should have taken over is stopping too.
		s.waitForPeers(ctx)
	}
	if !s.own().IsPrimary(ctx) {
		release := s.withdraw(ctx)
		defer release()
	}
	server.stop()
}

// withdrawalTime is what a replica may need after its wait. A silent peer costs one timeout in the last check of that wait, and two
// when the write guard is lowered. Sentinel reads the priority once a second.
func withdrawalTime(limits config.Limits) time.Duration { return 3*limits.Answer + 2*time.Second }

func (s *shutdown) own() node.Redis { return node.LocalRedis(s.cluster) }

// waitForPeers waits until this pod may exit or time is up. keep-names keeps running: the handover target may have a new address.
func (s *shutdown) waitForPeers(ctx context.Context) {
	// For a leaving unit, the charm does the waiting.
	if !s.cluster.IsPlanned() || !s.own().HasData(ctx) {
		return
	}
	obstacle := s.checkMayExit(ctx)
	if obstacle == nil {
		return
	}
	slog.Info("handover: waiting for the others to have the data", "reason", obstacle)
	for s.mayWait(ctx) {
		time.Sleep(300 * time.Millisecond)
		s.cluster = s.cluster.Reload()
		if obstacle = s.checkMayExit(ctx); obstacle == nil {
			return
		}
	}
	slog.Warn("handover: proceeding, although not all other units have the data", "reason", obstacle)
}

// mayWait returns whether peers may need this pod and there is time left before Kubernetes kills it.
func (s *shutdown) mayWait(ctx context.Context) bool {
	c := s.cluster
	limit := c.Limits.Stay
	if s.own().IsPrimary(ctx) {
		limit = c.Limits.StayAsPrimary
	}
	return s.server.isRunning() && c.IsPlanned() && len(c.Peers) > 1 && time.Since(s.since) < limit && !s.waitsInVain(ctx)
}

// waitsInVain returns whether this is a primary that refuses writes. Its wait would serve nobody and only delay its next pod,
// which has the same data. Without persistence the next pod has none.
func (s *shutdown) waitsInVain(ctx context.Context) bool {
	// A replica that stops lowers the write guard, which takes a moment.
	const patience = time.Second
	if !s.refusesWrites(ctx) {
		s.served = time.Now()
	}
	return s.cluster.Persists() && time.Since(s.served) > patience
}

// refusesWrites returns whether this is a primary whose write guard is not met. No reply counts as no.
func (s *shutdown) refusesWrites(ctx context.Context) bool {
	info, err := s.own().Info(ctx, node.Replication)
	if err != nil || !info.IsPrimary() {
		return false
	}
	if term, err := s.own().Term(ctx); err != nil || term.HoldsWrites() {
		// It serves reads, which is all that its clients expect.
		return false
	}
	needs, err := s.own().Guard(ctx)
	return err == nil && !info.AcceptsWrites(needs)
}

// checkMayExit returns an error unless the peers have the data, and this node is a replica or has a handover candidate. A replica
// becomes eligible a moment after it has synced, and never while the handover lock is held.
func (s *shutdown) checkMayExit(ctx context.Context) error {
	c := s.cluster
	others := c.Others(c.Host)
	lacking := poll.Filter(others, func(host string) bool { return !node.RedisAt(c, host).HasData(ctx) })
	if c.IsPlanned() && len(lacking) > 0 {
		return fmt.Errorf("not in sync, or unresponsive: %s", strings.Join(lacking, ", "))
	}
	if len(others) == 0 || !s.own().IsPrimary(ctx) {
		return nil
	}
	_, err := handover.Prepare(ctx, c, c.Host)
	return err
}

// findAbsent returns the replicas that have withdrawn and are down. It asks before a handover, because Sentinel forgets the
// priorities of the replicas at a failover.
func (s *shutdown) findAbsent(ctx context.Context) (absent []string) {
	state, _ := node.LocalSentinel(s.cluster).State(ctx) // Without a reply no replica is known to be absent.
	for _, each := range state.Replicas {
		if !each.IsEligible() && !each.IsUp() {
			absent = append(absent, each.Host)
		}
	}
	return absent
}

// handOver makes a replica the primary. It retries the lock, because the pod that holds it may be stopping too.
func (s *shutdown) handOver(ctx context.Context) {
	var err error
	poll.Until(10*time.Second, 50*time.Millisecond, func() bool {
		var release func()
		if release, err = s.own().LockHandover(ctx, config.WithdrawalName); err != nil {
			return !s.own().IsPrimary(ctx)
		}
		defer release()
		var h *handover.Handover
		if h, err = handover.Prepare(ctx, s.cluster, s.cluster.Host); err == nil {
			err = h.Run(ctx)
		}
		return true
	})
	if s.own().IsPrimary(ctx) {
		s.failures.Note(cmp.Or(err, errors.New("it was not demoted")), "handover: this node is still the primary")
	} else {
		errlog.Warn(err, "handover: not done by this pod, whose Redis no longer answers as the primary")
	}
}

// withdraw makes this replica ineligible, and waits until the primary's Sentinel has read that: once the pod is gone, that
// Sentinel is the only source. The remaining replicas may be too few for the write guard, as in a rollout with a long sync or
// when all pods stop. In that case it lowers the guard and holds the handover lock, which keeps the charm from counting this
// replica until it has exited. The returned function releases the lock.
func (s *shutdown) withdraw(ctx context.Context) (release func()) {
	c := s.cluster
	release = func() {}
	info, err := s.own().Info(ctx, node.Replication)
	if err != nil || !info.IsReplica() {
		errlog.Warn(err, "shutdown: this Redis cannot withdraw as a replica")
		return release
	}
	primary := node.RedisAt(c, info.PrimaryHost)
	if holders, err := primary.LockHolders(ctx, config.WithdrawalName); err != nil || holders > 0 {
		slog.Info("shutdown: this replica keeps its priority", "reason", cmp.Or(err, errors.New("a handover is in progress")))
		return release
	}
	errlog.Warn(s.own().SetPriority(ctx, config.NotEligible), "shutdown: this replica cannot be made ineligible")
	if !poll.Until(config.SentinelWait, poll.Fast, func() bool {
		state, _ := node.SentinelAt(c, primary.Host).State(ctx) // A Sentinel that does not reply is not waited for.
		seen, isKnown := state.Replica(c.Host)
		return !isKnown || !seen.IsEligible()
	}) {
		slog.Warn("shutdown: the Sentinel of the primary still considers this replica eligible")
	}
	if staying := guard.StayingReplicas(ctx, c, primary.Host, c.Host); len(staying) < c.MinReplicas {
		release, err = primary.Subscribe(ctx, config.HandoverChannel, config.WithdrawalName)
		errlog.Warn(err, "shutdown: the handover lock cannot be taken")
		gone := append(config.Without(s.absent, staying...), c.Host)
		errlog.Warn(guard.Relax(ctx, c, primary.Host, gone...), "write guard: it cannot be lowered on the primary")
	}
	return release
}
