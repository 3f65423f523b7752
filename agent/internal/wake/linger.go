package wake

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/files"
	"pod-agent/internal/poll"
)

const (
	// Where Juju's unit agent answers the kubelet's probes, for as long as it runs.
	unitAgentAddress = "localhost:65301"
	// Below the time after which Pebble kills a service.
	lingerLimit = 22 * time.Second
)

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
	if !poll.Until(lingerLimit, 100*time.Millisecond, hasUnitAgentExited) {
		slog.Warn("shutdown: Juju's unit agent still runs; not waiting for it any longer")
	}
	return nil
}

func hasUnitAgentExited() bool {
	connection, err := net.DialTimeout("tcp", unitAgentAddress, time.Second)
	if err == nil {
		files.Release(connection)
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
