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

// lingerLimit is shorter than Pebble's kill-delay.
const lingerLimit = 22 * time.Second

// Linger keeps Pebble running after ctx is done, until Juju's unit agent has exited. The unit agent cannot exit while it polls
// Pebble, and polling a stopped Pebble takes the whole interval, so the pod would often use up its grace period.
func Linger(ctx context.Context) error {
	files.Discard(config.StoppingMarker)
	<-ctx.Done()
	if err := files.WriteAtomic(config.StoppingMarker, ""); err != nil {
		// Do not linger without the marker: a hook would restart the services.
		return err
	}
	if !poll.Until(lingerLimit, 100*time.Millisecond, unitagent.HasExited) {
		slog.Warn("shutdown: Juju's unit agent still runs; not waiting for it any longer")
	}
	return nil
}
