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

// Linger keeps Pebble running while the pod terminates, by blocking until ctx is done and Juju's unit agent has exited.
//
// The unit agent polls Pebble and can exit only between polls. Once Pebble has stopped, each poll hangs for the whole polling
// interval. The unit agent would then often keep the pod alive until the end of its termination grace period.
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
