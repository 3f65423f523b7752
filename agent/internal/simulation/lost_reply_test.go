package simulation

import (
	"context"
	"os"
	"slices"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/promotion"
	"pod-agent/internal/redis/node"
)

// failoverRequests is a network that notes each SENTINEL FAILOVER, and loses the reply to the first.
type failoverRequests struct {
	network
	asked []*unit
	then  func(first *unit) // runs once that Sentinel has the request
}

func (w *world) loseFailoverReply(then func(first *unit)) *failoverRequests {
	n := &failoverRequests{network: network{w}, then: then}
	node.Network = n
	return n
}

func (n *failoverRequests) Query(ctx context.Context, server node.Server, commands []node.Command) ([]any, error) {
	replies, err := n.network.Query(ctx, server, commands)
	if !slices.Contains(commands[0], any("FAILOVER")) {
		return replies, err
	}
	if n.asked = append(n.asked, n.running.resolve(server.Host)); len(n.asked) > 1 {
		return replies, err
	}
	n.require(err == nil, "the first Sentinel accepts")
	n.then(n.asked[0])
	return nil, &node.RequestError{Server: server.String(), Command: commands[0], Err: os.ErrDeadlineExceeded}
}

func (n *failoverRequests) requireOne() {
	promotions := count(n.events, func(e event) bool { return e.what == "Sentinel promotes" })
	n.require(len(n.asked) == 1 && promotions == 1, "one Sentinel is asked, and one replica is promoted")
}

// stallBriefly keeps a Sentinel from showing its failover in the next survey, and is too short for TILT mode.
func stallBriefly(u *unit) { u.stallSentinel(1500 * ms) }

func TestScriptsOfLostFailoverReplies(t *testing.T) {
	runScripts(t, []script{
		{"a handover waits for the outcome", three, func(w *world, a, b, c *unit) {
			requests := w.loseFailoverReply(func(*unit) {})
			a.handOver(a, b.host)
			w.untilEvent("handover: done")
			w.settle(30*second, 0)
			requests.requireOne()
		}},
		{"a restarting primary asks no other Sentinel", slowThree, func(w *world, a, b, c *unit) {
			requests := w.loseFailoverReply(func(*unit) {})
			a.killRedis()
			w.settle(30*second, step)
			requests.requireOne()
		}},
		{"a primary without a record asks no other Sentinel", withQuorum, func(w *world, a, b, c *unit) {
			requests := w.loseFailoverReply(stallBriefly)
			a.restartWithoutRecord()
			w.settle(30*second, step)
			requests.requireOne()
		}},
		{"a forced promotion asks no other Sentinel", three, func(w *world, a, b, c *unit) {
			requests := w.loseFailoverReply(stallBriefly)
			for _, u := range w.replicas() {
				u.sentinel.retryAt, u.redis.priority = never, config.NotEligible // So no failover begins by itself.
			}
			a.replacePod(20 * second)
			w.runFor(5 * second)
			others := []string{b.host, c.host}
			b.redis.isAppointed, c.redis.isAppointed = true, true
			b.do(func(ctx context.Context) {
				r := promotion.Request{Primary: a.host, Permitted: others, Redis: others, Sentinels: others}
				forced, err := promotion.Force(ctx, b.cluster, r, true)
				w.require(err == nil && forced.IsPromoted && forced.Obstacle == "", "the promotion is reported")
			})
			w.settle(60*second, step)
			requests.requireOne()
		}},
	})
}
