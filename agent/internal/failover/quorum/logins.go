package quorum

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
)

// Redis ACLs enforce the election results, regardless of where Sentinel points a replica. Each elected primary creates an ACL
// user for its generation (its term as primary). A replica's masteruser is the user of the generation that it has joined, so it
// cannot replicate from any other primary.

const loginSetting = "masteruser"

func userOf(activation string, g Generation) string {
	return fmt.Sprintf("%s%s/%d", config.GenerationUserPrefix, activation, g.Number)
}

// grantUser creates or updates the ACL user with which replicas log in to an elected primary. That user gets the same passwords
// and allowed commands as config.ReplicationUser, whose password the charm rotates.
func grantUser(ctx context.Context, redis node.Redis, name string) error {
	wanted, err := rulesOf(ctx, redis, config.ReplicationUser)
	if err != nil {
		return err
	}
	if found, err := rulesOf(ctx, redis, name); err == nil && slices.Equal(found, wanted) {
		return nil
	}
	return redis.SetUser(ctx, name, wanted)
}

// rulesOf returns the ACL rules that copy the state, the passwords and the commands of a user. It fails if there is no such user.
func rulesOf(ctx context.Context, redis node.Redis, name string) ([]string, error) {
	fields, err := node.Ask[[]any](ctx, redis.Server, node.Command{"ACL", "GETUSER", name})
	if err != nil {
		return nil, err
	}
	rules := []string{"reset"}
	for pair := range slices.Chunk(fields, 2) {
		values, _ := pair[len(pair)-1].([]any)
		for _, each := range values {
			if pair[0] == "passwords" {
				rules = append(rules, fmt.Sprint("#", each))
			} else if pair[0] == "flags" && each == "on" {
				rules = append(rules, "on")
			}
		}
	}
	return append(rules, strings.Fields(topology.ParsePairs(fields)["commands"])...), nil
}

// generationUsers lists the replication ACL users that failover-quorum has created on a Redis server. The server gets a new user
// each time it wins an election.
func generationUsers(ctx context.Context, redis node.Redis) (names []string, err error) {
	all, err := node.Ask[[]any](ctx, redis.Server, node.Command{"ACL", "USERS"})
	if err != nil {
		return nil, err
	}
	for _, each := range all {
		if name, _ := each.(string); strings.HasPrefix(name, config.GenerationUserPrefix) {
			names = append(names, name)
		}
	}
	return names, nil
}

// deleteUsers deletes the replication ACL users that failover-quorum has created, which disconnects the replicas. It returns the
// INFO replication output read just after the deletion.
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

// disableUsers disables the replication users that failover-quorum has created. Existing replication links stay up.
func disableUsers(ctx context.Context, redis node.Redis) error {
	names, err := generationUsers(ctx, redis)
	for _, name := range names {
		if err := redis.SetUser(ctx, name, []string{"off"}); err != nil {
			return err
		}
	}
	return err
}

// logInAs sets masteruser on the local Redis, and then returns the output of INFO replication.
//
// If the local Redis is a replica, logInAs also reconnects it to the given primary. The new user thus takes effect even during a
// handshake or full sync. If the primary argument names this unit, Redis reconnects to its current master instead.
func logInAs(ctx context.Context, c *config.Cluster, user, primary string) (topology.Info, error) {
	redis := node.LocalRedis(c)
	info, err := redis.InfoAfter(ctx, node.ConfigSet(loginSetting, user))
	if err != nil || info.IsPrimary() {
		return info, err
	} else if primary == c.Host {
		primary = info.PrimaryHost
	}
	// REPLICAOF with the current address is a no-op, so switch to port 0 first.
	return redis.InfoAfter(ctx, node.Command{"REPLICAOF", primary, 0}, node.Command{"REPLICAOF", primary, c.RedisPort})
}

// usesReplicationUser reports whether a Redis server has the default masteruser, config.ReplicationUser. The default means that
// the server does not enforce failover-quorum. The result is false if the server is unreachable.
func usesReplicationUser(ctx context.Context, redis node.Redis) bool {
	return loginOf(ctx, redis) == config.ReplicationUser
}

// loginOf returns the masteruser of a Redis server, or "" if it is unreachable.
func loginOf(ctx context.Context, redis node.Redis) string {
	settings, _ := redis.Settings(ctx, loginSetting) // The control loop logs an unreachable unit.
	return settings[loginSetting]
}
