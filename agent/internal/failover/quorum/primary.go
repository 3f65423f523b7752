package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

func (k *task) existing() []string { return k.cluster.PeersAndLeaving() }

// staying returns the units that the next generation is for. A failover would wait for a departing member. With fewer than three
// planned units, the option is about to end.
func (k *task) staying() []string {
	if k.cluster.HasGuard() {
		return k.cluster.Peers
	}
	return k.existing()
}

// broadcast sends a request to the other units and returns their responses together with own.
func (k *task) broadcast(own Response, send func(c *config.Cluster, host string) (Response, error), isEnough func(responses) bool) responses {
	c := k.cluster
	others := config.Without(k.existing(), c.Host)
	return gather(responses{own}, others, &k.unit.failures, func(host string) (Response, error) { return send(c, host) }, isEnough)
}

func (k *task) survey(ctx context.Context, own Response, isEnough func(responses) bool) responses {
	return k.broadcast(own, func(c *config.Cluster, host string) (Response, error) {
		return call(ctx, c, host, verbVote, request{})
	}, isEnough)
}

func (k *task) isProven(all responses) bool {
	return all.votes().Prove(k.cluster.Host, k.existing())
}

// isAdvertised reports whether the Sentinels consider this unit the primary. An election by any other unit would disconnect the
// replicas from the real primary.
func (k *task) isAdvertised(ctx context.Context) bool {
	return control.IsUndisputed(k.cluster, node.QuerySentinels(ctx, k.cluster, k.cluster.Peers))
}

// replicateIfUnchecked lets a new replica connect to a primary that does not enforce failover-quorum yet. If the primary still
// has the default masteruser, the local Redis gets the default masteruser too.
func (k *task) replicateIfUnchecked(ctx context.Context, primary string) error {
	c := k.cluster
	if usesReplicationUser(ctx, node.LocalRedis(c)) || !usesReplicationUser(ctx, node.RedisAt(c, primary)) {
		return nil
	}
	return k.unit.replicateUnchecked(ctx, c)
}

// bootstrap runs the first election, on a primary that has no saved election state. It starts a generation once every unit has
// replied, if no earlier one has had a majority. Until then, replication works as it does without failover-quorum.
func (k *task) bootstrap(ctx context.Context, own Response, hasCompleteAOF bool) error {
	c := k.cluster
	all := k.survey(ctx, own, nil)
	// A primary that has served all along has not lost a record, and must not yield to a generation that never had its writes.
	latest := all.votes().Latest()
	if latest > 0 && (k.unit.isLockedOut() || !all.votes().LackMajority()) {
		return k.awaitQuorum(ctx, all)
	}
	// Before the first election there is no list of voting members, so treat every unit as a member.
	members := k.existing()
	k.report(&Status{Silent: all.votes().missing(members)})
	// Require replies from a majority. This unit may have lost its volume, and with it the state of an earlier election. The
	// unreachable units might be the only ones that still know of that election.
	if k.unit.isLockedOut() && !k.isMajorityBlank(ctx, all.votes()) {
		return nil
	} else if err := k.unit.replicateUnchecked(ctx, c); err != nil {
		return err
	}
	// Wait until all units are ready. A unit that missed the first election would have no saved election state, and the votes of
	// such units are ignored in a failover.
	if len(all.ready().votes().missing(members)) > 0 || !hasCompleteAOF || !c.IsPlanned() || !k.isAdvertised(ctx) {
		return nil
	}
	g := Generation{latest + 1, c.Host, slices.Sorted(slices.Values(members))}
	if latest > 0 {
		// A blank unit may join the earlier generation until that has ended, so only the votes after its end count.
		if err := k.endEarlier(ctx, all.votes(), g); err != nil {
			return err
		}
		if all = k.survey(ctx, own, nil); len(all.votes().missing(members)) > 0 || !all.votes().LackMajority() {
			return nil
		}
	}
	return k.whilePaused(ctx, func() error {
		if _, err := k.unit.open(ctx, c, g, own); err != nil {
			return err
		}
		slog.Info("quorum: the first generation has started", "members", len(g.Members))
		k.admitBlank(ctx, all, g)
		return nil
	})
}

// endEarlier has each unit with a record promise g, so that it confirms no more writes.
func (k *task) endEarlier(ctx context.Context, votes Votes, g Generation) error {
	for _, each := range votes {
		if each.Record.IsBlank() {
			continue
		} else if _, err := call(ctx, k.cluster, each.Host, verbPromise, request{Generation: g}); err != nil {
			return err
		}
	}
	return nil
}

// isMajorityBlank reports whether most units know of no election. A unit whose agent has not voted shows that by its masteruser, so
// that Redis replicates also behind a NetworkPolicy that closes the agents' port.
func (k *task) isMajorityBlank(ctx context.Context, votes Votes) bool {
	if votes.IsMajority(k.existing(), k.existing()) {
		return true
	}
	silent := votes.missing(k.existing())
	for i, login := range poll.All(silent, func(host string) string { return loginOf(ctx, node.RedisAt(k.cluster, host)) }) {
		if login == config.ReplicationUser || login == config.BlankUser {
			votes = append(votes, Vote{Host: silent[i]})
		}
	}
	return votes.IsMajority(k.existing(), k.existing())
}

// campaign runs an election to confirm the local Redis as the primary. An election is needed after Redis is promoted or
// restarted. A primary that has voted in a newer election must also be re-elected, because voting locks out its replicas.
func (k *task) campaign(ctx context.Context, own Response) error {
	// First check that this unit would win, like Raft's pre-vote. The real vote is disruptive, because each voter disconnects
	// from its current primary.
	all := k.survey(ctx, own, func(all responses) bool { return all.votes().ProveWithoutFiles(k.cluster.Host, k.existing()) })
	if !k.isProven(all) {
		k.unit.noteLostElection()
		return k.awaitQuorum(ctx, all)
	}
	return k.startGeneration(ctx, Generation{all.votes().Latest() + 1, k.cluster.Host, own.Vote.Record.Joined.Members})
}

// startGeneration runs the election that makes this unit the primary for g, a new term. Every unit is asked to stop replicating
// and to report its final offset. If the replies show that this unit has every write that a majority acknowledged, this unit wins
// and lets the replicas connect.
func (k *task) startGeneration(ctx context.Context, g Generation) error {
	began := poll.Now()
	own, err := k.unit.promise(ctx, k.cluster, g)
	if err != nil {
		if k.unit.IsClosed() {
			k.report(&Status{IsWaiting: true, Silent: []string{k.cluster.Host}})
		}
		return err
	}
	all := k.broadcast(own, func(c *config.Cluster, host string) (Response, error) {
		return call(ctx, c, host, verbPromise, request{Generation: g})
	}, k.isProven)
	if !k.isProven(all) {
		successor, _ := all.votes().Successor(k.existing()) // A later awaitQuorum call fails over to this host, if any.
		k.report(&Status{IsWaiting: true, Silent: all.votes().missing(k.existing()), Successor: successor})
		return errors.New("the units that have promised are too few, or have more data")
	}
	if own, err = k.unit.open(ctx, k.cluster, g, own); err != nil {
		return err
	}
	k.report(&Status{})
	k.attach(ctx, own, func(all responses) bool { return all.votes().IsMajority(g.Members, k.existing()) })
	slog.Info("quorum: a generation has started, with this unit as its primary",
		"generation", g.Number, "members", len(g.Members), "took", poll.Since(began).Round(time.Millisecond))
	return nil
}

// maintainGeneration runs periodically on an elected primary, and lets new and restarted units join as replicas. It runs a new
// election if units were added or removed, or if any unit has voted in a newer election.
func (k *task) maintainGeneration(ctx context.Context) error {
	own, err := k.unit.refreshUser(ctx, k.cluster)
	if err != nil || !own.IsOpen {
		return err
	}
	g, all := own.Vote.Record.Joined, k.attach(ctx, own, nil)
	votes := all.votes()
	if votes.Supersede(g) {
		// Sentinel may have aborted the failover after that election. Once closed, this primary must win another or yield.
		slog.Warn("quorum: another unit has won a later election", "generation", g.Number)
		_, err := k.unit.apply(ctx, k.cluster, func(bool) error { return k.unit.close(ctx, k.cluster) })
		return err
	}
	k.report(&Status{Silent: votes.missing(intersect(g.Members, k.existing())), Unadmitted: k.admitBlank(ctx, all, g)})

	// A unit that has voted in a newer election rejects all older generations, so pick a number above any that a unit has seen.
	next := Generation{votes.Latest() + 1, g.Primary, votes.NextMembers(g, k.staying())}
	if votes.Latest() == g.Number && slices.Equal(next.Members, g.Members) {
		return nil
	}
	canRenew := k.isProven(all) && votes.CoveredBy(own.Vote).IsMajority(next.Members, k.existing())
	// Skip the election if this unit is being removed (not planned), because it will soon hand over the primary role anyway.
	if !canRenew || !k.cluster.IsPlanned() || !k.isAdvertised(ctx) {
		return nil
	}
	return k.whilePaused(ctx, func() error { return k.startGeneration(ctx, next) })
}

// attach polls the other units and sends JOIN to each unit that has not yet accepted this unit as its elected primary. Units with
// no saved election state are skipped; admitBlank handles those.
func (k *task) attach(ctx context.Context, own Response, isEnough func(responses) bool) responses {
	g := own.Vote.Record.Joined
	return k.broadcast(own, func(c *config.Cluster, host string) (Response, error) {
		response, err := call(ctx, c, host, verbVote, request{})
		record := response.Vote.Record
		hasJoined := response.IsAttached && record.Joined.Number == g.Number
		if err != nil || hasJoined || !response.IsReady || record.IsBlank() || record.Latest() > g.Number {
			return response, err
		}
		return k.admit(ctx, c, response, g)
	}, isEnough)
}

// admitBlank sends JOIN for generation g to the "blank" units: those that are new or have lost their volume. If the replies
// cannot rule out an election newer than g, it sends nothing and returns the hosts of the blank units.
func (k *task) admitBlank(ctx context.Context, all responses, g Generation) (unadmitted []string) {
	c, blank := k.cluster, map[string]Response{}
	for _, each := range all {
		if host := each.Vote.Host; host != c.Host && each.IsReady && each.Vote.Record.IsBlank() {
			blank[host], unadmitted = each, append(unadmitted, host)
		}
	}
	votes := all.votes()
	if votes.Latest() > 0 && !votes.AdmitBlank(g, k.existing()) {
		return slices.Sorted(slices.Values(unadmitted))
	}
	poll.Each(unadmitted, func(host string) {
		_, err := k.admit(ctx, c, blank[host], g)
		k.unit.failures.Record(err, "quorum: a new unit cannot join", "unit", config.ShortName(host))
	})
	return nil
}

func (k *task) admit(ctx context.Context, c *config.Cluster, other Response, g Generation) (Response, error) {
	own, err := k.unit.vote(ctx, c)
	if err != nil {
		return Response{}, err
	} else if !own.IsOpen || own.Vote.Record.Joined.Number != g.Number {
		return Response{}, fmt.Errorf("generation %d has ended", g.Number)
	}
	// The joining unit may still have an old replication connection, which WAIT would count as a second replica. Close that
	// connection. If a majority needs only one replica, the double count is harmless.
	if replicasOfMajority := len(g.Members) / 2; replicasOfMajority > 1 {
		if err := closeDeadLink(ctx, c, other.Vote.Host); err != nil {
			return Response{}, err
		}
	}
	return call(ctx, c, other.Vote.Host, verbJoin, request{Generation: g, Process: other.Process, Floor: own.Vote.Confirmed.Offset})
}

// closeDeadLink closes a replication connection left over from a previous Redis process on host, because WAIT would count it as
// an extra replica. CLIENT KILL cannot select a replica by host name, so all replicas are disconnected and reconnect.
func closeDeadLink(ctx context.Context, c *config.Cluster, host string) error {
	local := node.LocalRedis(c)
	own, err := local.Info(ctx, node.Replication)
	if err != nil || !slices.Contains(own.OnlineReplicas(), host) {
		return err
	}
	other, err := node.RedisAt(c, host).Info(ctx, node.Replication)
	if err != nil || other.Link == topology.LinkUp {
		return err
	}
	slog.Info("quorum: a unit returns while its former link is open; the replicas reconnect", "unit", config.ShortName(host))
	return local.Disconnect(ctx, node.ReplicaLinks)
}

// whilePaused pauses writes during a change that reconnects the replicas, so that clients block instead of getting NOREPLICAS.
func (k *task) whilePaused(ctx context.Context, change func() error) error {
	c, redis := k.cluster, node.LocalRedis(k.cluster)
	release, err := redis.LockHandover(ctx, config.WithdrawalName)
	if err != nil {
		return err
	}
	defer release()
	info, infoErr := redis.Info(ctx, node.Replication)
	guard, err := redis.Guard(ctx)
	if err := errlog.Join(infoErr, err); err != nil {
		return err
	} else if guard >= config.StartGuard {
		return change()
	}
	pausedAt := poll.Now()
	if err = redis.Suspend(ctx); err == nil {
		err = change()
		poll.Until(c.Limits.CatchUpTimeout, poll.Fast, func() bool {
			now, _ := redis.Info(ctx, node.Replication) // On error, no replica counts as online.
			return len(now.OnlineUnits(c)) >= min(c.MinReplicas, len(info.OnlineUnits(c)))
		})
	}
	// A long pause may have triggered a Sentinel failover. Unless the Sentinels rule that out, the fence of Suspend stays until the
	// control loop finds writes safe.
	if poll.Since(pausedAt) < c.Pause() || err == nil && redis.IsSuspended(ctx) && k.rulesOutFailover(ctx) {
		err = errlog.Join(err, redis.RestoreGuard(ctx, guard))
	}
	return errlog.Join(err, redis.Resume(ctx))
}

// rulesOutFailover reports whether every Sentinel monitors this paused primary, and none has set s_down or is about to. It logs
// each that does not. The flag "disconnected" is harmless: Sentinel reconnects when a pause has blocked its link for half of
// down-after.
func (k *task) rulesOutFailover(ctx context.Context) bool {
	ctx, cancel := context.WithDeadline(ctx, poll.Now().Add(topology.DownMargin/2))
	defer cancel()
	c, hosts := k.cluster, k.existing()
	sentinels, causes := node.SurveySentinels(ctx, c, hosts)
	for _, s := range sentinels {
		switch {
		case s.Recorded != c.Host || s.IsFailingOver():
			causes[s.Host] = errors.New("it has begun a failover, or names another primary")
		case s.ReportsDown() || s.IsNearlyDown():
			causes[s.Host] = errors.New("it has set s_down for this primary, or is about to")
		}
	}
	for _, host := range hosts {
		errlog.Warn(causes[host], "quorum: the fence stays after a long pause, since a Sentinel may fail over", "sentinel", host)
	}
	return len(causes) == 0
}

// report stores found as the current quorum status. Replicas pass nil. The charm and the exporter are informed when the primary
// starts or stops waiting for votes. The charm is also notified about new units that wait to join.
func (k *task) report(found *Status) {
	before := k.unit.status.Swap(found)
	if reflect.DeepEqual(before, found) || !before.needsAttention() && !found.needsAttention() {
		return
	}
	if found != nil && found.IsWaiting {
		slog.Warn("quorum: this primary may lack confirmed writes, and waits",
			"silent", config.ShortNames(found.Silent), "successor", config.ShortName(found.Successor))
	}
	Local.Announce(found)
}
