package notify

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/unitagent"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// lingerLimit is the longest wait for Juju's unit agent to exit. It is shorter than Pebble's kill-delay.
const lingerLimit = 22 * time.Second

// Linger keeps Pebble running while the pod terminates. It waits until ctx is done, and then waits for Juju's unit agent to exit.
//
// Pebble must outlive the unit agent, which polls Pebble and cannot exit during a poll. If Pebble stopped first, each poll would
// hang until the next poll was due. The unit agent would rarely get a chance to exit, and the pod would often run until the end
// of its termination grace period.
func Linger(ctx context.Context) error {
	files.Discard(config.StoppingMarker)
	<-ctx.Done()
	if err := files.WriteAtomic(config.StoppingMarker, ""); err != nil {
		// Exit at once. Without the marker file, a hook would not know that the pod is stopping, and would restart the services.
		return err
	}
	if !poll.Until(lingerLimit, 100*time.Millisecond, unitagent.HasExited) {
		slog.Warn("shutdown: Juju's unit agent still runs; not waiting for it any longer")
	}
	return nil
}
