package simulation

import (
	"cmp"
	"strconv"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const replTimeout = 20 * second

// link is a replication connection. Each end keeps it until it learns that the other has closed it, or until replTimeout.
type link struct {
	source              *redis
	isOnline            bool
	replID, user        string
	copy                *write // the data when the full sync began
	copyOffset          int64
	copiedAt            instant // the end of the full sync
	streamsAt           instant // the first REPLCONF ACK after it [first-ack]
	ackedAt, receivedAt instant
	retransmitAt        instant
}

func (r *redis) replicaOf(primary *unit) {
	if r.primary != primary {
		r.note("replicates from", primary)
		r.primary, r.hasClients = primary, false
		r.reconnect()
	}
}

func (r *redis) reconnect() {
	r.upstream, r.retryAt = nil, 0
	r.log()
}

func (r *redis) closeLinks() { r.links = [maxUnits]*link{} }

// promote is REPLICAOF NO ONE. Redis remembers one former replication ID [psync].
func (r *redis) promote() {
	if s := &r.stream; !r.isPrimary() {
		s.FormerReplID, s.FormerUntil, s.ReplID = s.ReplID, s.Offset, strconv.Itoa(r.newID())
		r.primary, r.upstream, r.heardAt = nil, nil, 0
		r.closeLinks()
		r.log()
	}
}

// silence is the time since the last byte from a primary, or 0 if there has been none.
func (r *redis) silence() time.Duration { return r.since(cmp.Or(r.heardAt, r.now)) }

func (r *redis) dropDeadLinks() {
	for id, l := range r.links {
		if l == nil {
			continue
		}
		other := r.units[id]
		if isClosed := other.redis == nil || other.redis.upstream != l; isClosed && other.sendsTo(r.unit) || r.since(l.ackedAt) > replTimeout {
			r.links[id] = nil
			r.log()
		}
	}
}

func (r *redis) replicate() {
	switch l := r.upstream; {
	case r.isFull():
		r.upstream = nil
	case l == nil:
		r.connect()
	case r.since(l.receivedAt) > replTimeout:
		r.reconnect()
	case !r.primary.sendsTo(r.unit):
		if r.now >= l.retransmitAt { // TCP backs off, so the link stays stalled after the partition.
			l.retransmitAt = r.now + r.since(l.receivedAt) + 200*ms
		}
	case r.now < l.retransmitAt:
	case r.primary.redis != l.source || l.source.links[r.id] != l || l.source.stream.ReplID != l.replID:
		r.reconnect()
	case l.source.isRunning():
		r.receive(l)
	case r.isStreaming() && !r.isPaused() && r.now >= l.source.frozenUntil:
		// Redis writes to its replicas together with its replies, and so before a slow command.
		r.data, r.stream.Offset = l.source.data, l.source.stream.Offset
	}
}

// connect implements [psync] and [login]. A replica serves other replicas only while it has a link itself [chain].
func (r *redis) connect() {
	if r.now < r.retryAt {
		return
	}
	r.retryAt = r.now + second
	source := r.primary.redis
	if r.redisReply(r.primary) != topology.Replied || !source.hasData() || !source.hasUser(r.login) {
		return
	}
	l := &link{source: source, user: r.login, replID: source.stream.ReplID, copiedAt: r.now + r.copyTime, ackedAt: r.now, receivedAt: r.now}
	l.copy, l.copyOffset = source.data, source.stream.Offset
	l.isOnline = source.stream.CanResume(r.stream.ReplID, r.stream.Offset)
	r.upstream, source.links[r.id], source.stream.HasBacklog = l, l, true
	if l.isOnline {
		r.note("partial sync")
		if s := &r.stream; s.ReplID != l.replID {
			s.FormerReplID, s.FormerUntil, s.ReplID = s.ReplID, s.Offset, l.replID
		}
		r.receive(l)
	}
	r.log()
	source.log()
}

func (r *redis) receive(l *link) {
	if l.receivedAt = r.now; !l.isOnline && r.now >= l.copiedAt {
		r.note("full sync")
		r.stream = topology.Stream{ReplID: l.replID, HasBacklog: true, BacklogFrom: l.copyOffset, Offset: l.copyOffset}
		r.data, r.heardAt, r.hasSynced, r.isAppointed = l.copy, r.now, true, false
		r.volume.syncCopy = l.copy
		l.isOnline, l.streamsAt, r.rewrittenAt = true, r.now.Truncate(second)+second, r.now+r.copyTime
		r.log()
		l.source.log()
	}
	if r.isStreaming() && !r.isPaused() {
		s := l.source
		hasTraffic := s.pingSeconds == config.PingSeconds || s.greetedAt >= l.streamsAt
		if s.stream.Offset == r.stream.BacklogFrom && s.isPrimary() && !s.isPaused() && hasTraffic {
			s.stream.Offset++ // Only this first PING or hello matters to a decision [first-ack].
		}
		r.data, r.stream.Offset, r.heardAt, r.hasSynced = l.source.data, l.source.stream.Offset, r.now, true
	}
	if r.sendsTo(r.primary) {
		l.ackedAt = r.now
	}
}
