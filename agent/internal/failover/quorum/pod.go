package quorum

import (
	"context"
	"io"

	"pod-agent/internal/config"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/pod/status"
)

// Pod is what the protocol needs of the pod that it runs in, apart from requests.
type Pod interface {
	LoadRecord(activation string) (Record, error)
	StoreRecord(activation string, record Record) error
	RemoveRecord() error
	// Listen serves the requests of other agents in the background, until the port is closed.
	Listen(ctx context.Context, c *config.Cluster, handle Handler) (port io.Closer, err error)
	// Announce tells the charm and the exporter of a new status.
	Announce(found *Status)
}

// Handler answers a request of another agent.
type Handler func(ctx context.Context, c *config.Cluster, action, payload string) ([]byte, error)

// Local is the Pod of this process. Only the simulation replaces it.
var Local Pod = container{}

type container struct{}

func (container) Announce(found *Status) {
	status.OfRedis.Update(func(s *status.Redis) { s.AwaitsQuorum = found != nil && found.IsWaiting })
	notify.Charm(notify.Soon)
}
