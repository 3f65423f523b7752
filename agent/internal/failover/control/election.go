package control

import (
	"time"

	"pod-agent/internal/topology"
)

// admissionInterval is the time between two polls of the other units by a primary that lacks a replica.
const admissionInterval = 500 * time.Millisecond

// Redis logs at most one failed AOF write in this time.
const aofErrorLogInterval = 30 * time.Second

// elect starts the next task of failover-quorum. Only a primary runs elections; see package quorum.
func (t *tick) elect() {
	c, r, q := t.Cluster, &t.Redis, t.Quorum
	if c.FailoverQuorum == "" {
		return
	}
	// Clients wait from a promotion to the end of the election. The log line of the promotion triggers a tick, if there is one.
	// So does a failed AOF write, after which the primary must at once stop claiming that it has every write.
	if r.IsMaster() && q.IsClosed || !r.LogsNotices || t.since(t.Memory.primary.doubtedAt) < aofErrorLogInterval {
		t.again(urgent)
	} else if !q.IsIdle || q.IsBlank || r.IsMaster() && len(r.OnlineUnits(c)) < len(c.Peers)-1 {
		t.again(waiting)
	}
	task, idleFor := Kind(""), t.since(t.Memory.electedAt)
	switch {
	case !q.IsIdle:
	case !r.IsMaster():
		if q.IsBlank && r.Link != topology.LinkUp && idleFor >= waiting {
			task = JoinUnchecked
		}
	case q.IsOpen && idleFor >= admissionInterval:
		task = Maintain
	case q.IsBlank && idleFor >= admissionInterval:
		task = Bootstrap
	case q.IsOpen || q.IsBlank || !q.HasCompleteAOF && !r.HasSuspendedAOF:
	case q.IsChosen || idleFor >= waiting && t.isUndisputed():
		// An election by any other unit would disconnect the replicas from the real primary.
		task = Campaign
	}
	if task != "" {
		t.Memory.electedAt = t.now
		t.emit(Action{Kind: task, Host: r.PrimaryHost})
	}
}

func (t *tick) isUndisputed() bool {
	peers := t.peers()
	return peers != nil && IsUndisputed(t.Cluster, peers.Sentinels)
}
