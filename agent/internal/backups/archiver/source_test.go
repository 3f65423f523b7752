package archiver

import (
	"errors"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/topology"
)

// backlog returns a member whose replication ID changed from "old" to "new" at offset 5000.
func backlog(host string, role topology.Role, from int64, goodReplicas int) member {
	stream := topology.Stream{ReplID: "new", Offset: 9000, FormerReplID: "old", FormerUntil: 5000, HasBacklog: true, BacklogFrom: from}
	return member{host, topology.Info{Role: role, Stream: stream, GoodReplicas: goodReplicas}}
}

func TestChoosePicksNodeAndOffsetToResumeFrom(t *testing.T) {
	primary, alone := backlog("primary", topology.RolePrimary, 1000, 1), backlog("primary", topology.RolePrimary, 1000, 0)
	replica, fresh := backlog("replica", topology.RoleReplica, 1000, 0), backlog("fresh", topology.RoleReplica, 8000, 0)
	stale := replica
	stale.info.Stream.FormerUntil = 2000
	standby := primary
	standby.info.ReplicatesSource, standby.info.Link = true, topology.LinkUp
	at := func(replID string, offsets ...int64) (positions []segment.Position) {
		for _, offset := range offsets {
			positions = append(positions, segment.Position{ReplID: replID, Offset: offset, TimeMS: 1})
		}
		return positions
	}
	const waits, broken = "waits", "broken"
	for _, each := range []struct {
		name          string
		survey        survey
		positions     []segment.Position
		host          string
		offset, until int64
	}{
		{"a replica comes first", survey{primary: primary, guard: 0, replicas: []member{fresh, replica}}, at("new", 7000), "replica", 7000, 0},
		{"replica while primary is down", survey{primary: member{}, guard: config.StartGuard, replicas: []member{replica}}, at("new", 7000), "replica", 7000, 0},
		{"a primary without a guard", survey{primary: alone, guard: 0, replicas: nil}, at("new", 7000), "primary", 7000, 0},
		{"archiver must not satisfy the guard", survey{primary: alone, guard: 1, replicas: nil}, at("new", 7000), waits, 0, 0},
		{"primary only for bytes that replicas lack", survey{primary: primary, guard: 1, replicas: []member{fresh}}, at("new", 7000), "primary", 7000, 8000},
		{"across a failover", survey{primary: primary, guard: 1, replicas: []member{replica}}, at("old", 5000), "replica", 5000, 0},
		{"a replica that was behind in the failover", survey{primary: primary, guard: 1, replicas: []member{stale}}, at("old", 4000), "replica", 4000, 0},
		{"replicas that only the primary reaches", survey{primary: primary, guard: 1, replicas: nil}, at("new", 7000), "primary", 7000, 9000},
		{"rewind past lost writes", survey{primary: primary, guard: 1, replicas: []member{replica}}, at("old", 5100, 5001, 4000), "replica", 4000, 0},
		{"across two failovers", survey{primary: primary, guard: 1, replicas: []member{replica}}, at("older", 3000), "replica", 3000, 0},
		{"other bytes at the offset", survey{primary: primary, guard: 1, replicas: []member{replica}}, at("foreign", 3000), broken, 0, 0},
		{"beyond the backlog", survey{primary: primary, guard: 1, replicas: []member{replica}}, at("old", 999), broken, 0, 0},
		{"standby after a full sync", survey{primary: standby, guard: config.StartGuard, replicas: nil}, at("other", 9999), broken, 0, 0},
		{"timeline survives a fenced primary", survey{primary: primary, guard: config.StartGuard, replicas: nil}, at("old", 999), waits, 0, 0},
	} {
		found, err := each.survey.choose(each.positions, func(_ member, position segment.Position) (bool, error) {
			return position.ReplID == "older", nil
		})
		if errors.Is(err, errStreamLost) {
			found.host = broken
		} else if err != nil {
			found.host = waits
		}
		if found.host != each.host || found.position.Offset != each.offset || found.until != each.until {
			t.Errorf("%s: %s from %d until %d, %v", each.name, found.host, found.position.Offset, found.until, err)
		}
	}
}
