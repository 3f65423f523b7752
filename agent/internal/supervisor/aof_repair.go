package supervisor

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/topology"
	"pod-agent/internal/util/errlog"
)

// Pauses between two rewrites of an AOF on a failing volume.
const minRepairPause, maxRepairPause = 2 * time.Second, 5 * time.Minute

// aofRepair rewrites the AOF after a failed fsync. The kernel drops the data that it could not write, so a later fsync that
// succeeds proves nothing. The zero value has nothing to repair.
type aofRepair struct {
	isNeeded  bool
	isRunning bool   // a rewrite has started since the last failure
	oldBase   string // the base file before that rewrite
	startedAt time.Time
	pause     time.Duration
}

func (r *aofRepair) noteFailure() { r.isNeeded, r.isRunning = true, false }

// advance starts a rewrite if one is due. It returns true once, when that rewrite has succeeded.
func (r *aofRepair) advance(ctx context.Context, own node.Redis, failures *errlog.Log) (isRepaired bool) {
	if !r.isNeeded {
		return false
	}
	info, err := own.Info(ctx, node.Persistence) // The control loop logs an unreachable Redis.
	switch {
	case err != nil || info.Loading || !info.HasCompleteAOF():
	case r.isRunning && info.LastAOFRewrite == topology.WriteOK && info.HasFailedFsync():
		// Redis keeps refusing writes until its next fsync, which only a write would cause. It forgets the error when the AOF is
		// turned on again. The control loop does that, and keeps the fence until the new file is complete.
		err = own.Do(ctx, node.ConfigSet(config.GuardSetting, config.StartGuard), node.ConfigSet("appendonly", "no"))
		failures.Record(err, "sync: the append-only file cannot be reopened")
	case r.isRunning:
		// Redis reports no error for a rewrite that was ended to save memory.
		isRepaired = volume.AOFBase() != r.oldBase && info.LastAOFRewrite == topology.WriteOK && info.LastAOFWrite == topology.WriteOK
		r.isNeeded, r.isRunning = !isRepaired, false
	case time.Since(r.startedAt) >= r.pause:
		r.oldBase = volume.AOFBase()
		err = own.Do(ctx, node.Command{"BGREWRITEAOF"})
		failures.Record(err, "sync: the append-only file cannot be rewritten")
		r.isRunning, r.startedAt, r.pause = err == nil, time.Now(), min(max(2*r.pause, minRepairPause), maxRepairPause)
	}
	return isRepaired
}
