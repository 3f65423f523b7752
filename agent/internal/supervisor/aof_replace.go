package supervisor

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/control"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// applyToAOF applies the actions that turn the AOF off, and returns the others. They run within the tick, so that no later
// decision turns it on halfway.
func (l *loop) applyToAOF(ctx context.Context, s *control.Snapshot, actions []control.Action) []control.Action {
	if l.endReplacement != nil && !files.Exists(config.OutdatedMarker) {
		l.endReplacement()
		l.endReplacement = nil
	}
	if l.endSuspension != nil && !l.memory.HasSuspendedAOF() {
		l.endSuspension()
		l.endSuspension = nil
	}
	return slices.DeleteFunc(actions, func(a control.Action) bool {
		switch a.Kind {
		case control.SuspendAOF:
			l.record(a, l.suspendAOF(ctx, node.LocalRedis(s.Cluster)))
		case control.ReplaceAOF:
			l.record(a, l.replaceAOF(ctx, s.Cluster))
		default:
			return false
		}
		return true
	})
}

// suspendAOF turns the AOF off, and shows the other units that its files are still current.
func (l *loop) suspendAOF(ctx context.Context, own node.Redis) (err error) {
	if l.endSuspension == nil {
		l.endSuspension, err = own.AnnounceSuspension(ctx)
	}
	return errlog.Join(err, own.Set(ctx, "appendonly", "no"))
}

// replaceAOF deletes the data files of the local replica, unless that has become unsafe. The control loop then turns the AOF on.
//
// A unit announces its turn before it looks for that of another, so two never go ahead together. The turn lasts until unmarkAOF has
// seen the new file complete.
func (l *loop) replaceAOF(ctx context.Context, c *config.Cluster) error {
	if l.endReplacement != nil {
		return nil
	}
	time.Sleep(rand.N(poll.Short)) // Units that try at the same moment both give way.
	own := node.LocalRedis(c)
	end, err := own.AnnounceReplacement(ctx)
	defer func() {
		if l.endReplacement == nil {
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
	peers := node.Survey(ctx, c, c.Peers, nil, &l.failures)
	seen := peers.RedisAt(c.Host)
	keepers, areEnough := control.Keepers(c, seen, peers)
	if !seen.IsInSyncWith(seen.PrimaryHost) || seen.IsEligible() || !areEnough {
		return nil
	}
	if err := own.Set(ctx, "appendonly", "no"); err != nil {
		return err
	}
	if err := volume.MarkOutdated(); err != nil {
		return err
	}
	volume.RemoveOutdatedFiles()
	l.endReplacement = end
	slog.Warn("volume: no rewrite fits beside the append-only file, so it is deleted and written anew",
		"current_copies", strings.Join(keepers, ","))
	return nil
}
