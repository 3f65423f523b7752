package backup

import (
	"context"
	"sync/atomic"
	"time"

	"pod-agent/internal/pod/image"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// loadWatcher follows the primary's load of a backup. A Redis that runs out of memory is killed, and cannot be asked afterwards.
type loadWatcher struct {
	last atomic.Pointer[topology.Info] // the latest reply during an unfinished load
}

// run returns when the load has finished, Redis has restarted, or ctx is done.
func (w *loadWatcher) run(ctx context.Context, primary node.Redis) {
	for runID := ""; ctx.Err() == nil; time.Sleep(poll.Fast) {
		info, err := primary.Info(ctx, node.DefaultSections)
		switch {
		case err != nil: // The agent in the primary's pod logs that.
		case runID != "" && info.RunID != runID:
			return
		case info.Loading:
			runID = info.RunID
			w.last.Store(&info)
		case runID != "":
			w.last.Store(nil)
			return
		}
	}
}

// shortage returns an error if the load has ended near the memory limit, with too much left to fit. All workload containers have
// the same limit. At the very start, the memory in use is not yet that of the backup.
func (w *loadWatcher) shortage() error {
	last, limit := w.last.Load(), int(image.MemoryLimit())
	if last == nil || limit == 0 || last.LoadedPercent == 0 {
		return nil
	} else if last.UsedMemory < limit/2 || last.UsedMemory*100 < limit*9/10*last.LoadedPercent {
		return nil
	}
	return errlog.ResourceError("the primary ran out of memory while loading it, at %d%%: raise its limit of %d MiB", last.LoadedPercent, limit>>20)
}
