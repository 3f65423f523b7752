package quorum

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"reflect"
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

const (
	// Clients wait from a promotion until the agent has noticed it.
	lookInterval = 50 * time.Millisecond
	// A primary asks the other units at this interval, so that one that has restarted can replicate again.
	surveyInterval = 500 * time.Millisecond
)

// keeper runs the rule on this unit. Only the agent of a primary takes the initiative; the others answer its requests.
type keeper struct {
	unit     *Unit
	cluster  *config.Cluster
	port     net.Listener
	surveyed time.Time
	failures *errlog.Log

	backlogTTL int // the value of repl-backlog-ttl that keepBacklog has replaced; 0: none
}

// Run never returns.
func (u *Unit) Run(ctx context.Context) {
	k := keeper{unit: u, failures: &errlog.Log{}}
	files.Discard(config.QuorumWaiting)
	for {
		pause := surveyInterval
		c, err := u.followOption(ctx)
		k.failures.Note(err, "quorum: the option cannot be applied")
		if err == nil {
			k.cluster = c
			k.failures.Note(k.keepPort(ctx), "quorum: the port cannot be opened")
			if c.FailoverQuorum == "" {
				k.report(nil)
			} else {
				pause = lookInterval
				if step := k.nextStep(ctx); step != nil {
					k.failures.Note(step(), "quorum: this primary cannot get replicas yet")
				}
			}
			k.failures.Note(k.restoreBacklogTTL(ctx), "quorum: repl-backlog-ttl cannot be restored")
		}
		time.Sleep(pause)
	}
}

func (k *keeper) keepPort(ctx context.Context) (err error) {
	if isWanted := k.cluster.FailoverQuorum != ""; isWanted && k.port == nil {
		k.port, err = k.unit.listen(ctx, k.cluster)
	} else if !isWanted && k.port != nil {
		files.Release(k.port)
		k.port = nil
	}
	return err
}

// nextStep returns what this unit has to do now; nil: nothing is due.
func (k *keeper) nextStep(ctx context.Context) func() error {
	own, local, err := k.unit.inspect(ctx, k.cluster)
	switch isBlank := own.Vote.Record.isBlank(); {
	case err != nil || !own.IsReady:
		// The cause is logged by supervisor.watch or by Unit.look.
	case !local.info.IsMaster():
		k.report(nil)
		if isBlank && local.info.Link != topology.LinkUp && k.isDue(poll.Long) {
			return func() error { return k.replicateIfUnchecked(ctx, local.info.PrimaryHost) }
		}
	case own.IsOpen && k.isDue(surveyInterval):
		return func() error { return k.tend(ctx) }
	case isBlank && k.isDue(surveyInterval):
		return func() error { return k.begin(ctx, own, local.isLogged) }
	case !own.IsOpen && !isBlank && local.isLogged && (local.isChosen || k.isDue(poll.Long) && k.isNamed(ctx)):
		return func() error { return k.claim(ctx, own) }
	}
	return nil
}

func (k *keeper) isDue(interval time.Duration) bool {
	if time.Since(k.surveyed) < interval {
		return false
	}
	k.surveyed = time.Now()
	return true
}

func (k *keeper) existing() []string { return k.cluster.PeersAndLeaving() }

// askOthers sends a request to the other units, and adds their answers to that of this one.
func (k *keeper) askOthers(own Answer, send func(c *config.Cluster, host string) (Answer, error), isEnough func(answers) bool) answers {
	c := k.cluster
	others := config.Without(k.existing(), c.Host)
	return gather(answers{own}, others, k.failures, func(host string) (Answer, error) { return send(c, host) }, isEnough)
}

func (k *keeper) survey(ctx context.Context, own Answer, isEnough func(answers) bool) answers {
	return k.askOthers(own, func(c *config.Cluster, host string) (Answer, error) {
		return ask(ctx, c, host, verbVote, request{})
	}, isEnough)
}

func (k *keeper) isProven(all answers) bool { return all.votes().Prove(k.cluster.Host, k.existing()) }

// isNamed returns whether the Sentinels take this unit for the primary. Otherwise its claim would only disturb its successor.
func (k *keeper) isNamed(ctx context.Context) bool {
	return topology.IsUndisputed(k.cluster, node.AskSentinels(ctx, k.cluster, k.cluster.Peers))
}

// replicateIfUnchecked is the step for a replica without a record or a link.
func (k *keeper) replicateIfUnchecked(ctx context.Context, primary string) error {
	c := k.cluster
	if usesReplicationUser(ctx, node.LocalRedis(c)) || !usesReplicationUser(ctx, node.RedisAt(c, primary)) {
		return nil
	}
	return k.unit.replicateUnchecked(ctx, c)
}

// begin is the step for a primary without a record. It serves as without the option until all units have answered that they have none.
func (k *keeper) begin(ctx context.Context, own Answer, isLogged bool) error {
	c := k.cluster
	all := k.survey(ctx, own, nil)
	if all.votes().latest() > 0 {
		return k.wait(ctx, all)
	}
	// Without a generation, every unit counts as a member.
	members := k.existing()
	k.report(&Finding{Silent: all.votes().silent(members)})
	// Fewer answers are no evidence that there is no generation: this unit may have lost its record.
	if !all.votes().isMajority(members, k.existing()) {
		return nil
	} else if err := k.unit.replicateUnchecked(ctx, c); err != nil {
		return err
	}
	// A unit that cannot join at once would have no vote.
	if !all.ready().votes().AllowFirstGeneration(k.existing()) || !isLogged || !c.IsPlanned() || !k.isNamed(ctx) {
		return nil
	}
	return k.whilePaused(ctx, func() error {
		g := Generation{1, c.Host, slices.Sorted(slices.Values(k.existing()))}
		if _, err := k.unit.open(ctx, c, g, own); err != nil {
			return err
		}
		slog.Info("quorum: the first generation has started", "members", len(g.Members))
		k.admitBlank(ctx, all, g)
		return nil
	})
}

// claim is the step for a primary that has been promoted, has restarted, or has promised another generation.
func (k *keeper) claim(ctx context.Context, own Answer) error {
	// A promise takes the replicas from any other primary, so it is asked for only if the votes would be evidence.
	all := k.survey(ctx, own, k.isProven)
	if !k.isProven(all) {
		k.unit.dropClaim()
		return k.wait(ctx, all)
	}
	return k.renew(ctx, Generation{all.votes().latest() + 1, k.cluster.Host, own.Vote.Record.Joined.Members})
}

// renew begins a generation, if the final votes are evidence for this unit.
func (k *keeper) renew(ctx context.Context, g Generation) error {
	began := time.Now()
	own, err := k.unit.promise(ctx, k.cluster, g)
	if err != nil {
		if k.unit.IsClosed() {
			k.report(&Finding{IsWaiting: true, Silent: []string{k.cluster.Host}})
		}
		return err
	}
	all := k.askOthers(own, func(c *config.Cluster, host string) (Answer, error) {
		return ask(ctx, c, host, verbPromise, request{Generation: g})
	}, k.isProven)
	if !k.isProven(all) {
		successor, _ := all.votes().Successor(k.existing()) // If there is one, the next step yields to it.
		k.report(&Finding{IsWaiting: true, Silent: all.votes().silent(k.existing()), Successor: successor})
		return errors.New("the units that have promised are too few, or have more data")
	}
	if own, err = k.unit.open(ctx, k.cluster, g, own); err != nil {
		return err
	}
	k.report(&Finding{})
	k.attach(ctx, own, func(all answers) bool { return all.votes().isMajority(g.Members, k.existing()) })
	slog.Info("quorum: a generation has started, with this unit as its primary",
		"generation", g.Number, "members", len(g.Members), "took", time.Since(began).Round(time.Millisecond))
	return nil
}

// tend is the step for an open primary.
func (k *keeper) tend(ctx context.Context) error {
	own, err := k.unit.refreshUser(ctx, k.cluster)
	if err != nil || !own.IsOpen {
		return err
	}
	g, all := own.Vote.Record.Joined, k.attach(ctx, own, nil)
	votes := all.votes()
	k.report(&Finding{Silent: votes.silent(intersect(g.Members, k.existing())), Unadmitted: k.admitBlank(ctx, all, g)})

	// A unit that has promised a later generation replicates only in one after that.
	next := Generation{votes.latest() + 1, g.Primary, votes.NextMembers(g, k.existing())}
	if votes.latest() == g.Number && slices.Equal(next.Members, g.Members) {
		return nil
	}
	canRenew := k.isProven(all) && votes.coveredBy(own.Vote).isMajority(next.Members, k.existing())
	// A primary that leaves is about to hand over.
	if !canRenew || !k.cluster.IsPlanned() || !k.isNamed(ctx) {
		return nil
	}
	return k.whilePaused(ctx, func() error { return k.renew(ctx, next) })
}

// attach asks for votes, and makes each unit with a record join the generation of this primary.
func (k *keeper) attach(ctx context.Context, own Answer, isEnough func(answers) bool) answers {
	g := own.Vote.Record.Joined
	return k.askOthers(own, func(c *config.Cluster, host string) (Answer, error) {
		answer, err := ask(ctx, c, host, verbVote, request{})
		record := answer.Vote.Record
		hasJoined := answer.IsAttached && record.Joined.Number == g.Number
		if err != nil || hasJoined || !answer.IsReady || record.isBlank() || record.latest() > g.Number {
			return answer, err
		}
		return k.admit(ctx, c, answer, g)
	}, isEnough)
}

// admitBlank makes the units without a record join, or returns them if that is not safe yet.
func (k *keeper) admitBlank(ctx context.Context, all answers, g Generation) (unadmitted []string) {
	c, blank := k.cluster, map[string]Answer{}
	for _, each := range all {
		if host := each.Vote.Host; host != c.Host && each.IsReady && each.Vote.Record.isBlank() {
			blank[host], unadmitted = each, append(unadmitted, host)
		}
	}
	votes := all.votes()
	if votes.latest() > 0 && !votes.AdmitBlank(g, k.existing()) {
		return slices.Sorted(slices.Values(unadmitted))
	}
	poll.Each(unadmitted, func(host string) {
		_, err := k.admit(ctx, c, blank[host], g)
		k.failures.Note(err, "quorum: a new unit cannot join", "unit", config.ShortName(host))
	})
	return nil
}

func (k *keeper) admit(ctx context.Context, c *config.Cluster, other Answer, g Generation) (Answer, error) {
	own, err := k.unit.vote(ctx, c)
	if err != nil {
		return Answer{}, err
	} else if !own.IsOpen || own.Vote.Record.Joined.Number != g.Number {
		return Answer{}, fmt.Errorf("generation %d has ended", g.Number)
	}
	// Where one replica completes a majority, counting it twice does no harm.
	if replicasOfMajority := len(g.Members) / 2; replicasOfMajority > 1 {
		if err := closeDeadLink(ctx, c, other.Vote.Host); err != nil {
			return Answer{}, err
		}
	}
	return ask(ctx, c, other.Vote.Host, verbJoin, request{Generation: g, Process: other.Process, Floor: own.Vote.Confirmed.Offset})
}

// closeDeadLink closes the link that this primary still has from an earlier Redis of a host. WAIT counts links, so it would count
// that host twice. Redis cannot close a link by the name of its replica, so all of them reconnect.
func closeDeadLink(ctx context.Context, c *config.Cluster, host string) error {
	local := node.LocalRedis(c)
	own, err := local.Info(ctx, node.Replication)
	if err != nil || !slices.Contains(own.OnlineReplicas(), host) {
		return err
	}
	other, err := node.RedisAt(c, host).Info(ctx, node.Replication)
	if err != nil || other.Link == topology.LinkUp {
		return err
	}
	slog.Info("quorum: a unit returns while its former link is open; the replicas reconnect", "unit", config.ShortName(host))
	return local.Disconnect(ctx, node.ReplicaLinks)
}

// whilePaused runs a change for which the replicas of a serving primary reconnect. Clients wait, and get no NOREPLICAS.
func (k *keeper) whilePaused(ctx context.Context, change func() error) error {
	c, redis := k.cluster, node.LocalRedis(k.cluster)
	release, err := redis.LockHandover(ctx, config.WithdrawalName)
	if err != nil {
		return err
	}
	defer release()
	info, infoErr := redis.Info(ctx, node.Replication)
	guard, err := redis.Guard(ctx)
	if err := errlog.Join(infoErr, err); err != nil {
		return err
	} else if guard >= config.StartGuard {
		return change()
	}
	pausedAt := time.Now()
	if err = redis.Suspend(ctx); err == nil {
		err = change()
		poll.Until(c.Limits.Offsets, poll.Fast, func() bool {
			now, _ := redis.Info(ctx, node.Replication) // Without a reply no replica counts as online.
			return len(now.OnlineUnits(c)) >= min(c.MinReplicas, len(info.OnlineUnits(c)))
		})
	}
	// After a longer pause the Sentinels may be failing over. watch then lifts the guard as after a start.
	if time.Since(pausedAt) < c.Pause() {
		err = errlog.Join(err, redis.SetGuard(ctx, guard))
	}
	return errlog.Join(err, redis.Resume(ctx))
}

// report keeps what this primary has found, and tells the charm and the exporter when it waits. nil: this unit is no primary.
func (k *keeper) report(found *Finding) {
	before := k.unit.finding.Swap(found)
	if reflect.DeepEqual(before, found) || !before.needsAttention() && !found.needsAttention() {
		return
	}
	if found == nil || !found.IsWaiting {
		files.Discard(config.QuorumWaiting)
	} else {
		files.WriteReport(config.QuorumWaiting, found)
		slog.Warn("quorum: this primary may lack confirmed writes, and waits",
			"silent", shortNames(found.Silent), "successor", config.ShortName(found.Successor))
	}
	notify.Charm(notify.Soon)
}
