package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// Status is the result of the primary's latest poll of the other units.
type Status struct {
	IsWaiting  bool     `json:"isWaiting"`            // the primary may lack confirmed writes, and is fenced
	Silent     []string `json:"silent,omitempty"`     // units that did not reply, or whose Redis is not ready
	Successor  string   `json:"successor,omitempty"`  // unit that provably has every confirmed write
	Unadmitted []string `json:"unadmitted,omitempty"` // units with a new volume that are not yet allowed to replicate
}

func (f *Status) needsAttention() bool { return f != nil && (f.IsWaiting || len(f.Unadmitted) > 0) }

// awaitQuorum reports that this primary is waiting for votes, because it may lack writes that a majority acknowledged. If the
// votes show that another unit has all those writes, awaitQuorum fails over to that unit.
func (k *task) awaitQuorum(ctx context.Context, all responses) error {
	successor, exists := all.votes().Successor(k.existing())
	k.report(&Status{IsWaiting: true, Silent: all.ready().votes().missing(k.existing()), Successor: successor})
	c := k.cluster
	if err := k.keepBacklog(ctx); err != nil || !exists {
		return err
	}
	sentinels := node.QuerySentinels(ctx, c, c.Peers)
	// Wait until Sentinel has finished the failover that promoted this unit. The failover lasts the whole failover-timeout,
	// because Sentinel waits for the replicas to connect, and they cannot log in to a primary that has not won an election.
	if !control.IsUndisputed(c, sentinels) || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver) {
		return nil
	}
	return failOverTo(ctx, c, successor)
}

const backlogTTLSetting = "repl-backlog-ttl"

// keepBacklog sets repl-backlog-ttl to 0 while this primary waits without replicas. If the TTL expired, Redis would change its
// replication ID, and its offset could no longer be compared with those of the other units.
func (k *task) keepBacklog(ctx context.Context) error {
	local := node.LocalRedis(k.cluster)
	ttl, err := local.Setting(ctx, backlogTTLSetting)
	if err != nil || ttl == 0 {
		return err
	}
	k.unit.backlogTTL = ttl
	return local.Set(ctx, backlogTTLSetting, 0)
}

// restoreBacklogTTL restores the original repl-backlog-ttl once this unit is no longer waiting for votes.
func (k *task) restoreBacklogTTL(ctx context.Context) error {
	if k.unit.backlogTTL == 0 || k.unit.IsWaiting() {
		return nil
	}
	err := node.LocalRedis(k.cluster).Set(ctx, backlogTTLSetting, k.unit.backlogTTL)
	if err == nil {
		k.unit.backlogTTL = 0
	}
	return err
}

// failOverTo makes Sentinel promote successor, by setting replica-priority to 0 on all other replicas. It holds the handover lock
// meanwhile, so that the agents of those replicas do not change the priority back.
func failOverTo(ctx context.Context, c *config.Cluster, successor string) error {
	own := node.LocalRedis(c)
	release, err := own.LockHandover(ctx, config.WithdrawalName)
	if err != nil {
		return err
	}
	defer release()
	if _, err := call(ctx, c, successor, verbVolunteer, request{Generation: Generation{Primary: c.Host}}); err != nil {
		return err
	}
	poll.Each(config.Without(c.PeersAndLeaving(), c.Host, successor), func(host string) {
		// Ignore errors. Sentinel is unlikely to promote an unreachable replica. Even if promoted, that replica must win an
		// election before the other units replicate from it.
		_ = node.RedisAt(c, host).SetPriority(ctx, config.NotEligible)
	})
	// Wait until a Sentinel has refreshed the successor's INFO. One with a new volume may not know a departing successor at all.
	var asked node.Failover
	err = poll.Retry(config.SentinelWait, poll.Short, func() (err error) {
		peers := topology.Survey{Sentinels: node.QuerySentinels(ctx, c, c.PeersAndLeaving())}
		for _, host := range control.Executors(c.Host, c.PeersAndLeaving(), peers.Sentinels) {
			if each := peers.SentinelAt(host); each.IsSteady(c.Host) && topology.PromotesOnly(c, each, successor) {
				asked, err = node.RequestFailover(ctx, c, host)
				return err
			}
		}
		return fmt.Errorf("no Sentinel reports %s as the only eligible replica", config.ShortName(successor))
	})
	if err != nil {
		return err
	}
	slog.Info("quorum: a Sentinel was asked to promote another unit in place of this one", "successor", successor,
		"sentinel", asked.Sentinel, "answer", asked.Answer())
	if !poll.Until(control.FailoverRetry, poll.Short, func() bool { return own.IsReplica(ctx) }) {
		return errors.New("Sentinel has not promoted the successor")
	}
	return nil
}

// Report is the quorum status for the charm.
type Report struct {
	Status
	HasRecord bool     `json:"hasRecord"`         // the primary has election state (a Record that is not blank)
	Members   []string `json:"members,omitempty"` // hosts of the voting units; empty until the primary is elected
}

// Show fetches the quorum status from the primary's agent.
func Show(ctx context.Context, c *config.Cluster, primary string) (report Report, err error) {
	response, err := call(ctx, c, primary, verbVote, request{})
	report.HasRecord = !response.Vote.Record.IsBlank()
	if response.Status != nil {
		report.Status = *response.Status
	}
	if response.IsOpen {
		report.Members = response.Vote.Record.Joined.Members
	}
	return report, err
}

// AcceptsReplicas reports whether a primary accepts replicas, or soon will. It returns false if the request fails.
func AcceptsReplicas(ctx context.Context, c *config.Cluster, primary string) bool {
	return StandingOf(ctx, c, primary) == topology.Elected
}

// StandingOf asks the agent of a primary.
func StandingOf(ctx context.Context, c *config.Cluster, primary string) topology.Standing {
	if c.FailoverQuorum == "" || usesReplicationUser(ctx, node.RedisAt(c, primary)) {
		return topology.Elected
	}
	switch response, err := call(ctx, c, primary, verbVote, request{}); {
	case err != nil:
		return topology.Unanswered
	case response.IsOpen:
		return topology.Elected
	case response.Status != nil && response.Status.IsWaiting:
		return topology.Waiting
	}
	return topology.Electing
}

// Electable returns those of the targets of a handover that could win the election afterwards, or an error if none could. Any
// other target would refuse writes as the primary. It changes nothing, and waits for a silent unit only if its vote is needed.
func Electable(ctx context.Context, c *config.Cluster, targets []string) ([]string, error) {
	if c.FailoverQuorum == "" {
		return targets, nil
	}
	// Ask the targets, because the option may have been turned off since this unit's last hook began.
	unchecked := poll.Filter(targets, func(host string) bool { return usesReplicationUser(ctx, node.RedisAt(c, host)) })
	existing := c.PeersAndLeaving()
	electable := func(all responses) []string {
		return slices.DeleteFunc(slices.Clone(targets), func(host string) bool {
			return !slices.Contains(unchecked, host) && !all.votes().ProveOnceSynced(host, existing)
		})
	}
	if len(unchecked) == len(targets) {
		return targets, nil
	}
	vote := func(host string) (Response, error) { return call(ctx, c, host, verbVote, request{}) }
	all := gather(nil, existing, &errlog.Log{}, vote, func(all responses) bool { return len(electable(all)) == len(targets) })
	if found := electable(all); len(found) > 0 {
		return found, nil
	}
	cause := "too few units have joined the current primary"
	if silent := config.ShortNames(all.votes().missing(existing)); len(silent) > 0 {
		cause = fmt.Sprintf("no answer from %s on port %d", strings.Join(silent, ", "), config.QuorumPort)
	}
	return nil, fmt.Errorf("failover-quorum could not confirm a new primary: %s", cause)
}

// forcedLead is added to the highest known generation (election number) in a forced promotion. The large jump ensures that the
// new number also exceeds any generation known only to unreachable units.
const forcedLead = 1 << 20

// forceLimit is how long Force waits for the chosen unit to become the primary. It is long because Sentinel's previous failover
// may still be stuck, and Sentinel starts no new one until failover-timeout has passed.
const forceLimit = 60 * time.Second

// ForceResult is the result of Force.
type ForceResult struct {
	AtRisk     []string `json:"atRisk,omitempty"` // units that may have confirmed writes which the chosen unit lacks
	IsPromoted bool     `json:"isPromoted"`       // the chosen unit was seen as the primary of a new generation

	Candidates []Candidate `json:"candidates,omitempty"` // the units that have voted
}

// Candidate describes a unit that the operator could promote.
type Candidate struct {
	Host       string   `json:"host"`
	Generation int      `json:"generation"`       // the last one that the unit has joined; 0 if it has no record
	Has        Extent   `json:"has"`              // how much of that generation the unit is known to have
	Offset     int64    `json:"offset"`           // valid if Has is UpToOffset
	AtRisk     []string `json:"atRisk,omitempty"` // units that may have confirmed writes which this unit lacks
}

// Extent says which writes of a generation a unit is known to have.
type Extent string

const (
	Unknown    Extent = "unknown"
	UpToOffset Extent = "offset"
	Everything Extent = "all"
)

func (all Votes) describe(vote Vote, existing []string) Candidate {
	found := Candidate{Host: vote.Host, Generation: vote.Record.Joined.Number, Has: Unknown}
	if vote.Has.Offset == endOfGeneration {
		found.Has = Everything
	} else if vote.Has.Generation > 0 {
		found.Has, found.Offset = UpToOffset, vote.Has.Offset
	}
	found.AtRisk = config.Without(all.CoveredBy(vote).missing(existing), vote.Host)
	return found
}

// Ballot has the votes of the units that answer, for an operator's choice. Without the option it is empty.
type Ballot struct {
	cluster *config.Cluster
	all     responses
}

// Poll asks every unit for its vote, and changes nothing.
func Poll(ctx context.Context, c *config.Cluster) Ballot {
	if c.FailoverQuorum == "" {
		return Ballot{cluster: c}
	}
	vote := func(host string) (Response, error) { return call(ctx, c, host, verbVote, request{}) }
	return Ballot{c, gather(nil, c.PeersAndLeaving(), &errlog.Log{}, vote, nil)}
}

// HasElection reports whether host has voted, and needs to win an election as the primary.
func (b Ballot) HasElection(host string) bool {
	_, hasVoted := b.all.votes().of(host)
	return hasVoted && b.all.votes().Latest() > 0
}

// Compare describes all voters, and returns the units whose confirmed writes host may lack.
func (b Ballot) Compare(host string) (found ForceResult) {
	votes := b.all.votes()
	for _, each := range votes {
		candidate := votes.describe(each, b.cluster.PeersAndLeaving())
		if found.Candidates = append(found.Candidates, candidate); each.Host == host {
			found.AtRisk = candidate.AtRisk
		}
	}
	return found
}

// Override lets host win its next election without evidence. primary is the host that Sentinel names.
func (b Ballot) Override(ctx context.Context, primary, host string) error {
	g := Generation{Number: b.all.votes().Latest() + forcedLead, Primary: primary}
	_, err := call(ctx, b.cluster, host, verbForce, request{Generation: g})
	if node.IsErrorReply(err) || node.IsConnRefused(err) {
		return err
	}
	errlog.Warn(err, "quorum: the chosen unit has not replied, and may be promoted all the same")
	return nil
}

// Force overrides failover-quorum when the primary cannot get enough votes. It returns the units whose writes may be lost if host
// becomes the primary. If isConfirmed is true, it also promotes host and waits for the result.
func Force(ctx context.Context, c *config.Cluster, primary, host string, isConfirmed bool) (ForceResult, error) {
	ballot := Poll(ctx, c)
	isWaiting := func(each Response) bool {
		return each.Vote.Host == primary && each.Status != nil && each.Status.IsWaiting
	}
	if !slices.ContainsFunc(ballot.all, isWaiting) {
		return ForceResult{}, errors.New("the primary no longer waits")
	} else if _, hasVoted := ballot.all.votes().of(host); !hasVoted {
		return ForceResult{}, fmt.Errorf("%s does not answer", config.ShortName(host))
	}
	forced := ballot.Compare(host)
	if !isConfirmed {
		return forced, nil
	} else if err := ballot.Override(ctx, primary, host); err != nil {
		return ForceResult{}, err
	}
	forced.IsPromoted = poll.Until(forceLimit, poll.Short, func() bool {
		response, _ := call(ctx, c, host, verbVote, request{}) // On error, keep polling.
		return response.IsOpen
	})
	return forced, nil
}
