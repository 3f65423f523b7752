package node

import (
	"context"

	"pod-agent/internal/config"
)

// Term returns the standby epoch set on this Redis.
func (r Redis) Term(ctx context.Context) (config.Term, error) {
	number, err := r.Setting(ctx, config.TermSetting)
	return config.Term(number), err
}

// RaiseTerm sets the standby epoch on this Redis, unless it already has that or a later one. The agent in its pod then persists
// the epoch.
func (r Redis) RaiseTerm(ctx context.Context, term config.Term) error {
	known, err := r.Term(ctx)
	if err != nil || known >= term {
		return err
	}
	return r.confirm(ctx, append(Command{"CONFIG", "SET"}, r.cluster.TermSettings(term)...))
}

// IsAskedToYield reports whether a standby has requested that this Redis be fenced.
func (r Redis) IsAskedToYield(ctx context.Context) (bool, error) {
	if subscribed, err := r.subscribers(ctx, config.YieldChannel); err != nil || subscribed == 0 {
		return false, err
	}
	// Check the user and age: any client can subscribe, and a lost pod's connection stays open for minutes.
	clients, err := r.Clients(ctx, Subscribers)
	for _, each := range clients {
		if each.User == config.FollowerUser && each.Age <= r.cluster.Limits.Claim {
			return true, nil
		}
	}
	return false, err
}
