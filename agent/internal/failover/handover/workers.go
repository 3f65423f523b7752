package handover

import (
	"context"

	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// workers are the clients of the old primary that wait in a command such as BLPOP. If they reconnected while the target is
// paused, Redis 7.2 would forget the timeout of that command. So they are disconnected right after that pause, not before its end.
type workers struct {
	lock    poll.Mutex
	areKept bool
	ids     []int
}

// keep begins to spare them, if the target needs that.
func (w *workers) keep(target topology.Release) {
	w.lock.Lock()
	defer w.lock.Unlock()
	w.areKept = target.MayLoseBlockingTimeouts()
}

// spare reports whether a client stays connected until disconnect is called.
func (w *workers) spare(client topology.Client) bool {
	w.lock.Lock()
	defer w.lock.Unlock()
	isSpared := w.areKept && client.IsWaitingToPop()
	if isSpared {
		w.ids = append(w.ids, client.ID)
	}
	return isSpared
}

// disconnect closes the connections that were spared, and spares no more.
func (w *workers) disconnect(ctx context.Context, old node.Redis) {
	w.lock.Lock()
	ids := w.ids
	w.areKept, w.ids = false, nil
	w.lock.Unlock()
	errlog.Warn(old.CloseClients(ctx, ids), "handover: the blocked clients of the old primary cannot be disconnected")
}
