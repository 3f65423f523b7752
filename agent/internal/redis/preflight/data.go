package preflight

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/tempredis"
	"pod-agent/internal/topology"
)

// CheckData loads the data on the volume in a temporary Redis. It returns why that has failed, or "". The unit's own Redis must not
// be running. Like any start of Redis, the check cuts off an incomplete last command.
func CheckData(ctx context.Context, dir string, q StartRequest) (reason string, err error) {
	if err := volume.ExposeLostManifest(); err != nil {
		return "", err
	}
	appendOnly := "appendonly no"
	if new(volume.Volume).Data() == topology.AOF {
		appendOnly = "appendonly yes"
	}
	helper, err := tempredis.Start(tempredis.Options{
		Program: image.Inspect().Server, Socket: filepath.Join(dir, "socket"), Dir: config.DataDir, Modules: q.Modules,
		Settings: slices.Concat(charmDefaults, q.Lines, []string{appendOnly, "auto-aof-rewrite-percentage 0", "crash-log-enabled no"}),
	})
	if err != nil {
		return "", err
	}
	defer helper.Stop()
	go helper.EnforceLimits(0)
	if err := helper.AwaitReady(ctx); err != nil {
		return helper.Failure("load it", err).Error(), nil
	}
	// A load may end between two checks of EnforceLimits.
	text, err := helper.Info(ctx, "memory").Result()
	if err != nil {
		return helper.Failure("hold it", err).Error(), nil
	} else if budget := tempredis.MemoryBudget(); budget > 0 && int64(topology.ParseInfo(text).UsedMemory) > budget {
		return fmt.Sprintf("the data needs more than %d MiB of memory", budget>>20), nil
	}
	return "", nil
}
