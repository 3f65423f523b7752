package control

import (
	"time"

	"pod-agent/internal/topology"
)

// The AOF of a crashed primary has every acknowledged write. It gives up that file for a faster failover only if a replica was
// keeping up.

// toleratedLag is how much older the data of such a replica may be. The last position of the primary is at most as old.
const toleratedLag = time.Second

// yieldMemory describes the AOF of a primary, and outlasts its process.
type yieldMemory struct {
	stream    topology.Stream // when it last accepted writes; zero if the agent has restarted since
	writtenAt time.Time       // the last write to the volume before the start
}

func (t *tick) rememberPosition() {
	if r := &t.Redis; !r.IsMaster() {
		t.Memory.yield = yieldMemory{}
	} else if !r.IsFenced() {
		t.Memory.yield.stream = r.Stream
	}
}

// outranksReplicas reports whether a failover away from this starting primary would discard writes. A file that Redis has
// failed to load is not kept, and a failover that was requested cannot be taken back.
func (t *tick) outranksReplicas(peers *topology.Survey) bool {
	c, m := t.Cluster, &t.Memory
	if !c.Persists() || m.StandbyEpoch.IsReadOnly() || t.Process.HasCrashed || !m.requestedAt.IsZero() {
		return false
	}
	var candidates []topology.Candidate
	for i := range peers.Redis {
		if r := &peers.Redis[i]; r.IsReplica() && r.IsEligible() {
			currentAt := topology.CandidateOf(r, t.now, time.Time{}).CurrentAt
			candidates = append(candidates, topology.Candidate{Host: r.Host, Stream: r.Stream, CurrentAt: currentAt})
		}
	}
	own := topology.Candidate{Host: c.Host, Stream: m.yield.stream, CurrentAt: m.yield.writtenAt.Add(-toleratedLag)}
	return topology.Rank(append(candidates, own))[0].Host == c.Host
}
