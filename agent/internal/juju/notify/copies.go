package notify

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

const (
	copiesInterval = 2 * time.Second
	// If the charm keeps counting differently, for example in a network partition, it gets a hook only this often.
	copiesRepeat = 30 * time.Second
)

// copyWatch wakes the leader when the application's status is outdated because a replica has gained or lost the data. Neither Juju
// nor Sentinel has an event for that.
type copyWatch struct {
	shown atomic.Pointer[string] // the counts behind the status, as in countCopies; nil or empty if this unit shows none

	difference string // between the status and Sentinel, at the last check
	notifiedAt time.Time
}

func (w *copyWatch) run(ctx context.Context, incoming chan<- message) {
	for ctx.Err() == nil {
		time.Sleep(poll.Aligned(copiesInterval))
		var shown, found string
		if latest := w.shown.Load(); latest != nil && *latest != "" {
			// The other loops of the pod log unreadable settings and an unreachable Sentinel.
			if cluster, err := config.Load(); err == nil {
				sentinel, _ := node.LocalSentinel(cluster).State(ctx)
				shown, found = *latest, countCopies(sentinel, cluster.Peers)
			}
		}
		if w.fires(shown, found, time.Now()) {
			incoming <- message{verb: string(Now)}
		}
	}
}

// fires reports whether a notice is due. A difference counts only if it lasts, because Sentinel's view lags by up to a second.
func (w *copyWatch) fires(shown, found string, now time.Time) bool {
	if difference := shown + ", " + found; difference != w.difference {
		w.difference, w.notifiedAt = difference, time.Time{}
		return false
	}
	if found == "" || found == shown || now.Sub(w.notifiedAt) < copiesRepeat {
		return false
	}
	w.notifiedAt = now
	return true
}

// countCopies returns how many of the units are replicas with the data, and how many are eligible, as in the charm's
// decisions/cluster/redundancy.py. It returns "" while the primary is down or changing, which has its own notices.
func countCopies(sentinel topology.Sentinel, units []string) string {
	if !sentinel.IsSteady(sentinel.Advertised) {
		return ""
	}
	var current, eligible int
	for _, each := range sentinel.Replicas {
		if !slices.Contains(units, each.Host) || !each.IsUp() {
			continue
		}
		if each.IsEligible() || len(units) < 3 && each.HasLink { // One of two units has priority 0 also when it is healthy.
			eligible++
		}
		if each.IsEligible() || each.HasLink {
			current++
		}
	}
	return fmt.Sprintf("%d %d", current, eligible)
}
