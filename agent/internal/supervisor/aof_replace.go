package supervisor

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// applyToAOF applies the actions that turn the AOF off, and returns the others. They run within the tick, so that no later
// decision turns it on halfway.
func (p *Applier) applyToAOF(ctx context.Context, s *control.Snapshot, actions []control.Action) []control.Action {
	if p.endReplacement != nil && !p.Pod.IsOutdated() {
		p.endReplacement()
		p.endReplacement = nil
	}
	if p.endSuspension != nil && !p.Memory.HasSuspendedAOF() {
		p.endSuspension()
		p.endSuspension = nil
	}
	isReplacing := slices.ContainsFunc(actions, func(a control.Action) bool { return a.Kind == control.ReplaceAOF })
	return slices.DeleteFunc(actions, func(a control.Action) bool {
		switch a.Kind {
		case control.SetPriority:
			return isReplacing && a.Value == config.Eligible
		case control.SuspendAOF:
			p.record(a, p.suspendAOF(ctx, node.LocalRedis(s.Cluster)))
		case control.ReplaceAOF:
			p.record(a, p.replaceAOF(ctx, s.Cluster))
		default:
			return false
		}
		return true
	})
}

// suspendAOF turns the AOF off, and shows the other units that its files are still current.
func (p *Applier) suspendAOF(ctx context.Context, own node.Redis) (err error) {
	if p.endSuspension == nil {
		p.endSuspension, err = own.AnnounceSuspension(ctx)
	}
	return errlog.Join(err, own.Set(ctx, "appendonly", "no"))
}

// replaceAOF deletes the data files of the local replica, unless that has become unsafe. The control loop then turns the AOF on.
//
// A unit announces its turn before it looks for that of another, so two never go ahead together. The turn lasts until unmarkAOF has
// seen the new file complete.
func (p *Applier) replaceAOF(ctx context.Context, c *config.Cluster) error {
	if p.endReplacement != nil {
		return nil
	}
	poll.SleepUpTo(poll.Short) // Units that try at the same moment both give way.
	own := node.LocalRedis(c)
	end, err := own.AnnounceReplacement(ctx)
	defer func() {
		if p.endReplacement == nil {
			end()
		}
	}()
	if err != nil {
		return err
	}
	others := poll.Filter(c.Others(c.Host), func(host string) bool { return node.RedisAt(c, host).IsReplacingAOF(ctx) })
	if len(others) > 0 {
		return nil
	}
	if err := own.SetPriority(ctx, config.NotEligible); err != nil {
		return err
	}
	peers := node.Survey(ctx, c, c.Peers, nil, &p.failures)
	seen := peers.RedisAt(c.Host)
	keepers, areEnough := control.Keepers(c, seen, peers)
	if !seen.IsInSyncWith(seen.PrimaryHost) || seen.IsEligible() || peers.RedisAt(seen.PrimaryHost).IsHandingOver || !areEnough {
		return nil
	}
	if err := own.Set(ctx, "appendonly", "no"); err != nil {
		return err
	}
	if err := p.Pod.RemoveData(); err != nil {
		return err
	}
	p.endReplacement = end
	slog.Warn("volume: no rewrite fits beside the append-only file, so it is deleted and written anew",
		"current_copies", strings.Join(keepers, ","))
	return nil
}
