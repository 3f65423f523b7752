// Package promotion chooses the successor of a lost primary, among the units that the charm permits.
package promotion

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// recentPongMS is the longest period of Sentinel's PINGs.
const recentPongMS = 1000

// Request is the charm's part of the decision.
type Request struct {
	Primary   string   // the host to replace
	Permitted []string // in the order that breaks a tie

	Redis, Sentinels []string           // the servers that have just answered the charm; any other would cost a timeout
	DataTimes        map[string]float64 // the peer databags' data-time, in Unix seconds
}

// Allow makes the best permitted unit eligible, even if it has not been in sync.
func Allow(ctx context.Context, c *config.Cluster, r Request) error {
	found, err := survey(ctx, c, r)
	if err != nil {
		return err
	}
	best := found.peers.RedisAt(found.ranking[0].Host)
	redis := node.RedisAt(c, best.Host)
	// While the primary's volume may return, Sentinel's refusal of a replica that is far behind is a reason to wait.
	isLost := !c.Persists() || !c.IsUnit(r.Primary) || slices.Contains(r.Sentinels, r.Primary)
	if found.peers.MayRefuse(best.Host) && (isLost || found.acceptsOlderData()) {
		if err := redis.ForgetLink(ctx, best.PrimaryHost, best.PrimaryPort); err != nil {
			return err
		}
		slog.Info("promotion: the age of a broken link is reset, since Sentinel would refuse the replica", "replica", best.Host)
	}
	return redis.SetPriority(ctx, config.Eligible)
}

// Prepare returns the host of a Sentinel that may be asked to fail over now. It makes no replica eligible, and fails until that
// Sentinel can promote the best permitted unit.
func Prepare(ctx context.Context, c *config.Cluster, r Request) (sentinel string, err error) {
	found, err := survey(ctx, c, r)
	if err != nil {
		return "", err
	}
	for _, rival := range found.peers.Rivals(found.ranking) {
		if err := node.RedisAt(c, rival.Host).SetPriority(ctx, config.NotEligible); err != nil {
			return "", err
		}
		slog.Info("promotion: a replica is no longer eligible, since Sentinel would prefer its older data", "replica", rival.Host)
		rival.Priority = config.NotEligible
	}
	return found.readySentinel(r.Primary)
}

type choice struct {
	peers     *topology.Survey
	ranking   []topology.Ranked // not empty
	executors []string          // not empty
}

func survey(ctx context.Context, c *config.Cluster, r Request) (choice, error) {
	found, err := choose(r, node.Survey(ctx, c, r.Redis, r.Sentinels, &errlog.Log{}), poll.Now())
	for i, each := range found.ranking {
		message := "promotion: the best candidate"
		if i > 0 {
			message = "promotion: the next candidate; " + each.Reason
		}
		slog.Info(message, "unit", config.ShortName(each.Host), "offset", each.Stream.Offset,
			"current_at", each.CurrentAt.UTC().Format(time.RFC3339Nano))
	}
	return found, err
}

func choose(r Request, peers *topology.Survey, now time.Time) (choice, error) {
	switch {
	case len(r.Permitted) == 0:
		return choice{}, errors.New("no unit is permitted")
	case peers.RedisAt(r.Primary).IsPrimary():
		return choice{}, fmt.Errorf("%s is the primary again", config.ShortName(r.Primary))
	case slices.ContainsFunc(peers.Sentinels, topology.Sentinel.IsFailingOver):
		return choice{}, errors.New("a failover is under way")
	}
	var candidates []topology.Candidate
	for _, host := range r.Permitted {
		redis := peers.RedisAt(host)
		if redis.Reply != topology.Replied || redis.Loading {
			return choice{}, fmt.Errorf("%s does not answer, or is loading its data", config.ShortName(host))
		}
		candidates = append(candidates, topology.CandidateOf(redis, now, time.UnixMilli(int64(r.DataTimes[host]*1000))))
	}
	ranking := topology.Rank(candidates)
	hosts := append(topology.Hosts(ranking), config.Without(r.Sentinels, r.Permitted...)...)
	executors := control.Executors(r.Primary, hosts, peers.Sentinels)
	if len(executors) == 0 {
		return choice{}, fmt.Errorf("no Sentinel with the latest config epoch names %s", config.ShortName(r.Primary))
	}
	return choice{peers, ranking, executors}, nil
}

// acceptsOlderData reports whether Sentinel would accept a worse candidate with data. It accepts any replica that has restarted,
// because that reports no age for its link.
func (c choice) acceptsOlderData() bool {
	isAccepted := func(each topology.Ranked) bool { return !each.HasLostData && !c.peers.MayRefuse(each.Host) }
	return slices.ContainsFunc(c.ranking[1:], isAccepted)
}

// readySentinel returns the first executor that is ready, and may promote the best candidate.
func (c choice) readySentinel(primary string) (string, error) {
	// The primary may have returned since the charm looked.
	hasHeard := func(s topology.Sentinel) bool { return s.IsSteady(primary) && s.PongAgeMS < recentPongMS }
	if !c.peers.RedisAt(primary).IsReplica() && slices.ContainsFunc(c.peers.Sentinels, hasHeard) {
		return "", fmt.Errorf("%s answers a Sentinel", config.ShortName(primary))
	}
	best := c.ranking[0].Host
	for _, host := range c.peers.ReadySentinels(c.executors, c.ranking) {
		if seen, _ := c.peers.SentinelAt(host).Replica(best); seen.MayBePromoted() {
			return host, nil
		}
	}
	return "", fmt.Errorf("no Sentinel is ready to promote %s yet", config.ShortName(best))
}
