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

// Below the time after which Pebble kills a service.
const lingerLimit = 22 * time.Second

// Linger keeps Pebble running from the end of ctx until Juju's unit agent has exited. That agent polls Pebble, and does not exit
// during a poll. A poll of a Pebble that is gone takes as long as the interval, so the pod would often stay to the end of its
// grace period.
func Linger(ctx context.Context) error {
	files.Discard(config.StoppingMarker)
	<-ctx.Done()
	if err := files.WriteAtomic(config.StoppingMarker, ""); err != nil {
		// Without it a hook would start the services again.
		return err
	}
	if !poll.Until(lingerLimit, 100*time.Millisecond, unitagent.HasExited) {
		slog.Warn("shutdown: Juju's unit agent still runs; not waiting for it any longer")
	}
	return nil
}
