package supervisor

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/juju/notify"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
)

// Sentinel runs OnEvent and OnSwitch as scripts, and their output appears in Sentinel's log. They never return an error, because
// Sentinel would rerun a failed script 30 s later with stale arguments.

// OnEvent is Sentinel's notification-script. Its arguments are the event type and description.
func OnEvent(ctx context.Context, c *config.Cluster, arguments []string) error {
	switch kind, text := arguments[0], arguments[1]; kind {
	case "+elected-leader":
		// This Sentinel leads the failover. The event text is: "master", name, host, port.
		if about := strings.Fields(text); len(about) > 2 {
			fenceDuringFailover(ctx, c, about[2])
		}
	case "+sdown", "-sdown", "+odown", "-odown":
		notify.Charm(urgencyOfDown(ctx, c, text))
	case "+failover-end", "+reboot":
		notify.Charm(notify.Now)
	default:
		if reason, isAbort := strings.CutPrefix(kind, "-failover-abort-"); isAbort {
			notify.Charm(notify.Now)
			slog.Warn("failover: aborted by this Sentinel", "reason", reason)
		}
	}
	return nil
}

// urgencyOfDown returns how much it matters to this unit that a node is down, or up again. Another unit's replica or Sentinel does
// not affect it while enough are left for writes and for a failover. The event text begins with: role, name, host.
func urgencyOfDown(ctx context.Context, c *config.Cluster, text string) notify.When {
	about := strings.Fields(text)
	if len(about) < 3 || about[0] == "master" || about[2] == c.Host {
		return notify.Soon
	}
	sentinel := node.LocalSentinel(c)
	state, _ := sentinel.State(ctx) // The control loop logs an unreachable Sentinel.
	inSync := slices.DeleteFunc(state.Replicas, func(r topology.KnownNode) bool { return !r.IsUp() || !r.HasLink })
	if len(inSync) < max(1, c.MinReplicas) || !sentinel.HasQuorum(ctx) {
		return notify.Soon
	}
	return notify.IfWatched
}

// fenceDuringFailover makes the old primary refuse writes. Otherwise a stalled primary could resume and acknowledge writes that
// are then lost. Its own agent lowers the fence once it is demoted or the failover is aborted.
func fenceDuringFailover(ctx context.Context, c *config.Cluster, host string) {
	patient := *c
	patient.Limits.ReplyTimeout = c.Limits.SlowReplyTimeout
	if err := node.RedisAt(&patient, host).SetGuard(ctx, config.FailoverGuard); err != nil {
		slog.Info("failover: the old primary is unreachable, and gets no write guard", "error", err)
	} else {
		slog.Info("failover: the old primary answers, and refuses writes until the failover ends", "host", host)
	}
}

// OnSwitch is Sentinel's client-reconfig-script, called when the primary has changed. Its arguments are: master name, role, state,
// old host, old port, new host, new port.
func OnSwitch(ctx context.Context, c *config.Cluster, arguments []string) error {
	oldPrimary, primary := arguments[3], arguments[5]
	if oldPrimary == primary {
		return nil
	}
	if oldPrimary == c.Host && node.LocalSentinel(c).Advertises(ctx, primary) {
		errlog.Warn(demoteLocal(ctx, c, primary), "failover: the local Redis is replaced, and cannot be demoted")
	}
	notify.Charm(notify.Now)
	slog.Info("failover: the primary has changed", "from", oldPrimary, "to", primary)
	return nil
}

func demoteLocal(ctx context.Context, c *config.Cluster, primary string) error {
	patient := *c
	patient.Limits.ReplyTimeout *= 2
	own := node.LocalRedis(&patient)
	seen, _ := own.Observe(ctx) // The control loop logs and handles a Redis that does not answer.
	for _, a := range control.AfterSwitch(c, &seen, primary) {
		if err := send(ctx, c, own, &seen, a); err != nil {
			return err
		}
	}
	return nil
}
