package archiver

import (
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/topology"
)

// This file chooses the Redis to archive from. It does no I/O, and model_test.go checks it exhaustively.

// member is one unit's Redis. info is the zero value if that Redis is unreachable, loading or shutting down.
type member struct {
	host string
	info topology.Info
}

// survey is the replication state of the primary and its in-sync replicas at one moment. They all have the same replication ID,
// so an offset refers to the same data on each of them.
type survey struct {
	primary     member   // the Redis that Sentinel reports as the primary
	guard       int      // the primary's min-replicas-to-write
	replicas    []member // replicas that are in sync; the local one comes first
	unavailable []string // hosts that are unreachable, loading or shutting down
}

// newSurvey groups members by role. The caller should then set survey.guard to the primary's min-replicas-to-write. Until then,
// the survey treats the primary as refusing writes.
func newSurvey(primary string, members []member) survey {
	s := survey{primary: member{host: primary}, guard: config.StartGuard}
	for _, each := range members {
		if each.info.Role == "" {
			s.unavailable = append(s.unavailable, each.host)
		} else if each.host == primary {
			s.primary = each
		} else if each.info.IsInSyncWith(primary) {
			s.replicas = append(s.replicas, each)
		}
	}
	replID := s.primary.info.Stream.ReplID
	if replID == "" && len(s.replicas) > 0 {
		replID = s.replicas[0].info.Stream.ReplID
	}
	// Drop replicas with a different replication ID. Such a replica has not yet noticed that the primary restarted.
	s.replicas = slices.DeleteFunc(s.replicas, func(each member) bool { return each.info.Stream.ReplID != replID })
	return s
}

// isServing reports whether the primary accepts client writes. For a standby, it reports whether the link to the source is up.
// While the result is false, the archiver neither starts a new timeline nor concludes that the stream is lost.
func (s *survey) isServing() bool {
	info := &s.primary.info
	if info.ReplicatesSource {
		return info.Link == topology.LinkUp
	}
	return s.guard < config.StartGuard && info.AcceptsWrites(s.guard)
}

// outage returns an error that explains why the primary accepts no writes.
func (s *survey) outage() error {
	cause := "refuses writes: too few replicas are in sync"
	switch info := &s.primary.info; {
	case info.Role == "":
		cause = "is unreachable or restarting"
	case info.ReplicatesSource:
		cause = "has no link to its source"
	case !info.IsPrimary() || s.guard >= config.StartGuard:
		cause = "refuses writes: it is fenced"
	}
	return errors.New("the primary " + config.PodOf(s.primary.host) + " " + cause)
}

// isPrimaryUnguarded reports whether min-replicas-to-write has no effect on the primary. Only then may the archiver stay connected
// to the primary. Otherwise Redis would count the archiver towards the minimum, and accept writes that no real replica receives.
func (s *survey) isPrimaryUnguarded() bool {
	info := &s.primary.info
	return info.IsPrimary() && s.guard == 0 || info.Link == topology.LinkUp
}

// sources returns the nodes that the archiver may replicate from indefinitely, in order of preference.
func (s *survey) sources() []member {
	if s.isPrimaryUnguarded() {
		return append(slices.Clone(s.replicas), s.primary)
	}
	return s.replicas
}

// mayCatchUp reports whether the archiver may temporarily read from the primary. Redis counts the archiver towards
// min-replicas-to-write, so this is safe only if the real replicas already meet that minimum.
func (s *survey) mayCatchUp() bool { return s.isServing() && len(s.replicas) >= max(1, s.guard) }

// chooseStart picks the Redis server, preferably a replica, for a new timeline (an unbroken run of segments). The timeline starts
// at that server's current offset.
func (s *survey) chooseStart() (member, error) {
	if !s.isServing() {
		return member{}, s.outage()
	} else if len(s.replicas) > 0 {
		return s.replicas[0], nil
	}
	return s.primary, nil
}

// link specifies which Redis server to read from and where in the stream to start. PSYNC uses the server's current replication
// ID, which may differ from position.ReplID after a failover.
type link struct {
	member
	position segment.Position
	until    int64 // disconnect at this offset, or never if 0; set when reading from a primary that uses min-replicas-to-write
}

var errStreamLost = errors.New("no Redis has the stream any more")

// prover reports whether an archived position belongs to a node's replication stream. It checks that the node's backlog has the
// expected timestamp message just before that offset.
type prover func(member, segment.Position) (bool, error)

// choose returns the Redis and the position from which to resume archiving. It tries positions in order, newest first, and skips
// those that are not in the primary's stream, for example because a failover lost the last writes. It returns errStreamLost if
// resuming is impossible. Any other error is temporary.
func (s *survey) choose(positions []segment.Position, proves prover) (link, error) {
	for _, position := range positions {
		if found, err := s.linkAt(position, proves); !errors.Is(err, errStreamLost) {
			return found, err
		} else if !s.isServing() {
			return link{}, s.outage()
		}
	}
	return link{}, errStreamLost
}

func (s *survey) linkAt(position segment.Position, proves prover) (link, error) {
	if err := s.checkInStream(position, proves); err != nil {
		return link{}, err
	}
	source, err := s.findInBacklog(position.Offset, position.Offset)
	if err != nil {
		return link{}, err
	}
	found := link{member: *source, position: position}
	if source.host == s.primary.host && !s.isPrimaryUnguarded() {
		found.until = max(source.info.Stream.Offset, position.Offset+1)
		for _, each := range s.replicas {
			if from := each.info.Stream.BacklogFrom; from > position.Offset {
				found.until = min(found.until, from)
			}
		}
	}
	return found, nil
}

// checkInStream returns errStreamLost if position is not part of the current replication stream. It first compares replication
// IDs. If that is inconclusive, it looks for the position's timestamp message in a server's replication backlog.
func (s *survey) checkInStream(position segment.Position, proves prover) error {
	includes := func(each member) bool {
		return each.info.Stream.Includes(topology.Position{ReplID: position.ReplID, Offset: position.Offset})
	}
	if includes(s.primary) || slices.ContainsFunc(s.replicas, includes) {
		return nil
	}
	// Detect a write that was lost in a failover. Its position has the primary's previous replication ID (master_replid2), but
	// lies beyond the offset of the promotion (second_repl_offset). Test only the primary: a replica's second_repl_offset may be
	// too low because of replication lag.
	isUndone := s.primary.info.IsMaster() && position.ReplID == s.primary.info.Stream.FormerReplID
	if isUndone || position.TimeMS == 0 {
		return errStreamLost
	}
	// Redis remembers only one previous replication ID. After two failovers, only the backlog's content can identify the stream.
	witness, err := s.findInBacklog(position.Offset-int64(len(encodeTick(position.TimeMS))), position.Offset)
	if err != nil {
		return err
	}
	if isProven, err := proves(*witness, position); err != nil || isProven {
		return err
	}
	return errStreamLost
}

// findInBacklog returns a Redis, preferably a replica, whose replication backlog covers the offsets first to last. It returns a
// temporary error if a replica is still catching up to those offsets, and errStreamLost if no Redis can serve them.
func (s *survey) findInBacklog(first, last int64) (*member, error) {
	has := func(each member) bool {
		return each.info.Stream.HasInBacklog(first) && each.info.Stream.HasInBacklog(last)
	}
	if i := slices.IndexFunc(s.replicas, has); i >= 0 {
		return &s.replicas[i], nil
	} else if has(s.primary) && (s.isServing() || s.isPrimaryUnguarded()) {
		return &s.primary, nil
	}
	for _, each := range s.replicas {
		// If a replica is merely lagging, return a temporary error. The replica will soon either catch up or disconnect.
		if stream := each.info.Stream; s.isServing() && stream.HasBacklog && stream.BacklogFrom <= first && last <= s.primary.info.Stream.Offset {
			return nil, fmt.Errorf("the replica %s has not received the next writes yet", config.PodOf(each.host))
		}
	}
	return nil, errStreamLost
}
