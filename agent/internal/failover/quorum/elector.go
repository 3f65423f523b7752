package quorum

import (
	"context"
	"io"
	"sync/atomic"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Elector connects a Unit to the control loop: it reports the unit's state, and runs the tasks that the loop decides on. The
// zero value is ready to use.
type Elector struct {
	Unit
	port       io.Closer
	isBusy     atomic.Bool // a task is running
	backlogTTL int         // original repl-backlog-ttl while keepBacklog has disabled it; otherwise 0
}

// task is one run of the protocol. Only a primary runs elections; the other units respond.
type task struct {
	unit    *Elector
	cluster *config.Cluster
}

// Observe follows a change of the option, and returns the unit's state. It must not run concurrently with itself or with Start.
func (e *Elector) Observe(ctx context.Context) control.Quorum {
	isIdle := !e.isBusy.Load()
	c, err := e.applyOption(ctx)
	e.failures.Record(err, "quorum: the option cannot be applied")
	if err != nil {
		return control.Quorum{}
	}
	e.failures.Record(e.reconcilePort(ctx, c), "quorum: the port cannot be opened")
	own, local, err := e.inspect(ctx, c) // The supervisor or Unit.observe logs the cause of an error.
	isReady := err == nil && own.IsReady
	if k := (task{e, c}); isIdle {
		if c.FailoverQuorum == "" || isReady && !local.info.IsMaster() {
			k.report(nil)
		}
		e.failures.Record(k.restoreBacklogTTL(ctx), "quorum: repl-backlog-ttl cannot be restored")
	}
	return control.Quorum{
		IsIdle:         isIdle && isReady,
		IsBlank:        own.Vote.Record.IsBlank(),
		IsOpen:         own.IsOpen,
		IsChosen:       local.isChosen,
		HasCompleteAOF: local.aof.IsComplete,
	}
}

func (e *Elector) reconcilePort(ctx context.Context, c *config.Cluster) (err error) {
	if isDesired := c.FailoverQuorum != "" || c.Persists() && len(c.PeersAndLeaving()) > 1; isDesired && e.port == nil {
		e.port, err = Local.Listen(ctx, c, e.handle)
	} else if !isDesired && e.port != nil {
		files.CloseQuietly(e.port)
		e.port = nil
	}
	return err
}

// Start runs a task in the background, and passes its result to done. The last Observe must have reported IsIdle.
func (e *Elector) Start(ctx context.Context, c *config.Cluster, a control.Action, done func(error)) {
	e.isBusy.Store(true)
	poll.Go(func() {
		defer e.isBusy.Store(false)
		done((&task{e, c}).run(ctx, a))
	})
}

func (k *task) run(ctx context.Context, a control.Action) error {
	switch a.Kind {
	case control.JoinUnchecked:
		return k.replicateIfUnchecked(ctx, a.Host)
	case control.Maintain:
		return k.maintainGeneration(ctx)
	}
	// A request of another unit may have changed the state since the decision.
	own, local, err := k.unit.inspect(ctx, k.cluster)
	switch isBlank := own.Vote.Record.IsBlank(); {
	case err != nil || !own.IsReady || !local.info.IsMaster():
	case a.Kind == control.Bootstrap && isBlank:
		return k.bootstrap(ctx, own, local.aof.IsComplete)
	case a.Kind == control.Campaign && !isBlank:
		return k.campaign(ctx, own)
	}
	return err
}
