// Package preflight tries modules and settings on a helper Redis, before any unit gets them.
package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"pod-agent/internal/pod/image"
	"pod-agent/internal/redis/tempredis"
)

const helperLimit = 10 * time.Second

// refusal is the error of a helper that has exited at its start, in its own words.
type refusal string

func (r refusal) Error() string { return string(r) }

// startHelper starts a Redis with module files and lines of redis.conf, and waits until it answers. It loads the snapshot in dir.
func startHelper(ctx context.Context, dir string, modules, lines []string) (*tempredis.Server, error) {
	helper, err := tempredis.Start(tempredis.Options{
		Program: image.Inspect().Server, Socket: filepath.Join(dir, "socket"), Dir: dir,
		Modules: modules, Settings: lines, Timeout: helperLimit,
	})
	if err != nil {
		return nil, err
	}
	if err = helper.AwaitReady(ctx); err == nil {
		return helper, nil
	}
	cause := helper.Stop()
	if errors.Is(err, tempredis.ErrExited) {
		return nil, refusal(cmp.Or(cause, err.Error()))
	}
	return nil, fmt.Errorf("a helper Redis does not respond: %w", err)
}

// newDir returns a directory for helpers, which the caller discards.
func newDir() (string, error) {
	dir, err := os.MkdirTemp("", "preflight")
	if err != nil {
		return "", fmt.Errorf("make a directory for a helper Redis: %w", err)
	}
	return dir, nil
}
