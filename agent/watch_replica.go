package main

import (
	"slices"
	"time"
)

// tendReplica makes a replica eligible once it is in sync, and returns whether it is in sync with the right priority. A replica
// that is leaving or needs a full sync must not be promoted.
func (w *Watch) tendReplica(info Info) bool {
	// A guarded primary may have been demoted meanwhile, and must accept writes if it is promoted again.
	w.liftGuard()
	primary := info["master_host"]
	if info["master_link_status"] != "up" {
		// The data of a full sync are not in the append-only file until that is rewritten.
		w.aofComplete = false
	}
	if w.role.skipsLoad {
		w.restartIfNoPrimary(info, primary)
	} else if !w.ensureAOF(info) {
		return false
	}
	priority := info.number("slave_priority")
	isEligible := priority != notEligible
	if info["master_link_status"] != "up" {
		w.withdrawIfBehind(primary, isEligible)
		return false
	}
	w.behindSince = time.Time{}
	if !w.cluster.isPlanned() {
		return !isEligible || w.cluster.own().setPriority(notEligible)
	}
	// A unit of an earlier revision may have given it another number.
	if priority == eligible {
		if guard := w.cluster.own().guard(); guard >= 0 && guard != w.cluster.MinReplicas {
			// The guard takes effect as soon as this replica is promoted.
			w.cluster.own().setGuard(w.cluster.MinReplicas)
		}
		return true
	}
	if w.cluster.redis(primary).isLocked() || w.cluster.own().isStopping() || !w.raisePrimaryGuard(primary) {
		return false
	}
	w.cluster.own().setPriority(eligible)
	// Another agent may have just found this replica ineligible, and lowered the guard.
	w.raisePrimaryGuard(primary)
	return true
}

// withdrawIfBehind makes a replica ineligible while it lacks data of its primary, and lowers the primary's guard. The full sync
// may take long, as for a node that was stalled and is ahead of the new primary.
func (w *Watch) withdrawIfBehind(primary string, isEligible bool) {
	if node := w.cluster.redis(primary); !node.isPrimary() || !node.hasData() || node.isLocked() {
		w.behindSince = time.Time{}
		return
	}
	if w.behindSince.IsZero() {
		w.behindSince = time.Now()
	}
	if isEligible && time.Since(w.behindSince) >= 2*time.Second || !w.serves && !w.relaxed {
		w.relaxed = w.cluster.own().setPriority(notEligible)
		w.cluster.relaxGuard(primary, "")
	}
}

// raisePrimaryGuard raises the primary's guard, which may have been lowered, to the number of online replicas, up to MinReplicas.
// It returns whether that is confirmed and this replica is among them.
func (w *Watch) raisePrimaryGuard(primary string) bool {
	info := w.cluster.redis(primary).info("replication")
	online := w.cluster.onlineUnits(info)
	return info.isPrimary() && slices.Contains(online, w.cluster.Host) &&
		w.cluster.redis(primary).raiseGuard(min(len(online), w.cluster.MinReplicas))
}

// allowReadsAfterSync lets a replica that skipped loading serve reads once it has synced. From then on it is an ordinary replica,
// even if its primary is already gone. It returns false if the CONFIG SET must be retried.
func (w *Watch) allowReadsAfterSync(info Info) bool {
	hasCopy := info["master_link_status"] == "up" || info.hasKeys()
	if w.role.skipsLoad && info != nil && info["loading"] != "1" && hasCopy {
		w.role.skipsLoad = !w.cluster.own().set("replica-serve-stale-data", "yes")
		return !w.role.skipsLoad
	}
	return true
}

// restartIfNoPrimary restarts a replica that skipped loading and finds no primary: its own data may be the only copy left.
func (w *Watch) restartIfNoPrimary(info Info, primary string) {
	if info["master_sync_in_progress"] == "1" || w.cluster.redis(primary).isPrimary() {
		w.noPrimarySince = time.Time{}
	} else if w.noPrimarySince.IsZero() {
		w.noPrimarySince = time.Now()
	} else if time.Since(w.noPrimarySince) >= w.cluster.Limits.Source {
		w.restart("this node has no data in memory, and finds no primary to copy")
	}
}
