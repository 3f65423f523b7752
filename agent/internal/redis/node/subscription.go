package node

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/resp"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Redis refuses SUBSCRIBE at maxmemory, from 7.2.14 on. It skips that check while writes are paused, because it cannot evict then.
// So a refused SUBSCRIBE is sent again right behind a short pause. Both must arrive in one packet, which go-redis cannot arrange.

// briefPause ends by itself, and never shortens the pause of a handover: Redis keeps the later end.
var briefPause = []string{"CLIENT", "PAUSE", "20", "WRITE"}

// Subscription is a connection that Redis counts as a subscriber until it is closed.
type Subscription struct {
	net.Conn
	replies *bufio.Reader
}

// OpenSubscription sends the commands of login, and subscribes. It fails if ctx is done first, and then closes connection.
//
// If Redis is full, a user that may not pause it keeps trying, until the agent of that Redis lets it in.
func OpenSubscription(ctx context.Context, connection net.Conn, login [][]string, mayPause bool, channels ...string) (*Subscription, error) {
	s := &Subscription{connection, bufio.NewReader(connection)}
	subscribe := append([]string{"SUBSCRIBE"}, channels...)
	keepOpen := context.AfterFunc(ctx, func() { files.CloseQuietly(s) })
	err := s.send(append(slices.Clone(login), subscribe)...)
	if mayPause && HasErrorCode(err, "OOM") {
		err = s.send(briefPause, subscribe)
	}
	for !mayPause && HasErrorCode(err, "OOM") && poll.Wait(ctx.Done(), poll.Short) {
		err = s.send(subscribe)
	}
	if !keepOpen() && !IsErrorReply(err) {
		err = ctx.Err()
	}
	if err != nil {
		files.CloseQuietly(s)
		return nil, err
	}
	return s, nil
}

// send writes the commands at once, and reads their replies up to the first error.
func (s *Subscription) send(commands ...[]string) error {
	var packet strings.Builder
	for _, words := range commands {
		packet.WriteString(resp.Encode(words...))
	}
	_, err := io.WriteString(s, packet.String())
	for i := 0; i < len(commands) && err == nil; i++ {
		_, err = resp.ReadReply(s.replies)
	}
	return err
}

// Receive waits for the next message, and returns its text. An error means that the subscription is lost.
func (s *Subscription) Receive() (string, error) {
	for {
		reply, err := resp.ReadReply(s.replies)
		// Redis refuses a PING while it is loading or busy, or cannot write to its volume. The subscription stays.
		if err != nil && !IsErrorReply(err) {
			return "", err
		} else if len(reply) == 3 && reply[0] == "message" {
			return reply[2], nil
		}
	}
}

// hold sends a PING every pingInterval until ctx is done or the connection is lost, and then closes it. It waits for no reply,
// because a stalled Redis must keep the subscription.
func (s *Subscription) hold(ctx context.Context) {
	defer files.CloseQuietly(s)
	defer context.AfterFunc(ctx, func() { files.CloseQuietly(s) })()
	lost := make(chan struct{})
	go func() {
		defer close(lost)
		for _, err := s.Receive(); err == nil; _, err = s.Receive() {
		}
	}()
	for poll.Wait(lost, pingInterval) {
		if _, err := io.WriteString(s, resp.Encode("PING")); err != nil {
			return
		}
	}
}

// Listen subscribes to channels under the given client name. The caller must close the result.
func (s Server) Listen(ctx context.Context, name string, channels ...string) (subscription *Subscription, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.ReplyTimeout())
	defer cancel()
	connection, err := s.Dial(ctx)
	if err == nil {
		subscription, err = OpenSubscription(ctx, connection, [][]string{
			{"AUTH", s.cluster.User, s.cluster.Reload().Password},
			{"CLIENT", "SETNAME", name},
			{"CLIENT", "NO-EVICT", "ON"}, // See exemptFromEviction.
		}, true, channels...)
	}
	if err != nil {
		return nil, s.wrapError(Command{"SUBSCRIBE", strings.Join(channels, " ")}, err)
	}
	return subscription, nil
}

// Subscribe subscribes to a channel under the given client name, and again after every disconnect, until release is called. An
// error means that Redis has not confirmed the subscription yet. Call release even then, to end the further attempts.
func (r Redis) Subscribe(ctx context.Context, channel, name string) (release func(), err error) {
	return Network.Subscribe(ctx, r.Server, channel, name)
}

func (tcp) Subscribe(ctx context.Context, s Server, channel, name string) (release func(), err error) {
	subscription, err := s.Listen(ctx, name, channel)
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	released := make(chan struct{})
	go func() {
		defer close(released)
		for {
			if subscription != nil {
				subscription.hold(ctx)
			} else {
				poll.Wait(ctx.Done(), poll.Short)
			}
			if ctx.Err() != nil {
				return
			}
			subscription, _ = s.Listen(ctx, name, channel) // The control loop logs a Redis that does not answer.
		}
	}()
	return func() {
		cancel()
		<-released
	}, err
}

// RefusesSubscribers reports whether this Redis is so full that it refuses SUBSCRIBE. It returns false if the request fails otherwise.
func (r Redis) RefusesSubscribers(ctx context.Context) bool {
	// No agent counts a client of this name as a holder of the handover lock.
	return HasErrorCode(r.WithClientName(config.StoppingChannel).Do(ctx, Command{"SUBSCRIBE", probeChannel}), "OOM")
}

// probeChannel is a channel that nobody looks at.
const probeChannel = "redis-k8s:probe"
