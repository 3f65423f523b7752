package notify

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

// maxPauseWait exceeds the time for which a handover announces its pause. The announcement of a lost pod stays for minutes.
const maxPauseWait = 10 * time.Second

// pauseWatch holds notices back while clients wait for a handover, from which the hooks would take CPU time.
type pauseWatch struct {
	since time.Time // when the current announcement was first seen; zero without one
}

// holds reports whether a due notice must wait.
func (p *pauseWatch) holds(isAnnounced bool, now time.Time) bool {
	if !isAnnounced {
		p.since = time.Time{}
	} else if p.since.IsZero() {
		p.since = now
	}
	return isAnnounced && now.Sub(p.since) < maxPauseWait
}

// isPauseAnnounced returns false if the local Redis does not answer at once, because that may be the reason for the notice.
func isPauseAnnounced(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, poll.Long)
	defer cancel()
	cluster, err := config.Load() // The other loops of the pod log unreadable settings.
	return err == nil && node.LocalRedis(cluster).HasSubscriber(ctx, node.PauseChannel)
}
