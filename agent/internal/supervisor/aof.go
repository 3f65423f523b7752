package supervisor

import (
	"context"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/failure"
	"pod-agent/internal/files"
	"pod-agent/internal/node"
	"pod-agent/internal/quorum"
	"pod-agent/internal/topology"
	"pod-agent/internal/volume"
)

// maintainAOF fsyncs the append-only file once a second, and turns it off or on when the persistence option changes.
//
// Redis can fsync by itself (appendfsync everysec). But while the disk is busy, Redis then acknowledges writes before they are in
// the file, and loses them if it is killed. With "no", each write is in the kernel's page cache before it is acknowledged, and
// this loop flushes the cache.
func maintainAOF(ctx context.Context, server *process, voter *quorum.Unit) {
	var failures failure.Log
	hasFailed := false // an fsync has failed, and Redis has not taken over yet
	for server.isRunning() {
		time.Sleep(time.Second)
		cluster, err := config.Load()
		failures.Note(err, "sync: the settings cannot be read")
		if err != nil {
			continue
		}
		own := node.LocalRedis(cluster)
		if !cluster.Persists() {
			failures.Note(disableAOF(ctx, own), "sync: the append-only file cannot be turned off")
			continue
		}
		failures.Note(enableAOF(ctx, own), "sync: the append-only file cannot be turned on")
		if cluster.Persistence == config.Durable {
			continue // Redis fsyncs every write itself.
		}
		if !hasFailed {
			err := volume.FlushAOF()
			failures.Note(err, "sync: the append-only file cannot be fsynced; leaving that to Redis")
			hasFailed = err != nil
		}
		if hasFailed {
			voter.NoteFailedFsync()
			// The data of a failed fsync are lost. Redis then has to refuse writes, but detects only failures of its own fsync.
			err := own.Set(ctx, "appendfsync", "everysec")
			failures.Note(err, "sync: Redis cannot be told to fsync")
			hasFailed = err != nil
		}
	}
}

// disableAOF turns appendonly off once Redis has the data. It first marks the files as outdated, because they will fall behind.
func disableAOF(ctx context.Context, own node.Redis) error {
	if files.Exists(config.OutdatedMarker) || !own.HasData(ctx) {
		return nil
	}
	if err := volume.MarkOutdated(); err != nil {
		return err
	}
	if err := own.Set(ctx, "appendonly", "no"); err != nil {
		files.Discard(config.OutdatedMarker)
		return err
	}
	return nil
}

// enableAOF turns appendonly back on, and removes the outdated marker once the file has all data.
func enableAOF(ctx context.Context, own node.Redis) error {
	if !files.Exists(config.OutdatedMarker) {
		return nil
	}
	info, err := own.Info(ctx, node.Persistence)
	switch {
	case err != nil:
		return err
	case !info.AOFEnabled:
		return own.Set(ctx, "appendonly", "yes")
	case info.HasCompleteAOF() && info.LastAOFRewrite == topology.WriteOK:
		files.Discard(config.OutdatedMarker)
	}
	return nil
}
