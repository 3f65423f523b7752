package standby

import (
	"context"
	"errors"
	"os"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/files"
)

// writeWatch detects whether the former source of a promoted standby accepts writes. Promotion normally blocks writes on the
// source, but a restart or failover of the source unblocks them. A forced promotion may not have blocked them at all.
type writeWatch struct {
	last       topology.Activity
	hasWritten bool // a write was seen on the source; reset when the source is down, is a replica or rejects writes
}

// acceptsWrites reports whether the former source accepts writes. It returns false if the source is unreachable, and an error if
// this pod cannot determine the answer.
func (w *writeWatch) acceptsWrites(ctx context.Context, c *config.Cluster) (bool, error) {
	source, err := findPrimary(ctx, c.Source)
	if err != nil {
		*w = writeWatch{}
		if isTransient(err) || errors.Is(err, errIsStandby) || replicatesApplication(ctx, c, err) {
			return false, nil
		}
		return false, err
	}
	defer files.CloseQuietly(source)
	// The source's address may now point to this application.
	if !source.info.IsMaster() || checkNotSelf(ctx, c, source.info) != nil {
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
		*w = writeWatch{} // Reset the counters, or this DEL would later be mistaken for a client's write.
		return true, nil
	case os.IsTimeout(err): // The source is paused.
		*w = writeWatch{}
	case topology.ReleaseOf(source.info.Server).GuardsScripts() && (node.HasErrorCode(err, "NOREPLICAS") || source.checkGuard(ctx) == nil):
		*w = writeWatch{}
	}
	// The DEL proves nothing if the ACL forbids it or if scripts can still write. In those cases, report whether writes were
	// seen.
	return w.hasWritten, nil
}

// replicatesApplication reports whether findPrimary failed because the address points to replicas of this application.
func replicatesApplication(ctx context.Context, c *config.Cluster, err error) bool {
	var found onlyReplicas
	if !errors.As(err, &found) {
		return false
	}
	own, err := node.LocalRedis(c).Info(ctx, node.Replication)
	return err == nil && own.Stream.ReplID == found.replID
}

// writeCommands lists the write commands known to the local Redis, so that writes can be detected in INFO commandstats. Blocking
// commands such as BLPOP are omitted: Redis counts them when they time out, so an old call would look like a new write.
func writeCommands(ctx context.Context, c *config.Cluster) (names []string, err error) {
	replies, err := node.LocalRedis(c).Query(ctx, node.Command{"ACL", "CAT", "write"}, node.Command{"ACL", "CAT", "blocking"})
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
	info, err := r.queryInfo(ctx)
	if err != nil {
		return topology.Activity{}, err
	}
	stats, err := r.client.Info(ctx, "commandstats").Result()
	if err != nil {
		return topology.Activity{}, explain(err)
	}
	return topology.ActivityOf(info, stats, writes), nil
}
