package follow

import (
	"context"
	"errors"
	"fmt"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/files"
	"pod-agent/internal/node"
	"pod-agent/internal/topology"
)

// Hold says how the writes of a source were stopped.
type Hold string

const (
	NotHeld Hold = "none"
	Yielded Hold = "yielded" // a source of this charm has begun a term in which it holds its writes
	Guarded Hold = "guarded" // by its write guard
	Paused  Hold = "paused"  // by CLIENT PAUSE
	Quiet   Hold = "quiet"   // its clients have stopped by themselves
)

const (
	yieldLimit = 10 * time.Second
	pauseTime  = 24 * time.Hour
	quietTime  = time.Second
)

// holdWrites stops the writes of a source in the best way that its user may. undo lets them go on, or says that it has not.
func holdWrites(ctx context.Context, source remote) (hold Hold, undo func() error, err error) {
	if source.source.IsThisCharm() {
		// It cannot know that this application has not been promoted, so only its operator ends the hold.
		stays := func() error { return errors.New("the source may hold its writes now; see its status") }
		return Yielded, stays, askToYield(ctx, source)
	}
	send := func(words ...any) (any, error) {
		client := source.connect()
		defer files.Release(client)
		return client.Do(ctx, words...).Result()
	}
	undoBy := func(words ...any) func() error {
		return func() error {
			if _, err := send(words...); err != nil {
				return fmt.Errorf("the source may still hold its writes; send it %s: %w", node.Command(words), err)
			}
			return nil
		}
	}
	// A pause would also block the source's Sentinels, which then fail over.
	reply, err := send("CONFIG", "GET", "min-replicas-*")
	if before := topology.ParsePairs(reply); err == nil && before[config.GuardSetting] != "" && before[config.MaxLagSetting] != "0" {
		if _, err = send(node.ConfigSet(config.GuardSetting, config.StartGuard)...); !node.IsReply(err) {
			return Guarded, undoBy(node.ConfigSet(config.GuardSetting, before[config.GuardSetting])...), err
		}
	}
	if _, err = send("CLIENT", "PAUSE", pauseTime.Milliseconds(), "WRITE"); !node.IsReply(err) {
		return Paused, undoBy("CLIENT", "UNPAUSE"), err
	}
	return Quiet, func() error { return nil }, checkQuiet(ctx, source)
}

// askToYield subscribes to a channel of a source of this charm, whose agent answers there once the writes are held for good.
func askToYield(ctx context.Context, source remote) error {
	client := source.connect()
	defer files.Release(client)
	subscription := client.Subscribe(ctx, config.YieldChannel)
	defer files.Release(subscription)
	// The first reply confirms the subscription.
	for range 2 {
		if _, err := subscription.ReceiveTimeout(ctx, yieldLimit); err != nil {
			return fmt.Errorf("it has not confirmed that all its units hold their writes; see its status: %w", failure.RootCause(err))
		}
	}
	return nil
}

// checkQuiet returns an error if a source gets writes. Its offset cannot tell, because PINGs advance that too.
func checkQuiet(ctx context.Context, source remote) error {
	before, err := askRemote(ctx, source.source, source.address)
	if err != nil {
		return err
	}
	time.Sleep(quietTime)
	after, err := askRemote(ctx, source.source, source.address)
	if err != nil {
		return err
	}
	if after.info.Changes != before.info.Changes || after.info.LastSave != before.info.LastSave {
		return errors.New("it still gets writes: stop its writers, or give its user +config|get +config|set or +client|pause")
	}
	return nil
}
