package archiver

import (
	"errors"
	"fmt"
	"slices"

	"pod-agent/internal/backups/segment"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
)

// The choice of the Redis to read from. Nothing here sends a request; model_test.go checks it exhaustively.

// member is the Redis of a unit. Its info is zero if it gives no reply, loads its data, or shuts down.
type member struct {
	host string
	info topology.Info
}

// survey has the primary and the replicas in sync with it. They share a replication ID, so they have the same byte at any offset:
// one of them can show that a position is in the stream, and another can send it.
type survey struct {
	primary  member   // the one that Sentinel names
	guard    int      // of the primary
	replicas []member // the local one first
	silent   []string // the hosts without info
}

// newSurvey takes the primary as fenced until the caller sets the guard.
func newSurvey(primary string, members []member) survey {
	s := survey{primary: member{host: primary}, guard: config.StartGuard}
	for _, each := range members {
		if each.info.Role == "" {
			s.silent = append(s.silent, each.host)
		} else if each.host == primary {
			s.primary = each
		} else if each.info.Follows(primary) {
			s.replicas = append(s.replicas, each)
		}
	}
	history := s.primary.info.Stream.History
	if history == "" && len(s.replicas) > 0 {
		history = s.replicas[0].info.Stream.History
	}
	// A replica may not have noticed yet that its primary has restarted.
	s.replicas = slices.DeleteFunc(s.replicas, func(each member) bool { return each.info.Stream.History != history })
	return s
}

// serves returns whether the primary takes writes, from clients or from its source. Only then is its stream final.
func (s *survey) serves() bool {
	info := &s.primary.info
	if info.FollowsSource {
		return info.Link == topology.LinkUp
	}
	return s.guard < config.StartGuard && info.AcceptsWrites(s.guard)
}

// outage returns why a primary does not serve.
func (s *survey) outage() error {
	cause := "refuses writes: too few replicas are in sync"
	switch info := &s.primary.info; {
	case info.Role == "":
		cause = "is unreachable or restarting"
	case info.FollowsSource:
		cause = "has no link to its source"
	case !info.IsPrimary() || s.guard >= config.StartGuard:
		cause = "refuses writes: it is fenced"
	}
	return errors.New("the primary " + config.PodOf(s.primary.host) + " " + cause)
}

// isPrimaryUnguarded returns whether the recorder, which Redis counts as a replica, can meet no write guard on the primary.
func (s *survey) isPrimaryUnguarded() bool {
	info := &s.primary.info
	return info.IsPrimary() && s.guard == 0 || info.Link == topology.LinkUp
}

// sources returns the members to which the recorder may stay connected, the best first.
func (s *survey) sources() []member {
	if s.isPrimaryUnguarded() {
		return append(slices.Clone(s.replicas), s.primary)
	}
	return s.replicas
}

// mayCatchUp returns whether units meet the write guard, so that a connected recorder makes no difference to it.
func (s *survey) mayCatchUp() bool { return s.serves() && len(s.replicas) >= max(1, s.guard) }

// chooseStart returns the member at whose offset a new timeline starts.
func (s *survey) chooseStart() (member, error) {
	if !s.serves() {
		return member{}, s.outage()
	} else if len(s.replicas) > 0 {
		return s.replicas[0], nil
	}
	return s.primary, nil
}

// link says where to read the stream from a position on. PSYNC names the member's own replication ID, not that of the position.
type link struct {
	member
	position segment.Position
	until    int64 // the offset at which to leave a primary with a write guard; 0: there is no such end
}

var errBroken = errors.New("no Redis has the stream any more")

// prover returns whether the backlog of a Redis has the tick of a position just before its offset.
type prover func(member, segment.Position) (bool, error)

// choose returns the link for the first position that the stream of the primary goes through. The positions are the latest
// first; all but the first lose writes that a failover has undone. errBroken is final, other errors may pass.
func (s *survey) choose(positions []segment.Position, proves prover) (link, error) {
	for _, position := range positions {
		if found, err := s.linkAt(position, proves); !errors.Is(err, errBroken) {
			return found, err
		} else if !s.serves() {
			return link{}, s.outage()
		}
	}
	return link{}, errBroken
}

func (s *survey) linkAt(position segment.Position, proves prover) (link, error) {
	if err := s.checkInStream(position, proves); err != nil {
		return link{}, err
	}
	source, err := s.holder(position.Offset, position.Offset)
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

// checkInStream returns errBroken unless a replication ID or a tick shows that the stream goes through a position.
func (s *survey) checkInStream(position segment.Position, proves prover) error {
	includes := func(each member) bool {
		return each.info.Stream.Includes(topology.Position{History: position.History, Offset: position.Offset})
	}
	if includes(s.primary) || slices.ContainsFunc(s.replicas, includes) {
		return nil
	}
	// Only a promoted Redis knows where the former ID ended. A replica reports how far it had got itself.
	isUndone := s.primary.info.IsMaster() && position.History == s.primary.info.Stream.Former
	if isUndone || position.TimeMS == 0 {
		return errBroken
	}
	// Redis remembers only one former ID, so two failovers hide that its backlog goes back to the position.
	witness, err := s.holder(position.Offset-int64(len(tickAt(position.TimeMS))), position.Offset)
	if err != nil {
		return err
	}
	if isProven, err := proves(*witness, position); err != nil || isProven {
		return err
	}
	return errBroken
}

// holder returns the best member whose backlog has the bytes between two offsets; errBroken if none has or will have them.
func (s *survey) holder(first, last int64) (*member, error) {
	has := func(each member) bool { return each.info.Stream.Keeps(first) && each.info.Stream.Keeps(last) }
	if i := slices.IndexFunc(s.replicas, has); i >= 0 {
		return &s.replicas[i], nil
	} else if has(s.primary) && (s.serves() || s.isPrimaryUnguarded()) {
		return &s.primary, nil
	}
	for _, each := range s.replicas {
		// The bytes are on their way to this replica: it gets them, or loses its link.
		if stream := each.info.Stream; s.serves() && stream.HasBacklog && stream.BacklogFrom <= first && last <= s.primary.info.Stream.Offset {
			return nil, fmt.Errorf("the replica %s has not received the next writes yet", config.PodOf(each.host))
		}
	}
	return nil, errBroken
}
