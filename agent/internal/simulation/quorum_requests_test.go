package simulation

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/failover/quorum"
)

func (w *world) requireError(err error, text string) {
	w.require(err != nil && strings.Contains(err.Error(), text), fmt.Sprintf("the error (%v) has %q", err, text))
}

// refusesWhileLoading sends a request to a replica that has joined, and now loads data.
func refusesWhileLoading(verb string) func(w *world, a, b, c *unit) {
	return func(w *world, a, b, c *unit) {
		own, _ := b.vote() // After an error, the next request fails for another reason.
		b.redis.loadedAt = w.lasting(5 * second)
		_, err := b.ask(verb, quorum.Generation{Number: 9, Primary: a.host, Members: w.planned}, own.Process)
		w.requireError(err, "its data")
		w.require(b.volume.record.Latest() < 9, "it keeps its record")
	}
}

// runLateTask runs a task of failover-quorum whose reason has gone since the decision.
func (u *unit) runLateTask(action control.Action) {
	isDone := false
	u.do(func(ctx context.Context) { u.agent.voter.Start(ctx, u.cluster, action, func(error) { isDone = true }) })
	u.until(func() bool { return isDone })
}

func TestScriptsOfRefusedRequests(t *testing.T) {
	runScripts(t, []script{
		{"a loading replica does not promise", withQuorum, refusesWhileLoading("PROMISE")},
		{"a loading replica does not join", withQuorum, refusesWhileLoading("JOIN")},
		{"a loading replica does not volunteer", withQuorum, refusesWhileLoading("VOLUNTEER")},
		{"a loading replica is not forced", withQuorum, refusesWhileLoading("FORCE")},
		{"another unit answers at the address", withQuorum, func(w *world, a, b, c *unit) {
			b.agent.handle = func(context.Context, *config.Cluster, string, string) ([]byte, error) {
				return fmt.Appendf(nil, `{"Vote": {"Host": %q}}`, c.host), nil
			}
			a.do(func(ctx context.Context) {
				_, err := quorum.Show(ctx, a.cluster, b.host)
				w.requireError(err, "in place of")
			})
		}},
		{"the option was turned off and on again", withQuorum, func(w *world, a, b, c *unit) {
			renewed := *b.cluster
			renewed.FailoverQuorum = "again"
			b.do(func(ctx context.Context) {
				for _, known := range []*config.Cluster{b.cluster, &renewed} { // Before its hook, and before its next tick.
					_, err := b.agent.handle(ctx, known, "VOTE", `{"Activation": "again"}`)
					w.requireError(err, "does not apply")
				}
			})
		}},
	})
}

func TestScriptsOfLateTasks(t *testing.T) {
	runScripts(t, []script{
		{"a replica does not campaign", withQuorum, func(w *world, a, b, c *unit) {
			latest := b.volume.record.Latest()
			b.runLateTask(control.Action{Kind: control.Campaign})
			w.require(b.volume.record.Latest() == latest && !b.agent.voter.IsWaiting(), "there is no election")
		}},
		{"a primary that has promised stays closed", withQuorum, func(w *world, a, b, c *unit) {
			a.agent.isSuspended = true
			a.promiseLater()
			a.runLateTask(control.Action{Kind: control.Maintain})
			w.require(!a.redis.isOpen(), "it has no user for replicas")
		}},
		{"a blank unit does not replicate unchecked from an elected primary", withQuorum, func(w *world, a, b, c *unit) {
			a.agent.isSuspended = true // So it admits no unit.
			b.restartWithoutRecord()
			w.runFor(second)
			w.require(b.redis.login == config.BlankUser, "it has no login")
		}},
	})
}

func (u *unit) forceFailover(primary, chosen *unit, isConfirmed bool) (err error) {
	u.do(func(ctx context.Context) {
		_, err = quorum.Force(ctx, u.cluster, primary.host, chosen.host, isConfirmed)
	})
	return err
}

func TestScriptsOfForcedFailovers(t *testing.T) {
	runScripts(t, []script{
		{"a primary that serves is not replaced", withQuorum, func(w *world, a, b, c *unit) {
			w.requireError(a.forceFailover(a, b, true), "no longer waits")
		}},
		{"it needs the waiting primary, a unit that answers, and a confirmation", withQuorum, func(w *world, a, b, c *unit) {
			closePorts(b, c)
			a.restartRedis()
			w.until(a.agent.voter.IsWaiting)
			w.requireError(a.forceFailover(b, a, true), "no longer waits")
			w.requireError(a.forceFailover(a, b, true), "does not answer")
			w.require(a.forceFailover(a, a, false) == nil && !a.redis.isOpen(), "nothing changes without the confirmation")
			w.require(a.forceFailover(a, a, true) == nil && a.redis.isOpen(), "it is elected")
		}},
	})
}
