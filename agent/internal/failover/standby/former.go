package standby

import (
	"context"
	"errors"
	"os"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

// writeWatch finds out whether the former source of a promoted application accepts writes. A fence ends with a restart or a
// failover, and a forced promotion may have none.
type writeWatch struct {
	last       topology.Activity
	hasWritten bool // since it was last seen to be down, a replica, or fenced
}

// acceptsWrites returns an error only if that cannot be told from this pod. A source that does not answer accepts none.
func (w *writeWatch) acceptsWrites(ctx context.Context, c *config.Cluster) (bool, error) {
	source, err := findPrimary(ctx, c.Source)
	if err != nil {
		*w = writeWatch{}
		if isPassing(err) || errors.Is(err, errIsStandby) || replicatesApplication(ctx, c, err) {
			return false, nil
		}
		return false, err
	}
	defer files.Release(source)
	// Its name may lead to this application by now.
	if !source.info.IsMaster() || checkIsOther(ctx, c, source.info) != nil {
		*w = writeWatch{}
		return false, nil
	}
	writes, err := writeCommands(ctx, c)
	if err != nil {
		return false, err
	}
	now, err := source.activity(ctx, writes)
	if err != nil {
		return w.hasWritten, err
	}
	w.last, w.hasWritten = now, w.hasWritten || now.HasWritesSince(w.last)
	switch err := source.client.Del(ctx, config.ProbeKey).Err(); {
	case err == nil:
		*w = writeWatch{} // The probe itself counts as a write.
		return true, nil
	case os.IsTimeout(err): // It is paused.
		*w = writeWatch{}
	case topology.ReleaseOf(source.info.Server).GuardsScripts() && (node.IsReplyOf(err, "NOREPLICAS") || source.checkGuard(ctx) == nil):
		*w = writeWatch{}
	}
	// Otherwise the user may not probe, or scripts can still write, so only actual writes tell.
	return w.hasWritten, nil
}

// replicatesApplication returns whether findPrimary has failed since the address leads to replicas of this application.
func replicatesApplication(ctx context.Context, c *config.Cluster, err error) bool {
	var found onlyReplicas
	if !errors.As(err, &found) {
		return false
	}
	own, err := node.LocalRedis(c).Info(ctx, node.Replication)
	return err == nil && own.Stream.History == found.history
}

// writeCommands returns the names of the commands that write, according to the local Redis. Blocking ones are left out: they count
// when they time out, which may be long after they were sent.
func writeCommands(ctx context.Context, c *config.Cluster) (names []string, err error) {
	replies, err := node.LocalRedis(c).Ask(ctx, node.Command{"ACL", "CAT", "write"}, node.Command{"ACL", "CAT", "blocking"})
	if err != nil {
		return nil, err
	}
	writes, _ := replies[0].([]any)
	blocking, _ := replies[1].([]any)
	for _, each := range writes {
		if name, isText := each.(string); isText && !slices.Contains(blocking, each) {
			names = append(names, name)
		}
	}
	return names, nil
}

func (r remote) activity(ctx context.Context, writes []string) (topology.Activity, error) {
	info, err := r.askAgain(ctx)
	if err != nil {
		return topology.Activity{}, err
	}
	stats, err := r.client.Info(ctx, "commandstats").Result()
	if err != nil {
		return topology.Activity{}, explain(err)
	}
	return topology.ActivityOf(info, stats, writes), nil
}
