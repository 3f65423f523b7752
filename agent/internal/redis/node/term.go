package node

import (
	"context"

	"pod-agent/internal/config"
)

// Term returns the latest term that this Redis was told of.
func (r Redis) Term(ctx context.Context) (config.Term, error) {
	number, err := r.Setting(ctx, config.TermSetting)
	return config.Term(number), err
}

// RaiseTerm tells this Redis of a term, unless it knows that or a later one. Its own agent stores the term.
func (r Redis) RaiseTerm(ctx context.Context, term config.Term) error {
	known, err := r.Term(ctx)
	if err != nil || known >= term {
		return err
	}
	return r.confirm(ctx, append(Command{"CONFIG", "SET"}, r.cluster.TermSettings(term)...))
}

// IsAskedToYield returns whether a standby waits for this Redis to be fenced.
func (r Redis) IsAskedToYield(ctx context.Context) (bool, error) {
	if subscribed, err := r.subscribers(ctx, config.YieldChannel); err != nil || subscribed == 0 {
		return false, err
	}
	// Others may subscribe to any channel, and the connection of a lost pod stays open for minutes.
	clients, err := r.Clients(ctx, Subscribers)
	for _, each := range clients {
		if each.User == config.FollowerUser && each.Age <= r.cluster.Limits.Claim {
			return true, nil
		}
	}
	return false, err
}
