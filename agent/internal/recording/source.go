package recording

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/files"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
	"pod-agent/internal/replication"
	"pod-agent/internal/segment"
	"pod-agent/internal/topology"
)

// member is a Redis that has the present data: the primary, or a replica in sync with it.
type member struct {
	host string
	info topology.Info
}

// survey is what the units say of their streams.
type survey struct {
	primary  member   // the one that Sentinel names; its info is zero if it does not reply
	guard    int      // of the primary
	replicas []member // the local one first
	silent   []string // the hosts that give no reply, load their data, or shut down
}

func takeSurvey(ctx context.Context, c *config.Cluster) (survey, error) {
	primary, err := node.FindPrimary(ctx, c)
	if err != nil {
		// Of two units one may be away, and the other takes writes.
		sentinel, localErr := node.LocalSentinel(c).State(ctx)
		if localErr != nil {
			return survey{}, fmt.Errorf("no primary is known: %w", err)
		}
		primary = sentinel.Recorded
	}
	hosts := slices.Concat([]string{c.Host}, c.Others(c.Host), c.Leaving)
	members := poll.All(hosts, func(host string) member {
		info, _ := node.RedisAt(c, host).Info(ctx, node.DefaultSections) // A Redis that does not reply has no stream.
		if info.Loading || info.ShutsDown {
			return member{host: host}
		}
		return member{host, info}
	})
	s := survey{guard: config.StartGuard}
	for _, each := range members {
		if each.info.Role == "" {
			s.silent = append(s.silent, each.host)
		}
		if each.host == primary {
			s.primary = each
		} else if each.info.Follows(primary) {
			s.replicas = append(s.replicas, each)
		}
	}
	if s.primary.info.Role != "" {
		if s.guard, err = node.RedisAt(c, primary).Guard(ctx); err != nil {
			return survey{}, err
		}
	}
	return s, nil
}

// serves returns whether the primary takes writes, from clients or from its source. Only then is its stream final.
func (s survey) serves() bool {
	info := s.primary.info
	if info.FollowsSource {
		return info.Link == topology.LinkUp
	}
	return s.guard < config.StartGuard && info.AcceptsWrites(s.guard)
}

// sources returns those on which the recorder counts for no write guard, the best first.
func (s survey) sources() []member {
	info := s.primary.info
	if info.IsPrimary() && s.guard == 0 || info.Link == topology.LinkUp {
		return append(slices.Clone(s.replicas), s.primary)
	}
	return s.replicas
}

// link says where to read the stream from a position on.
type link struct {
	member
	position segment.Position
	history  string // to ask for
	until    int64  // from that offset on a replica has the stream; 0: there is no such end
}

var (
	errNoSource = errors.New("no replica is in sync")
	errBroken   = errors.New("no Redis has the stream any more")
)

// prover returns whether the backlog of a Redis has a position, though under another replication ID.
type prover func(member, segment.Position) (bool, error)

// choose returns the link for the first position that the stream of the primary goes through. The positions are the latest
// first; all but the first lose writes that a failover has undone. errBroken is final, other errors may pass.
func (s survey) choose(positions []segment.Position, proves prover) (link, error) {
	for i, position := range positions {
		// The first position is no tick, and the second is one.
		mayProve := i < 2 && position.TimeMS != 0
		for _, each := range append(slices.Clone(s.replicas), s.primary) {
			stream := each.info.Stream
			found := link{member: each, position: position, history: position.History}
			isSource := slices.ContainsFunc(s.sources(), func(source member) bool { return source.host == each.host })
			if !stream.Continues(position.History, position.Offset) {
				// Redis remembers only one earlier ID, so two failovers hide that its backlog goes back to the position.
				if !mayProve || !stream.HasForgotten(position.History, position.Offset-int64(len(tickAt(position.TimeMS)))) {
					continue
				} else if !isSource && !s.mayCatchUp() {
					return link{}, errNoSource
				} else if isProven, err := proves(each, position); err != nil {
					return link{}, err
				} else if !isProven {
					continue
				}
				found.history = stream.History
			}
			if isSource {
				return found, nil
			}
			return s.catchUp(found)
		}
		if !s.serves() {
			return link{}, errors.New("no primary accepts writes")
		}
	}
	return link{}, errBroken
}

// mayCatchUp returns whether units meet the write guard, so that the recorder makes no difference to it.
func (s survey) mayCatchUp() bool { return s.serves() && len(s.replicas) >= max(1, s.guard) }

// catchUp limits a link to a primary with a write guard to what no replica has.
func (s survey) catchUp(found link) (link, error) {
	if !s.mayCatchUp() {
		return link{}, errNoSource
	}
	found.until = s.replicas[0].info.Stream.BacklogFrom
	if found.until <= found.position.Offset {
		// That replica is behind, and will have it.
		return link{}, errNoSource
	}
	return found, nil
}

// provesByTick compares the bytes before a position with the tick of its time.
func provesByTick(ctx context.Context, c *config.Cluster) prover {
	return func(source member, position segment.Position) (bool, error) {
		tick := tickAt(position.TimeMS)
		redis := node.RedisAt(c, source.host)
		stream, err := replication.Continue(ctx, c, redis, source.info.Stream.History, position.Offset-int64(len(tick)))
		if err != nil {
			return false, fmt.Errorf("%s: %w", redis, err)
		}
		defer files.Release(stream)
		found := make([]byte, len(tick))
		if _, err := io.ReadFull(stream, found); err != nil {
			return false, fmt.Errorf("%s: %w", redis, err)
		}
		return string(found) == tick, nil
	}
}
