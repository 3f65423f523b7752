package position

import (
	"context"
	"encoding/json"
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/poll"
)

// Verb is the request for a Claim, on the port of the agents.
const Verb = "POSITION"

// Ask returns the claim of another unit.
func Ask(ctx context.Context, c *config.Cluster, host string) (claim Claim, err error) {
	text, err := node.Ask[string](ctx, node.AgentAt(c, host), node.Command{Verb, "{}"})
	if err == nil {
		err = json.Unmarshal([]byte(text), &claim)
	}
	if err == nil && claim.Host != host {
		// A lost pod's address may have been reassigned to another pod.
		return Claim{}, fmt.Errorf("%s answers in place of %s", claim.Host, host)
	}
	return claim, err
}

// Answer replies to Ask. If Redis does not reply in time, the claim is that of the last sample.
func (k *Keeper) Answer(ctx context.Context, c *config.Cluster, isClosed bool) ([]byte, error) {
	ctx, cancel := context.WithDeadline(ctx, poll.Now().Add(c.Limits.ReplyTimeout/2))
	defer cancel()
	info, err := node.LocalRedis(c).Info(ctx, node.Replication, node.Persistence) // The control loop logs the error.
	claim := k.Claim(c.Host, &info, isClosed)
	claim.IsStale = node.IsStalled(err)
	return json.Marshal(claim)
}

// Compare asks the units whose pods have answered a survey whether they outrank the local file. Redis must not be running.
func (k *Keeper) Compare(ctx context.Context, c *config.Cluster, peers *topology.Survey) (found control.Comparison) {
	own := k.Claim(c.Host, &topology.Info{}, false)
	if own.File.Trust == "" {
		return found
	}
	type reply struct {
		claim Claim
		err   error
	}
	hosts := config.Without(c.PeersAndLeaving(), c.Host)
	replies := poll.All(hosts, func(host string) (r reply) {
		if redis := peers.RedisAt(host).Reply; redis == topology.Replied || redis == topology.Refused || peers.SentinelAt(host).Host == host {
			r.claim, r.err = Ask(ctx, c, host)
		}
		return r
	})
	for i, host := range hosts {
		k.failures.Record(replies[i].err, "position: a unit does not report its position", "unit", config.ShortName(host))
		if replies[i].claim.Outranks(own) {
			found.Ahead = append(found.Ahead, host)
		}
		isStarting := replies[i].err != nil && peers.RedisAt(host).Reply == topology.Refused && peers.SentinelAt(host).Host == host
		found.IsIncomplete = found.IsIncomplete || (isStarting || replies[i].claim.IsStale) && !k.current().hasStored
	}
	return found
}
