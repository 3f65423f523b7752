package control

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func TestCrashedPrimaryYieldsOnlyToReplicaThatKeptUp(t *testing.T) {
	now := time.Unix(1e9, 0)
	lag := func(s *Snapshot) { s.Peers.Redis[0].Stream.Offset-- }
	for name, test := range map[string]struct {
		change func(*Snapshot, *Memory)
		yields bool
	}{
		"kept up":            {func(*Snapshot, *Memory) {}, true},
		"lagged":             {func(s *Snapshot, _ *Memory) { lag(s) }, false},
		"silent":             {func(s *Snapshot, _ *Memory) { s.Peers.Redis = nil }, false},
		"ineligible":         {func(s *Snapshot, _ *Memory) { s.Peers.Redis[0].Priority = 0 }, false},
		"durable":            {func(s *Snapshot, _ *Memory) { lag(s); s.Cluster.Persistence = config.Durable }, false},
		"cannot load":        {func(s *Snapshot, _ *Memory) { lag(s); s.Process.HasCrashed = true }, true},
		"new agent, kept up": {func(s *Snapshot, m *Memory) { *m, s.Peers.Redis[0].WrittenAt = Memory{}, now.Add(-time.Second/2) }, true},
		"new agent, lagged":  {func(s *Snapshot, m *Memory) { *m, s.Peers.Redis[0].WrittenAt = Memory{}, now.Add(-2*time.Second) }, false},
	} {
		for _, isLarge := range []bool{true, false} { // A small file turns out to load slowly.
			cluster := &config.Cluster{Host: a, Peers: []string{a, b, c}, Limits: config.DefaultLimits}
			stream := topology.Stream{ReplID: "x", Offset: 9}
			own := topology.Redis{Reply: topology.Replied, MaxLag: 1, Role: topology.RolePrimary, Stream: stream}
			memory := Decide(&Snapshot{Cluster: cluster, Process: Process{Started: now}, Redis: own}, Memory{}, now).Memory.AfterExit(false)
			s := &Snapshot{Cluster: cluster, Volume: Volume{Data: topology.AOF, IsLarge: isLarge, WrittenAt: now}, Peers: &topology.Survey{
				Began: now, Ended: now, Sentinels: []topology.Sentinel{reports(a, a), reports(b, a, withReplica(b, 1))},
				Redis: []topology.Redis{{Host: b, Role: topology.RoleReplica, Priority: 1, Stream: stream}},
			}}
			test.change(s, &memory)
			has := func(d Decision, kind Kind) bool {
				return slices.ContainsFunc(d.Actions, func(each Action) bool { return each.Kind == kind })
			}
			decision := Decide(s, memory, now)
			if has(decision, StartFencedPrimary) && !(isLarge && test.yields) {
				own.Stream, own.Guard, own.Loading, own.HasLoadedPercent = topology.Stream{ReplID: "y"}, config.StartGuard, true, true
				s.Redis, s.Volume, s.Process = own, Volume{}, Process{Started: now.Add(-time.Second)}
				decision = Decide(s, decision.Memory, now)
			}
			if has(decision, RequestFailover) != test.yields {
				t.Errorf("%s, large %t: %v", name, isLarge, decision.Actions)
			}
		}
	}
}
