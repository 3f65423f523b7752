package promotion

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/quorum"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/poll"
)

// forceStepLimit bounds each wait of Force. It covers Sentinel's TILT mode, and its own attempts to fail over.
const forceStepLimit = 30 * time.Second

// Forced is the result of Force.
type Forced struct {
	quorum.ForceResult
	Chosen   string `json:"chosen"`
	Obstacle string `json:"obstacle,omitempty"` // why no Sentinel has accepted the failover; one may still promote the unit
}

// Force chooses the best permitted unit in place of a primary that is down. If isConfirmed is true, it promotes that unit at the
// operator's request, whatever it lacks, and waits for the result.
func Force(ctx context.Context, c *config.Cluster, r Request, isConfirmed bool) (Forced, error) {
	var found choice
	err := poll.Retry(config.SentinelWait, poll.Short, func() (err error) {
		found, err = survey(ctx, c, r)
		return err
	})
	if err != nil {
		return Forced{}, err
	}
	best := found.peers.RedisAt(found.ranking[0].Host)
	ballot := quorum.Poll(ctx, c)
	forced := Forced{ForceResult: ballot.Compare(best.Host), Chosen: best.Host}
	if !isConfirmed {
		return forced, nil
	}
	hasElection := ballot.HasElection(best.Host)
	if hasElection {
		if err := ballot.Override(ctx, r.Primary, best.Host); err != nil {
			return Forced{}, err
		}
	}
	redis := node.RedisAt(c, best.Host)
	if err := makeOnlyChoice(ctx, c, r, redis); err != nil {
		return Forced{}, err
	}
	slog.Warn("promotion: an operator has chosen a replica that may lack writes", "replica", best.Host)
	r.Permitted = []string{best.Host}
	isPrimary := func() bool {
		info, err := redis.Info(ctx, node.Replication)
		return err == nil && info.IsMaster()
	}
	var asked node.Failover
	err = poll.Retry(forceStepLimit, poll.Short, func() error {
		if isPrimary() {
			return nil // With a majority, Sentinel may have been faster.
		}
		sentinel, err := Prepare(ctx, c, r)
		if err == nil {
			asked, err = node.RequestFailover(ctx, c, sentinel)
		}
		return err
	})
	if err != nil {
		forced.Obstacle = err.Error()
		return forced, nil
	}
	forced.IsPromoted = poll.Until(forceStepLimit, poll.Short, func() bool {
		return isPrimary() && (!hasElection || quorum.AcceptsReplicas(ctx, c, best.Host))
	})
	if !forced.IsPromoted && asked.Doubt != nil {
		forced.Obstacle = asked.Doubt.Error()
	}
	return forced, nil
}

// makeOnlyChoice leaves Sentinel one replica to promote. It resets the age of its link, for which Sentinel might refuse it.
func makeOnlyChoice(ctx context.Context, c *config.Cluster, r Request, chosen node.Redis) error {
	for _, host := range config.Without(r.Redis, chosen.Host) {
		if err := node.RedisAt(c, host).SetPriority(ctx, config.NotEligible); err != nil {
			return err
		}
	}
	if err := chosen.ForgetLink(ctx, r.Primary, c.RedisPort); err != nil {
		return err
	}
	return chosen.SetPriority(ctx, config.Eligible)
}
