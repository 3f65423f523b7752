// Package preflight validates modules and settings on a temporary Redis before they are applied to any unit.
package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"pod-agent/internal/pod/image"
	"pod-agent/internal/redis/tempredis"
)

const helperTimeout = 10 * time.Second

// charmDefaults are the lines of the charm's redis.conf that redis-conf may override. A setting that is removed from redis-conf
// gets the value that the helper has.
var charmDefaults = []string{"replica-lazy-flush yes", "crash-memcheck-enabled no"}

// startupError is the message with which a temporary Redis exited during startup.
type startupError string

func (r startupError) Error() string { return string(r) }

// startHelper starts a temporary Redis with the given modules and redis.conf lines, and waits until it has loaded any snapshot in
// dir.
func startHelper(ctx context.Context, dir string, modules, lines []string) (*tempredis.Server, error) {
	helper, err := tempredis.Start(tempredis.Options{
		Program: image.Inspect().Server, Socket: filepath.Join(dir, "socket"), Dir: dir,
		Modules: modules, Settings: slices.Concat(charmDefaults, lines), Timeout: helperTimeout,
	})
	if err != nil {
		return nil, err
	}
	if err = helper.AwaitReady(ctx); err == nil {
		return helper, nil
	}
	cause := helper.Stop()
	if errors.Is(err, tempredis.ErrExited) {
		return nil, startupError(cmp.Or(cause, err.Error()))
	}
	return nil, fmt.Errorf("a helper Redis does not respond: %w", err)
}
