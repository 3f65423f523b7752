package node

import (
	"context"
	"errors"

	"pod-agent/internal/util/files"
)

// SetUser runs ACL SETUSER. Errors omit the rules, which may contain password hashes.
func (r Redis) SetUser(ctx context.Context, name string, rules []string) error {
	command := Command{"ACL", "SETUSER", name}
	shown := len(command)
	for _, rule := range rules {
		command = append(command, rule)
	}
	if err := r.Do(ctx, command); err != nil {
		return r.wrapError(command[:shown], errors.Unwrap(err))
	}
	return nil
}

// AcceptsPassword reports whether the charm's user can log in with a password. It returns false if the request fails.
func (r Redis) AcceptsPassword(ctx context.Context, password string) bool {
	client := Connect(r.Server, r.cluster.Limits.ReplyTimeout, "")
	defer files.CloseQuietly(client)
	return client.Do(ctx, "AUTH", r.cluster.User, password).Err() == nil
}
