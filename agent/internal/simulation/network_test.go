package simulation

import (
	"context"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

const redisPort, sentinelPort = 6379, 26379

// network carries the requests of package node.
type network struct{ *world }

// errorReply is an error reply, as package node recognises it.
type errorReply string

func (e errorReply) Error() string { return string(e) }
func (errorReply) RedisError()     {}

func (n network) Query(ctx context.Context, server node.Server, commands []node.Command) (replies []any, err error) {
	t, timeout := n.running, server.ReplyTimeout()
	if n.trap != nil {
		n.trap(commands)
	}
	if deadline, exists := ctx.Deadline(); exists {
		timeout = min(timeout, deadline.Sub(n.clock()))
	}
	switch to := t.resolve(server.Host); server.Port() {
	case redisPort:
		err = t.request(to, (*unit).redisReply, timeout, func() error {
			replies, err = to.redis.execute(commands)
			return err
		})
	case sentinelPort:
		err = t.request(to, (*unit).sentinelReply, timeout, func() error {
			replies, err = to.sentinel.execute(commands)
			return err
		})
	case config.QuorumPort:
		err = t.request(to, (*unit).agentReply, timeout, func() error {
			replies, err = t.askAgent(to, commands[0], timeout)
			return err
		})
	}
	if err != nil {
		return nil, &node.RequestError{Server: server.String(), Command: commands[0], Err: err}
	}
	return replies, nil
}

// Reach is answered by the kernel, also for a process that does not run [accept].
func (n network) Reach(ctx context.Context, server node.Server) (err error) {
	t, to := n.running, n.running.resolve(server.Host)
	deadline, _ := ctx.Deadline()
	if !t.await(deadline.Sub(n.clock()), func() bool { return t.reaches(to) }) {
		err = os.ErrDeadlineExceeded
	} else if server.Port() == redisPort && to.redis == nil || server.Port() == sentinelPort && to.sentinel == nil {
		err = syscall.ECONNREFUSED
	} else {
		return nil
	}
	return &node.RequestError{Server: server.String(), Err: err}
}

func (t *task) resolve(host string) *unit {
	switch host {
	case localHost:
		return t.unit
	case serviceHost, node.SecondServiceHost(t.cluster):
		return t.service.endpoint
	}
	return t.at(host)
}

// request runs effect once the server replies. A request whose reply is lost has still had its effect.
func (t *task) request(to *unit, reply func(from, to *unit) topology.Reply, timeout time.Duration, effect func() error) error {
	if t.isKilled {
		panic(killed{}) // A killed process runs no deferred request.
	} else if timeout <= 0 {
		return os.ErrDeadlineExceeded
	} else if t.isUnlucky() {
		t.sleep(t.upTo(300 * ms))
	} else if t.chance(3) {
		t.sleep(step) // Sometimes the world goes on between two requests.
	}
	if reply(t.unit, to) == topology.Stalled && !t.awaitReply(to, reply, timeout) {
		return os.ErrDeadlineExceeded
	} else if reply(t.unit, to) == topology.Refused {
		return syscall.ECONNREFUSED
	}
	err := effect()
	if t.isUnlucky() {
		t.sleep(timeout)
		return os.ErrDeadlineExceeded
	}
	return err
}

func (t *task) awaitReply(to *unit, reply func(from, to *unit) topology.Reply, timeout time.Duration) bool {
	return t.await(timeout, func() bool { return reply(t.unit, to) != topology.Stalled })
}

// askAgent runs a request of failover-quorum in the other agent, which goes on with it after a timeout.
func (t *task) askAgent(to *unit, command node.Command, timeout time.Duration) ([]any, error) {
	verb, handle, text, err := command[0].(string), to.agent.handle, []byte(nil), io.EOF
	if verb == "VOLUNTEER" && to.redis != nil {
		to.redis.isAppointed = true
	}
	handler := to.spawn(func(*task) {
		if text, err = handle(context.Background(), to.cluster, verb, command[1].(string)); err != nil {
			err = errorReply("ERR " + err.Error())
		}
	})
	handler.run()
	if !t.await(timeout, func() bool { return handler.isDone && to.sendsTo(t.unit) }) {
		return nil, os.ErrDeadlineExceeded
	}
	return []any{string(text)}, err
}

// subscriber is a client that subscribes again whenever Redis closes its connection.
type subscriber struct {
	holder        *task
	to            *unit
	channel, name string
	pod           int // the holder's; the connection of a lost pod stays open
	isReleased    bool
	connectedTo   *redis
}

// subscription is the connection of a subscriber, as Redis sees it.
type subscription struct {
	*subscriber
	id                 int
	openedAt, pingedAt instant
}

func (n network) Subscribe(_ context.Context, server node.Server, channel, name string) (release func(), err error) {
	t := n.running
	s := &subscriber{holder: t, to: t.resolve(server.Host), channel: channel, name: name, pod: t.pod}
	if err = t.request(s.to, (*unit).redisReply, server.ReplyTimeout(), func() error { s.connect(); return nil }); err != nil {
		err = &node.RequestError{Server: server.String(), Command: node.Command{"SUBSCRIBE", channel}, Err: err}
	}
	n.subscribers = append(n.subscribers, s)
	return func() {
		if s.isReleased = true; s.to.redis.isRunning() {
			s.to.redis.watchSubscriptions()
		}
	}, err
}

func (s *subscriber) isClosed() bool { return s.isReleased || !s.holder.isAlive() }

func (s *subscriber) connect() {
	t, r := s.holder, s.to.redis
	if s.connectedTo != r && !s.isClosed() && t.now >= t.frozenUntil && t.redisReply(s.to) == topology.Replied {
		s.connectedTo, r.subscriptions = r, append(r.subscriptions, &subscription{s, t.newID(), t.now, t.now})
	}
}

func (w *world) runSubscribers() {
	w.subscribers = slices.DeleteFunc(w.subscribers, (*subscriber).isClosed)
	for _, s := range w.subscribers {
		s.connect()
	}
}

func (r *redis) watchSubscriptions() {
	r.subscriptions = slices.DeleteFunc(r.subscriptions, func(s *subscription) bool {
		isHeard := s.holder.pod == s.pod && s.holder.sendsTo(r.unit) && r.now >= s.holder.frozenUntil
		if isHeard {
			s.pingedAt = r.now
		}
		return isHeard && s.isClosed()
	})
}

// disconnect is CLIENT KILL for subscribers. Most of them are back before the next request.
func (r *redis) disconnect(matches func(*subscription) bool) {
	for _, s := range slices.Clone(r.subscriptions) {
		if matches(s) {
			r.subscriptions = slices.DeleteFunc(r.subscriptions, func(each *subscription) bool { return each == s })
			if s.connectedTo = nil; r.chance(90) {
				s.connect()
			}
		}
	}
}

func (r *redis) disconnectAll() { r.disconnect(func(*subscription) bool { return true }) }

// service is the primary Service. It follows the majority of the Sentinels, after a delay.
type service struct {
	endpoint, next *unit
	movesAt        instant
}

func (w *world) runService() {
	s := &w.service
	if primary := w.agreedPrimary(); primary != nil && primary != s.next {
		s.next, s.movesAt = primary, w.now+w.upTo(1200*ms)
	}
	if w.now >= s.movesAt {
		s.endpoint = s.next
	}
}
