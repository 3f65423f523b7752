package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
	"pod-agent/internal/topology"
)

// Finding is what a primary has learnt from the other units.
type Finding struct {
	IsWaiting  bool     `json:"isWaiting"`            // it lacks the evidence, and refuses writes
	Silent     []string `json:"silent,omitempty"`     // units that give no final answer yet
	Successor  string   `json:"successor,omitempty"`  // the unit that has the evidence instead
	Unadmitted []string `json:"unadmitted,omitempty"` // units without a record, which cannot replicate yet
}

func (f *Finding) needsAttention() bool { return f != nil && (f.IsWaiting || len(f.Unadmitted) > 0) }

func shortNames(hosts []string) (names []string) {
	for _, host := range hosts {
		names = append(names, config.ShortName(host))
	}
	return names
}

// wait is for a primary without the evidence. If another unit has that, Sentinel is asked to promote it.
func (k *keeper) wait(ctx context.Context, all answers) error {
	successor, exists := all.votes().Successor(k.existing())
	k.report(&Finding{IsWaiting: true, Silent: all.ready().votes().silent(k.existing()), Successor: successor})
	c := k.cluster
	// After an hour without replicas, Redis would change its replication ID, and its position would no longer be known.
	if err := node.LocalRedis(c).Set(ctx, "repl-backlog-ttl", 0); err != nil || !exists {
		return err
	}
	sentinels := node.AskSentinels(ctx, c, c.Peers)
	// The failover to this unit ends only at its timeout, since no replica can attach.
	if !topology.IsUndisputed(c, sentinels) || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver) {
		return nil
	}
	return yield(ctx, c, successor, sentinels)
}

// yield has Sentinel promote the successor. The handover lock keeps the agents of the replicas from changing their priorities.
func yield(ctx context.Context, c *config.Cluster, successor string, sentinels []topology.Sentinel) error {
	own := node.LocalRedis(c)
	release, err := own.LockHandover(ctx, config.WithdrawalName)
	if err != nil {
		return err
	}
	defer release()
	if _, err := ask(ctx, c, successor, verbVolunteer, request{Generation: Generation{Primary: c.Host}}); err != nil {
		return err
	}
	poll.Each(config.Without(c.PeersAndLeaving(), c.Host, successor), func(host string) {
		// One that does not reply is not promoted either. If it is after all, it yields in turn.
		_ = node.RedisAt(c, host).SetPriority(ctx, config.NotEligible)
	})
	latest := topology.LatestEpoch(sentinels)
	executor := node.SentinelAt(c, sentinels[slices.IndexFunc(sentinels, func(s topology.Sentinel) bool { return s.Epoch == latest })].Host)
	// Sentinel must have read the INFO of the successor since it has volunteered.
	err = poll.Retry(config.SentinelWait, poll.Short, func() error {
		state, err := executor.State(ctx)
		if err != nil {
			return err
		} else if !state.IsSteady(c.Host) || !topology.PromotesOnly(c, state, successor) {
			return fmt.Errorf("the %s does not report %s as the only eligible replica", executor, config.ShortName(successor))
		}
		return executor.FailOver(ctx)
	})
	if err != nil {
		return err
	}
	slog.Info("quorum: another unit has every confirmed write; a Sentinel was asked to promote it", "successor", successor)
	if !poll.Until(topology.FailoverRetry, poll.Short, func() bool { return own.IsReplica(ctx) }) {
		return errors.New("Sentinel has not promoted the successor")
	}
	return nil
}

// Report is the state of the rule, for the charm.
type Report struct {
	Finding
	HasRecord bool     `json:"hasRecord"`         // false: the first generation has not begun, or the volume is new
	Members   []string `json:"members,omitempty"` // empty: the primary is in no generation of its own
}

// Show returns what the agent of the primary reports.
func Show(ctx context.Context, c *config.Cluster, primary string) (report Report, err error) {
	answer, err := ask(ctx, c, primary, verbVote, request{})
	report.HasRecord = !answer.Vote.Record.isBlank()
	if answer.Finding != nil {
		report.Finding = *answer.Finding
	}
	if answer.IsOpen {
		report.Members = answer.Vote.Record.Joined.Members
	}
	return report, err
}

// Serves returns whether a primary gives its data to replicas, or soon will. No reply counts as no.
func Serves(ctx context.Context, c *config.Cluster, primary string) bool {
	if c.FailoverQuorum == "" || usesReplicationUser(ctx, node.RedisAt(c, primary)) {
		return true
	}
	answer, err := ask(ctx, c, primary, verbVote, request{})
	return err == nil && answer.IsOpen
}

// A forced generation is this far ahead, so that it is also later than any that only the silent units know.
const forcedLead = 1 << 20

// Risk says what the promotion of a unit without evidence may lose.
type Risk struct {
	Units []string `json:"units,omitempty"` // those that may have confirmed writes which the unit lacks
}

// Force returns the Risk of promoting a host in place of a primary that waits. If isConfirmed, it also causes that.
func Force(ctx context.Context, c *config.Cluster, primary, host string, isConfirmed bool) (Risk, error) {
	existing, failures := c.PeersAndLeaving(), failure.Log{}
	all := gather(nil, existing, func(each string) (Answer, error) {
		answer, err := ask(ctx, c, each, verbVote, request{})
		failures.Note(err, "quorum: a unit gives no vote", "unit", config.ShortName(each))
		return answer, err
	}, nil)
	isWaiting := func(each Answer) bool {
		return each.Vote.Host == primary && each.Finding != nil && each.Finding.IsWaiting
	}
	chosen, hasAnswered := all.votes().of(host)
	if !slices.ContainsFunc(all, isWaiting) {
		return Risk{}, errors.New("the primary no longer waits")
	} else if !hasAnswered {
		return Risk{}, fmt.Errorf("%s does not answer", config.ShortName(host))
	}
	risk := Risk{config.Without(all.votes().coveredBy(chosen).silent(existing), host)}
	if !isConfirmed {
		return risk, nil
	}
	_, err := ask(ctx, c, host, verbForce, request{Generation: Generation{Number: all.votes().latest() + forcedLead, Primary: primary}})
	return risk, err
}
