package archiver

import (
	"context"
	"fmt"
	"io"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// takeSurvey finds the primary through Sentinel and collects the replication state of each Redis.
func takeSurvey(ctx context.Context, c *config.Cluster) (survey, error) {
	primary, err := node.FindPrimary(ctx, c)
	if err != nil {
		// Fall back to the local Sentinel. With one of two units down there is no Sentinel majority, but the remaining unit still
		// accepts writes, which must be archived.
		sentinel, localErr := node.LocalSentinel(c).State(ctx)
		if localErr != nil {
			return survey{}, fmt.Errorf("no primary is known: %w", err)
		}
		primary = sentinel.Recorded
	}
	hosts := slices.Concat([]string{c.Host}, c.Others(c.Host), c.Leaving)
	members := poll.All(hosts, func(host string) member {
		info, _ := node.RedisAt(c, host).Info(ctx, node.DefaultSections) // An unreachable Redis yields a zero Info.
		if info.Loading || info.IsShuttingDown {
			return member{host: host}
		}
		return member{host, info}
	})
	s := newSurvey(primary, members)
	if s.primary.info.Role != "" {
		if s.guard, err = node.RedisAt(c, primary).Guard(ctx); err != nil {
			return survey{}, err
		}
	}
	return s, nil
}

// tickProver returns a function that checks whether an archived position belongs to a node's stream. It reads the bytes before
// the position with PSYNC, and compares them with the timestamp message that should be there.
func tickProver(ctx context.Context, c *config.Cluster) prover {
	return func(source member, position segment.Position) (bool, error) {
		tick := encodeTick(position.TimeMS)
		redis := node.RedisAt(c, source.host)
		stream, err := replication.Continue(ctx, c, redis, source.info.Stream.ReplID, position.Offset-int64(len(tick)))
		if err != nil {
			return false, fmt.Errorf("%s: %w", redis, err)
		}
		defer files.CloseQuietly(stream)
		found := make([]byte, len(tick))
		if _, err := io.ReadFull(stream, found); err != nil {
			return false, fmt.Errorf("%s: %w", redis, err)
		}
		return string(found) == tick, nil
	}
}
