package simulation

import (
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/failover/topology"
)

// election models quorum.task. Every history begins after the first generation.
type election struct {
	*task
	voters []string
}

func (u *unit) startElectionTask(kind control.Kind) {
	r := u.redis
	if r == nil || kind == control.JoinUnchecked {
		return
	}
	u.agent.election = u.spawnWhile(func() bool { return u.redis == r }, func(t *task) {
		if e := (election{t, t.cluster.PeersAndLeaving()}); kind == control.Maintain {
			e.maintain()
		} else if r.isPrimary() {
			e.campaign()
		}
	})
}

func (e election) isProven(votes quorum.Votes) bool { return votes.Prove(e.host, e.voters) }

// gather returns the votes of the units that reply and agree. It waits for a silent unit unless the votes are evidence.
func (e election) gather(agrees func(*unit) bool) quorum.Votes {
	votes, hasTimeout := append(make(quorum.Votes, 0, len(e.voters)), e.vote()), false
	for _, host := range e.voters {
		e.interleave()
		switch u := e.at(host); {
		case u == e.unit:
		case e.redisReply(u) == topology.Stalled:
			hasTimeout = true
		case agrees(u) && !e.isUnlucky():
			votes = append(votes, u.vote())
		}
	}
	if hasTimeout && !e.isProven(votes) {
		e.sleep(replyTimeout)
	}
	return votes
}

func (e election) campaign() {
	votes := e.gather(func(*unit) bool { return true })
	if e.isProven(votes) {
		e.startGeneration(quorum.Generation{Number: votes.Latest() + 1, Primary: e.host, Members: e.redis.record.Joined.Members})
		return
	}
	e.redis.isChosen, e.redis.isWaiting = false, votes.Latest() > 0
	if successor, exists := votes.Successor(e.voters); exists {
		e.failOverTo(e.at(successor))
	}
}

func (e election) startGeneration(g quorum.Generation) {
	if !e.promise(g) {
		return
	}
	if !e.isProven(e.gather(func(u *unit) bool { return u.promise(g) })) {
		e.redis.isWaiting = true
	} else if e.redis.open(g) {
		e.attach(g)
	}
}

func (e election) attach(g quorum.Generation) quorum.Votes {
	return e.gather(func(u *unit) bool {
		if r := u.redis; r != nil && !r.record.IsBlank() && !(r.progress.IsAttached && r.record.Joined.Number == g.Number) {
			e.admit(r, g)
		}
		return true
	})
}

func (e election) admit(r *redis, g quorum.Generation) {
	if own := e.vote(); e.redis.validLogin == g.Number {
		r.join(g, own.Confirmed.Offset)
	}
}

func (e election) maintain() {
	g := e.redis.record.Joined
	votes := e.attach(g)
	if votes.Supersede(g) {
		e.note("closes its superseded generation")
		e.redis.close()
		return
	}
	for _, vote := range votes {
		if vote.Record.IsBlank() && votes.AdmitBlank(g, e.voters) {
			e.onRedis(e.at(vote.Host), func(r *redis) { e.admit(r, g) })
		}
	}
	next := quorum.Generation{Number: votes.Latest() + 1, Primary: e.host, Members: votes.NextMembers(g, e.voters)}
	if !e.redis.isOpen() || votes.Latest() == g.Number && slices.Equal(next.Members, g.Members) {
		return
	}
	canRenew := e.isProven(votes) && votes.CoveredBy(votes[0]).IsMajority(next.Members, e.voters)
	if canRenew && e.cluster.IsPlanned() && control.IsUndisputed(e.cluster, e.survey().Sentinels) {
		e.whileLocked(e.unit, func() {
			guard, pausedAt := e.redis.guard, e.now
			e.redis.suspend()
			e.startGeneration(next)
			e.poll(e.cluster.Limits.CatchUpTimeout, func() bool { return e.redis.goodReplicas() >= guard })
			e.endPause(e.unit, pausedAt, guard)
		})
	}
}

func (e election) failOverTo(successor *unit) {
	c, sentinels := e.cluster, e.survey().Sentinels
	executors := control.Executors(e.host, c.Peers, sentinels)
	if len(executors) == 0 || !control.IsUndisputed(c, sentinels) || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver) {
		return
	}
	e.whileLocked(e.unit, func() {
		if e.note("yields to", successor); !e.onRedis(successor, func(r *redis) { r.volunteer(e.unit) }) {
			return
		}
		for _, host := range config.Without(e.voters, e.host, successor.host) {
			e.onRedis(e.at(host), (*redis).withdraw)
		}
		if executor := e.at(executors[0]); e.poll(config.SentinelWait, func() (isAccepted bool) {
			if s := e.readSentinel(executor); s.IsSteady(e.host) && topology.PromotesOnly(c, s, successor.host) {
				e.onSentinel(executor, func(s *sentinel) { isAccepted = s.force() })
			}
			return isAccepted
		}) {
			e.poll(control.FailoverRetry, func() bool { return !e.redis.isPrimary() })
		}
	})
}
