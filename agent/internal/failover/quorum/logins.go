package quorum

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
)

// Redis itself enforces the rule, wherever Sentinel points a replica. Each generation has an ACL user that exists only on its
// primary, and a replica logs in with the user of the generation that it has joined.

const loginSetting = "masteruser"

func userOf(activation string, g Generation) string {
	return fmt.Sprintf("%s%s/%d", config.GenerationUserPrefix, activation, g.Number)
}

// grantUser creates or updates the user of a generation as a copy of the replication user, whose password the charm rotates.
func grantUser(ctx context.Context, redis node.Redis, name string) error {
	replies, err := redis.Ask(ctx, node.Command{"ACL", "GETUSER", config.ReplicationUser})
	if err != nil {
		return err
	}
	rules := []string{"reset", "on"}
	fields, _ := replies[0].([]any)
	for pair := range slices.Chunk(fields, 2) {
		if digests, isList := pair[len(pair)-1].([]any); isList && pair[0] == "passwords" {
			for _, each := range digests {
				rules = append(rules, fmt.Sprint("#", each))
			}
		}
	}
	return redis.SetUser(ctx, name, append(rules, strings.Fields(topology.ParsePairs(fields)["commands"])...))
}

// generationUsers returns the users of all generations that exist on a Redis.
func generationUsers(ctx context.Context, redis node.Redis) (names []string, err error) {
	replies, err := redis.Ask(ctx, node.Command{"ACL", "USERS"})
	if err != nil {
		return nil, err
	}
	all, _ := replies[0].([]any)
	for _, each := range all {
		if name, _ := each.(string); strings.HasPrefix(name, config.GenerationUserPrefix) {
			names = append(names, name)
		}
	}
	return names, nil
}

// deleteUsers closes the links of the replicas of all generations, and returns the replication section from just after.
func deleteUsers(ctx context.Context, redis node.Redis) (topology.Info, error) {
	names, err := generationUsers(ctx, redis)
	if err != nil {
		return topology.Info{}, err
	}
	var commands []node.Command
	for _, name := range names {
		commands = append(commands, node.Command{"ACL", "DELUSER", name})
	}
	return redis.InfoAfter(ctx, commands...)
}

// disableUsers refuses new logins with the users of generations, and keeps the links that exist.
func disableUsers(ctx context.Context, redis node.Redis) error {
	names, err := generationUsers(ctx, redis)
	for _, name := range names {
		if err := redis.SetUser(ctx, name, []string{"off"}); err != nil {
			return err
		}
	}
	return err
}

// logInAs makes Redis replicate only with a user. A replica drops its link, even in the middle of a handshake or a full sync, and
// connects at once: to primary, unless that is this unit. It returns the replication section from just after.
func logInAs(ctx context.Context, c *config.Cluster, user, primary string) (topology.Info, error) {
	redis := node.LocalRedis(c)
	info, err := redis.InfoAfter(ctx, node.ConfigSet(loginSetting, user))
	if err != nil || info.IsPrimary() {
		return info, err
	} else if primary == c.Host {
		primary = info.PrimaryHost
	}
	// REPLICAOF with the present address does nothing.
	return redis.InfoAfter(ctx, node.Command{"REPLICAOF", primary, 0}, node.Command{"REPLICAOF", primary, c.RedisPort})
}

// usesReplicationUser returns whether a Redis logs in as it does without the option. No reply counts as no.
func usesReplicationUser(ctx context.Context, redis node.Redis) bool {
	settings, err := redis.Settings(ctx, loginSetting)
	return err == nil && settings[loginSetting] == config.ReplicationUser
}
