package simulation

import (
	"cmp"
	"context"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/supervisor"
	"pod-agent/internal/topology"
)

// Sentinel's periods, as the charm sets them.
const (
	downAfter       = 2 * second
	startDownAfter  = 10 * second
	failoverTimeout = 4 * second
	pingPeriod      = 400 * ms
	infoPeriod      = second
	helloPeriod     = 2 * second
	tiltPeriod      = 5 * second
)

// sentinelConf is the state that Sentinel keeps on the volume.
type sentinelConf struct {
	named                                 *unit // the advertised primary
	configEpoch, currentEpoch, votedEpoch int
	knowsRedis, knowsSentinel             [maxUnits]bool
}

// sentinel is one Sentinel process.
type sentinel struct {
	*unit
	*sentinelConf
	primary                                 *unit
	servers                                 [maxUnits]server
	peers                                   [maxUnits]peer
	downAfter                               time.Duration
	upSince                                 instant // when it last started or stalled
	ranAt, helloAt, tiltUntil, stalledUntil instant
	scripts                                 []func(*task) // that wait for the next run of the timer
	failover
}

// health is the result of Sentinel's PINGs to one process.
type health struct {
	pongAt, pendingSince, downAt instant
	isConnected, isDown          bool
}

// server is a Sentinel's view of a Redis, as of the last INFO [stale-info].
type server struct {
	health
	infoAt, changedAt instant
	process           *redis
	isBlocked         bool
	isPrimary         bool
	follows           *unit
	isLinked          bool
	priority          int
	offset            int64
	silence           time.Duration
}

// peer is a Sentinel's view of another.
type peer struct {
	health
	askedAt, reportedDownAt instant
	supportedEpoch          int // in which it voted for this Sentinel
}

func (u *unit) startSentinel() {
	timer := startDownAfter
	if u.volume.sentinel.named == nil {
		timer = downAfter
		u.writeSentinelConf(u.service.next) // The charm has recorded the same majority.
	}
	if saved := &u.volume.sentinel; saved.named == u && saved.configEpoch > 0 {
		others := config.Without(u.cluster.PeersAndLeaving(), u.host)
		if primary, isAbandoned := control.AbandonedPromotion(u.cluster, saved.configEpoch, u.startQuery(u.cluster.PeersAndLeaving(), others).read()); isAbandoned {
			u.note("Sentinel drops its promotion")
			saved.named, saved.configEpoch = u.at(primary), 0
		}
	}
	s := &sentinel{unit: u, sentinelConf: &u.volume.sentinel, downAfter: timer, upSince: u.now, ranAt: u.now - u.upTo(step)}
	u.sentinel, s.helloAt = s, u.now+u.upTo(helloPeriod)
	s.monitor(s.named)
	u.spawnWhile(func() bool { return u.sentinel == s }, func(t *task) {
		for timer := new(supervisor.SentinelTimer); ; {
			t.sleep(timer.Adjust(context.Background(), u.cluster))
		}
	})
	u.spawnWhile(func() bool { return u.sentinel == s }, func(t *task) {
		for s.stage == idle || !supervisor.HasStalledInFailover(context.Background(), u.cluster) {
			t.sleep(supervisor.MonitoringCheckInterval)
		}
		u.note("the stalled Sentinel is restarted")
		u.startSentinel()
	})
}

// monitor switches to a primary, and forgets all that INFO has told.
func (s *sentinel) monitor(primary *unit) {
	s.primary, s.named, s.failover, s.knowsRedis[primary.id] = primary, primary, failover{}, true
	for id := range s.servers {
		s.servers[id] = server{pongAt: s.now, pendingSince: s.now, changedAt: s.now, priority: 100, isPrimary: id == primary.id}
		s.peers[id].reportedDownAt = 0
	}
}

func (s *sentinel) isRunning() bool       { return s != nil && s.now >= max(s.frozenUntil, s.stalledUntil) }
func (s *sentinel) isInTilt() bool        { return s.now < s.tiltUntil }
func (s *sentinel) seesPrimaryDown() bool { return s.servers[s.primary.id].isDown }

func (s *sentinel) run() {
	if gap := s.since(s.ranAt); gap < 100*ms {
		return
	} else if gap > 2*second {
		s.tiltUntil = s.now + tiltPeriod // [tilt]
	}
	if s.since(s.ranAt) > 200*ms {
		s.upSince = s.now
	}
	s.ranAt = s.now
	for _, script := range s.scripts {
		s.runScript(script)
	}
	s.scripts = nil
	for _, u := range s.units {
		if s.knowsRedis[u.id] {
			s.watch(u)
		}
		if s.knowsSentinel[u.id] {
			s.ping(&s.peers[u.id].health, s.sentinelReply(u))
		}
	}
	if !s.isInTilt() {
		s.runFailover()
	}
	if s.now >= s.helloAt {
		s.sayHello()
	}
}

// ping implements [sdown].
func (s *sentinel) ping(h *health, reply topology.Reply) {
	h.isConnected = reply != topology.Refused
	if h.pendingSince == 0 && s.since(h.pongAt) >= pingPeriod {
		h.pendingSince = s.now
	}
	if h.pendingSince != 0 && reply == topology.Replied {
		h.pongAt, h.pendingSince = s.now, 0
	}
	if !s.isInTilt() {
		h.isDown = h.pendingSince != 0 && s.since(h.pendingSince) > s.downAfter
	}
	if h.isDown {
		h.downAt = s.now
	}
}

func (s *sentinel) watch(u *unit) {
	v, reply := &s.servers[u.id], s.redisReply(u)
	// A pause blocks the next hello, and all requests behind it [pause].
	if v.isBlocked = reply == topology.Replied && u.redis.isPaused() && (v.isBlocked || s.now >= s.helloAt); v.isBlocked {
		reply = topology.Stalled
	}
	// In one run of the timer, the promotion is sent before the INFO.
	isPromoting := s.stage == promoting && s.chosen == u && !s.isInTilt()
	if reply == topology.Replied && s.since(v.infoAt) >= infoPeriod && !isPromoting {
		s.readInfo(v, u.redis)
		s.correct(v, u.redis)
	}
	if reply == topology.Replied && u.isFull() {
		reply = topology.Failed // [misconf]
	}
	s.ping(&v.health, reply)
	if u == s.primary && !v.isPrimary && s.since(v.changedAt) > s.downAfter+2*infoPeriod {
		v.isDown = true // [wrong-role]
	}
}

func (s *sentinel) readInfo(v *server, r *redis) {
	if v.follows != r.primary || v.isPrimary != r.isPrimary() {
		v.changedAt = s.now
	}
	v.infoAt, v.isPrimary, v.follows, v.isLinked, v.silence = s.now, r.isPrimary(), r.primary, r.isLinked(), r.silence()
	if v.process = r; !v.isPrimary {
		v.priority, v.offset = r.priority, r.stream.Offset
	}
	for id, l := range r.links {
		s.knowsRedis[id] = s.knowsRedis[id] || l != nil && r.unit == s.primary
	}
}

// correct points a stray server to the primary, if that is healthy [correction].
func (s *sentinel) correct(v *server, r *redis) {
	primary, wait := &s.servers[s.primary.id], failoverTimeout
	if v.isPrimary {
		wait = 4 * helloPeriod
	}
	isHealthy := primary.isPrimary && !primary.isDown && s.since(primary.infoAt) < 2*infoPeriod
	isStray := r.unit != s.primary && r.unit != s.chosen && v.follows != s.primary
	if isStray && isHealthy && !s.isInTilt() && s.since(max(v.changedAt, v.downAt)) > wait {
		s.note("Sentinel corrects", r.unit)
		s.repoint(r.unit, s.primary)
	}
}

func (s *sentinel) repoint(u, primary *unit) {
	if s.redisReply(u) == topology.Replied && !u.redis.isLoading() {
		u.redis.replicaOf(primary)
		u.redis.disconnectAll()
	}
}

// sayHello spreads the configuration, directly and through each Redis. The highest epoch wins [hello].
func (s *sentinel) sayHello() {
	s.helloAt = s.now + helloPeriod
	for _, u := range s.units {
		if s.knowsRedis[u.id] && s.redisReply(u) == topology.Replied && !u.redis.isPaused() {
			u.redis.greetedAt = s.now
		}
		relays := func(via *unit) bool {
			return s.redisReply(via) == topology.Replied && !via.redis.isPaused() && via.reaches(u)
		}
		other := u.sentinel
		if other == s || !other.isRunning() || !s.reaches(u) && !slices.ContainsFunc(s.units, relays) {
			continue
		}
		other.hear(s.unit, s.currentEpoch, s.named, s.configEpoch)
	}
}

func (s *sentinel) hear(from *unit, currentEpoch int, primary *unit, configEpoch int) {
	s.knowsSentinel[from.id], s.currentEpoch = true, max(s.currentEpoch, currentEpoch)
	if configEpoch > s.configEpoch {
		s.noteRevelation(primary)
		if s.configEpoch = configEpoch; s.primary != primary {
			s.onSwitch(s.primary, primary)
			s.monitor(primary)
		}
	}
}

// state is the result of node.Sentinel.Observe.
func (s *sentinel) state() topology.Sentinel {
	primary := &s.servers[s.primary.id]
	found := topology.Sentinel{
		Host: s.host, Advertised: s.named.host, Recorded: s.primary.host, Epoch: s.configEpoch, IsInTilt: s.isInTilt(),
		Flags: append(primary.flags(), "master"), PongAgeMS: s.ageMS(primary.pongAt), Quorum: s.quorum(), DownAfterMS: int(s.downAfter / ms),
		SilentMS: s.ageMS(cmp.Or(primary.pendingSince, s.now)),
		Replicas: make([]topology.KnownNode, 0, len(s.planned)-1), Others: make([]topology.KnownNode, 0, len(s.planned)-1),
	}
	if s.stage != idle {
		found.Flags = append(found.Flags, "failover_in_progress")
	}
	for id, u := range s.units {
		if v := &s.servers[id]; s.knowsRedis[id] && u != s.primary {
			node := s.describe(u, &v.health)
			if node.Priority, node.Offset, node.InfoAgeMS = v.priority, int(v.offset), s.ageMS(v.infoAt); u == s.chosen {
				node.Flags = append(node.Flags, "promoted")
			}
			if v.isBlocked {
				node.PendingCommands = 1
			}
			found.Replicas = append(found.Replicas, node)
		}
		if s.knowsSentinel[id] {
			found.Others = append(found.Others, s.describe(u, &s.peers[id].health))
		}
	}
	return found
}

func (s *sentinel) ageMS(then instant) int { return int(s.since(then) / ms) }

func (s *sentinel) describe(u *unit, h *health) topology.KnownNode {
	return topology.KnownNode{Host: u.host, Flags: h.flags(), SilentMS: s.ageMS(cmp.Or(h.pendingSince, s.now))}
}

func (h *health) flags() (flags []topology.Flag) {
	if h.isDown {
		flags = append(flags, "s_down")
	}
	if !h.isConnected {
		flags = append(flags, "disconnected")
	}
	return flags
}
