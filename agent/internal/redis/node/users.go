package node

import (
	"context"
	"errors"

	"pod-agent/internal/util/files"
)

// SetUser applies ACL rules to a user. They may have digests of passwords, so the error does not show them.
func (r Redis) SetUser(ctx context.Context, name string, rules []string) error {
	command := Command{"ACL", "SETUSER", name}
	shown := len(command)
	for _, rule := range rules {
		command = append(command, rule)
	}
	if err := r.Do(ctx, command); err != nil {
		return r.failed(command[:shown], errors.Unwrap(err))
	}
	return nil
}

// Accepts returns whether the charm's user can log in with a password. No reply counts as no.
func (r Redis) Accepts(ctx context.Context, password string) bool {
	client := Connect(r.Server, r.cluster.Limits.Answer, "")
	defer files.Release(client)
	return client.Do(ctx, "AUTH", r.cluster.User, password).Err() == nil
}
