package simulation

import (
	"cmp"
	"context"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/supervisor"
	"pod-agent/internal/topology"
)

type stage int

const (
	idle stage = iota
	electing
	selecting
	promoting
	awaitingPromotion
	reconfiguring
)

// failover is the state of the failover that one Sentinel runs. No other knows of it before the stage reconfiguring [hello].
type failover struct {
	stage            stage
	stageAt, retryAt instant
	epoch            int
	isForced         bool
	chosen           *unit
	chosenBy         *redis // the process whose INFO led to the choice
}

func (s *sentinel) quorum() int       { return len(s.cluster.Peers)/2 + 1 }
func (s *sentinel) enter(next stage)  { s.stage, s.stageAt = next, s.now }
func (s *sentinel) postponeFailover() { s.retryAt = s.now + 2*failoverTimeout + s.upTo(second) }

// force is SENTINEL FAILOVER, which needs no vote [forced]. It returns false for NOGOODSLAVE.
func (s *sentinel) force() bool {
	if s.stage == idle && s.bestReplica() != nil {
		s.begin(true)
	}
	return s.stage != idle
}

func (s *sentinel) begin(isForced bool) {
	s.currentEpoch++
	s.failover, s.votedEpoch = failover{epoch: s.currentEpoch, isForced: isForced}, s.currentEpoch
	s.enter(electing)
	s.postponeFailover()
	for id := range s.peers {
		s.peers[id].askedAt = 0
	}
}

func (s *sentinel) abort() {
	s.note("Sentinel aborts its failover")
	s.failover = failover{retryAt: s.retryAt}
}

func (s *sentinel) runFailover() {
	switch {
	case s.stage == idle:
		if s.seesPrimaryDown() && s.now >= s.retryAt && s.count(func(p *peer) bool { return s.since(p.reportedDownAt) <= 5*second }) >= s.quorum() {
			if s.begin(false); s.chance(10) {
				return // Its requests are late, so the vote may split.
			}
		}
	case s.stage == reconfiguring:
		s.reconfigure()
	case s.stage == awaitingPromotion && s.servers[s.chosen.id].isPrimary:
		s.named, s.configEpoch, s.helloAt = s.chosen, s.epoch, s.now+step
		s.enter(reconfiguring)
		s.onSwitch(s.primary, s.chosen)
	case s.stage == electing && (s.isForced || s.isElected()):
		s.enter(selecting)
		s.onElected(s.primary)
	case s.stage == selecting:
		s.enter(promoting)
		if s.chosen = s.bestReplica(); s.chosen == nil {
			s.abort()
		} else {
			s.chosenBy = s.servers[s.chosen.id].process
		}
	case s.stage == promoting && s.servers[s.chosen.id].isConnected:
		s.enter(awaitingPromotion)
		if s.servers[s.chosen.id].isPrimary {
			s.chosenBy.becomePrimary(s) // Its INFO confirms the promotion, even if the command never arrives.
		}
		s.sendPromotion(s.chosen.redis)
	case s.since(s.stageAt) > failoverTimeout: // A step that can be taken is taken however late.
		s.abort()
	}
	if s.seesPrimaryDown() {
		s.askPeers()
	}
}

// sendPromotion sends REPLICAOF NO ONE once. It may arrive late, but never at another process.
func (s *sentinel) sendPromotion(r *redis) {
	by := *s
	s.spawnWhile(func() bool { return r != nil && r.unit.redis == r }, func(t *task) {
		arrives := func() bool { return s.sendsTo(r.unit) && r.isRunning() && !(s.servers[r.id].isBlocked && r.isPaused()) }
		if t.await(failoverTimeout, arrives) && !r.isLoading() {
			s.note("Sentinel promotes", r.unit)
			r.checkPromotion(&by)
			r.promote()
			r.disconnectAll() // Sentinel closes the connections of clients.
		}
	})
}

// count returns the number of matching Sentinels, including this one.
func (s *sentinel) count(matches func(*peer) bool) int {
	n := 1
	for id := range s.peers {
		if s.knowsSentinel[id] && matches(&s.peers[id]) {
			n++
		}
	}
	return n
}

func (s *sentinel) isElected() bool {
	votes := s.count(func(p *peer) bool { return p.supportedEpoch == s.epoch })
	return s.currentEpoch == s.epoch && votes >= s.quorum() && 2*votes > s.count(func(*peer) bool { return true })
}

// askPeers is SENTINEL IS-MASTER-DOWN-BY-ADDR. A Sentinel votes once in an epoch, even if it sees the primary up [vote].
func (s *sentinel) askPeers() {
	for id, u := range s.units {
		p, other := &s.peers[id], u.sentinel
		if !s.knowsSentinel[id] || s.since(p.askedAt) < second || s.sentinelReply(u) != topology.Replied {
			continue
		}
		if p.askedAt, p.reportedDownAt = s.now, 0; other.primary != s.primary {
			continue
		}
		if other.seesPrimaryDown() && !other.isInTilt() {
			p.reportedDownAt = s.now
		}
		if s.stage != idle && other.votedEpoch < s.epoch && other.currentEpoch <= s.epoch {
			other.currentEpoch, other.votedEpoch, p.supportedEpoch = s.epoch, s.epoch, s.epoch
			other.postponeFailover()
		}
	}
}

// bestReplica implements [selection].
func (s *sentinel) bestReplica() *unit {
	maxInfoAge, maxSilence := 3*infoPeriod, 10*s.downAfter
	if primary := &s.servers[s.primary.id]; primary.isDown {
		maxInfoAge, maxSilence = 5*pingPeriod, maxSilence+s.since(min(primary.pongAt, cmp.Or(primary.pendingSince, primary.changedAt)))
	}
	fit := slices.DeleteFunc(slices.Clone(s.units), func(u *unit) bool {
		v := &s.servers[u.id]
		return u == s.primary || v.isDown || !v.isConnected || v.priority == 0 || s.since(v.infoAt) > maxInfoAge || v.silence > maxSilence
	})
	if len(fit) == 0 {
		return nil
	}
	// The run ID breaks ties: at random, but in the same way for concurrent failovers.
	s.random.Shuffle(len(fit), func(i, j int) { fit[i], fit[j] = fit[j], fit[i] })
	choosers := func(u *unit) int {
		return count(s.units, func(by *unit) bool { return by.sentinel != nil && by.sentinel.chosen == u })
	}
	return slices.MinFunc(fit, func(a, b *unit) int {
		x, y := &s.servers[a.id], &s.servers[b.id]
		return cmp.Or(cmp.Compare(x.priority, y.priority), cmp.Compare(y.offset, x.offset), cmp.Compare(choosers(b), choosers(a)))
	})
}

// reconfigure points the other replicas to the new primary, but not the old primary [forced].
func (s *sentinel) reconfigure() {
	for _, u := range s.units {
		if s.knowsRedis[u.id] && u != s.primary && u != s.chosen {
			s.repoint(u, s.chosen)
		}
	}
	if s.since(s.stageAt) > 200*ms {
		s.monitor(s.chosen)
	}
}

// runScript starts a script of Sentinel. It runs in Sentinel's container, so it outlives the agent [scripts].
func (s *sentinel) runScript(body func(*task)) {
	s.spawnWhile(func() bool { return s.unit.sentinel != nil }, body)
}

// onElected is supervisor.OnEvent for +elected-leader [scripts].
func (s *sentinel) onElected(old *unit) {
	if s.note("Sentinel leads a failover from", old); old.redis != nil && !s.isForced {
		old.redis.deposedAt = s.now
	}
	s.runScript(func(t *task) {
		t.sleep(t.upTo(oneOf(t.world, 100*ms, 100*ms, second))) // A busy machine starts the script late.
		if process := old.redis; t.awaitReply(old, (*unit).redisReply, 30*second) && old.redis == process {
			_ = node.RedisAt(t.cluster, old.host).SetGuard(context.Background(), config.FailoverGuard) // The script only logs it.
		}
	})
}

// onSwitch is supervisor.OnSwitch [scripts]. Sentinel learns of a switch from a hello or an INFO reply, and so between two runs of
// its timer. Only the timer starts scripts, also in TILT mode.
func (s *sentinel) onSwitch(old, primary *unit) {
	if s.note("Sentinel names", primary); old != s.unit {
		return
	}
	s.scripts = append(s.scripts, func(t *task) {
		if ctx := context.Background(); node.LocalSentinel(t.cluster).Advertises(ctx, primary.host) {
			seen, _ := node.LocalRedis(t.cluster).Observe(ctx) // Without a reply, there is no action.
			actions := control.AfterSwitch(t.cluster, &seen, primary.host)
			(&supervisor.Applier{Pod: container{s.unit}}).ApplyAll(ctx, &control.Snapshot{Cluster: t.cluster, Redis: seen}, actions)
		}
	})
}
