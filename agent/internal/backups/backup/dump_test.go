package backup

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func TestBackupAwaitsOnlyAReplicaThatIsCatchingUpOrNeeded(t *testing.T) {
	disconnected := topology.Info{Role: topology.RoleReplica, Link: topology.LinkDown}
	for name, test := range map[string]struct {
		replica   topology.Info
		connected []topology.Replica
		guard     int
		isStandby bool
		want      bool
	}{
		"replica is unreachable":        {guard: 1},
		"replica cannot connect":        {replica: disconnected},
		"external replica is connected": {replica: disconnected, connected: []topology.Replica{{Host: "external"}}},
		"replica is syncing":            {replica: disconnected, connected: []topology.Replica{{Host: "replica"}}, want: true},
		"replica is loading":            {replica: topology.Info{Role: topology.RoleReplica, Loading: true}, want: true},
		"replica has another primary":   {replica: topology.Info{Role: topology.RoleReplica, Link: topology.LinkUp}, want: true},
		"replica is needed for writes":  {replica: disconnected, guard: 1, want: true},
		"primary is fenced":             {replica: disconnected, guard: config.StartGuard, want: true},
		"primary belongs to a standby":  {replica: disconnected, isStandby: true},
	} {
		primary := topology.Info{Role: topology.RolePrimary, Replicas: test.connected, ReplicatesSource: test.isStandby}
		got := shouldAwaitReplica(primary, test.guard, []string{"primary", "replica"}, []topology.Info{primary, test.replica})
		if got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
