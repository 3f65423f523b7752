// Package guard lowers a primary's write guard (min-replicas-to-write) when that is safe.
//
// min-replicas-to-write protects against Sentinel promoting a disconnected replica that lacks recent writes. A replica that
// cannot be promoted poses no such risk, so the value need not exceed the number of promotable replicas.
package guard

import (
	"context"
	"log/slog"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/poll"
)

// eligibility determines whether Sentinel may promote the Redis server on host. An unreachable server is unpromotable in two
// cases: its last known replica-priority is 0, or it refuses connections and the Sentinel in its pod reports it down.
func eligibility(ctx context.Context, c *config.Cluster, host, primary string) topology.Eligibility {
	info, err := node.RedisAt(c, host).Info(ctx, node.Replication)
	if err == nil {
		switch {
		case info.IsPrimary():
			return topology.MaybePromotable
		case !info.IsEligible():
			return topology.Unpromotable
		}
		return topology.Promotable
	}
	seenBy := func(sentinel string) (topology.KnownNode, bool) {
		state, _ := node.SentinelAt(c, sentinel).State(ctx) // On error, state lists no replicas.
		return state.Replica(host)
	}
	if seen, isKnown := seenBy(host); isKnown {
		if !seen.IsEligible() || node.IsConnRefused(err) && !seen.IsUp() {
			return topology.Unpromotable
		}
		return topology.MaybePromotable
	}
	if seen, isKnown := seenBy(primary); isKnown && !seen.IsEligible() && !seen.IsUp() {
		return topology.Unpromotable
	}
	return topology.MaybePromotable
}

// Eligibilities reports, per host, whether Sentinel may promote it to replace primary.
func Eligibilities(ctx context.Context, c *config.Cluster, hosts []string, primary string) topology.Eligibilities {
	return poll.All(hosts, func(host string) topology.Eligibility { return eligibility(ctx, c, host, primary) })
}

// Lower sets the primary's min-replicas-to-write to the given number. Only a failure of this first step is returned.
//
// It then counts the promotable replicas among hosts, because a replica may have become promotable in the meantime. If the count
// is higher than the new setting, Lower raises the setting to min(count, limit).
func Lower(ctx context.Context, c *config.Cluster, primary string, number, limit int, hosts []string) error {
	redis := node.RedisAt(c, primary)
	if err := redis.SetGuard(ctx, number); err != nil {
		return err
	}
	promotable := Eligibilities(ctx, c, hosts, primary).Count(topology.Promotable)
	errlog.Warn(redis.RaiseGuard(ctx, min(promotable, limit)), "write guard: it was lowered, and cannot be checked again")
	return nil
}

// StayingReplicas returns a primary's online replicas, except those that are departing or whose pods are stopping.
func StayingReplicas(ctx context.Context, c *config.Cluster, primary string, leaving ...string) []string {
	info, _ := node.RedisAt(c, primary).Info(ctx, node.Replication) // On error, the result is empty.
	online := config.Without(info.OnlineUnits(c), leaving...)
	return poll.Filter(online, func(host string) bool { return !node.RedisAt(c, host).IsStopping(ctx) })
}

// Relax lowers min-replicas-to-write so that the primary does not depend on unpromotable or departing replicas. Otherwise two
// dead replicas would stop all writes. Do not call it during a handover.
func Relax(ctx context.Context, c *config.Cluster, primary string, leaving ...string) error {
	redis := node.RedisAt(c, primary)
	required, err := redis.Guard(ctx)
	if err != nil {
		return err
	}
	if required > c.MinReplicas && required < config.StartGuard {
		// The application is scaling down.
		if err := redis.SetGuard(ctx, c.MinReplicas); err != nil {
			return err
		}
		required = c.MinReplicas
	}
	// A value that is still above MinReplicas blocks writes on purpose, for example after a restart, so leave it.
	if required == 0 || required > c.MinReplicas {
		return nil
	}
	staying := StayingReplicas(ctx, c, primary, leaving...)
	if len(staying) >= required {
		return nil
	}
	others := config.Without(c.Others(primary), leaving...)
	number := topology.NeededReplicas(others, Eligibilities(ctx, c, others, primary), staying)
	if number >= required {
		return nil
	}
	// Another agent may have changed min-replicas-to-write meanwhile.
	if now, err := redis.Guard(ctx); err != nil || now != required {
		return err
	}
	if err := Lower(ctx, c, primary, number, required, others); err != nil {
		return err
	}
	slog.Info("write guard: lowered, since no more replicas could replace the primary", "primary", primary, "guard", number)
	return nil
}

// RelaxLocal lowers min-replicas-to-write on the local primary so that dead replicas do not block writes. It does nothing during
// a handover, or if the local Sentinel lacks a quorum.
func RelaxLocal(ctx context.Context, c *config.Cluster) error {
	if node.LocalSentinel(c).HasQuorum(ctx) && node.LocalRedis(c).IsPrimary(ctx) && !node.RedisAt(c, c.Host).IsLocked(ctx) {
		return Relax(ctx, c, c.Host)
	}
	return nil
}
