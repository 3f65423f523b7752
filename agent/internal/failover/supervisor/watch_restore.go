package supervisor

import (
	"context"
	"log/slog"
	"time"

	"pod-agent/internal/backups/backup"
	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/files"
)

// This file holds the restore steps that run in the primary's pod agent. They run even if the process that started the restore
// has died.

// transfer records how many bytes of a backup Redis has received, and when that number last grew.
type transfer struct {
	bytes int
	since time.Time
}

// endTransfer monitors a restore, during which the primary acts as a replica to receive the backup. It makes Redis a master again
// once the backup is loaded or the transfer has stalled.
func (w *watcher) endTransfer(ctx context.Context, info topology.Info) {
	w.role.isFenced, w.restoring, w.aofComplete, w.reachedSince = true, true, false, time.Time{}
	if w.transfer.since.IsZero() {
		slog.Info("restore: this Redis is loading a backup", "from", info.PrimaryHost)
	}
	if info.SyncedBytes > w.transfer.bytes || w.transfer.since.IsZero() {
		w.transfer = transfer{info.SyncedBytes, time.Now()}
	}
	hasBackup := !info.LinkNeverUp
	if info.Loading || !hasBackup && time.Since(w.transfer.since) < replication.StallTimeout {
		return
	}
	hasOldData, err := backup.HasOldData(ctx, w.cluster)
	if !w.succeeded(err, "restore: Redis does not report which data it has") {
		return
	}
	if !hasBackup && !hasOldData {
		// Restart to reload the data from before the restore, which is still in the AOF.
		w.restart("Redis has dropped its data, and has not loaded the backup")
		return
	}
	if w.succeeded(w.local().TakeMasterRole(ctx), "restore: this Redis cannot become the primary again") {
		// Redis stored the received backup in this file, and the AOF needs the space.
		files.Discard(config.Snapshot)
		slog.Info("restore: this Redis is the primary again", "restored", hasBackup)
	}
}

// adjustCompression turns rdbcompression off while Redis rewrites its AOF after loading a backup. Redis refuses writes until the
// rewrite ends, and the rewrite is much faster without compression.
func (w *watcher) adjustCompression(ctx context.Context, info topology.Info) error {
	const setting = "rdbcompression"
	if w.isUncompressed {
		if info.Loading || info.AOFRewriteDue {
			return nil
		}
		// Compression can be turned back on: the AOF rewrite has already forked, and its process keeps the old setting.
		err := w.local().Set(ctx, setting, "yes")
		w.isUncompressed = err != nil
		return err
	}
	if !info.IsRestoring(w.cluster) || !info.Loading || !w.cluster.Persists() || info.LoadingMemory == 0 {
		return nil
	}
	if fits, err := fitsUncompressed(int64(info.LoadingMemory)); err != nil || !fits {
		return err
	}
	if found, err := w.local().Settings(ctx, setting); err != nil || found[setting] != "yes" {
		return err
	}
	// Set the flag first, because CONFIG SET may take effect even if its reply is lost.
	w.isUncompressed = true
	return w.local().Set(ctx, setting, "no")
}

// fitsUncompressed reports whether the volume has room for an uncompressed AOF of dataBytes. The new AOF must fit in the free
// space now. The volume's capacity must also be three times dataBytes, because Redis lets an AOF double in size and then writes
// a replacement beside it.
func fitsUncompressed(dataBytes int64) (bool, error) {
	const reserve = 64 << 20
	_, free, err := files.Space(config.DataDir)
	if err != nil || free < dataBytes+reserve {
		return false, err
	}
	room, err := volume.Capacity()
	return err == nil && room >= 3*dataBytes, err
}

// dropUnwrittenBackup abandons a restore if Redis has loaded the backup but the AOF rewrite has failed. Redis would never accept
// writes in that state, so it is killed. It restarts from the old AOF, which has the data from before the restore.
func (w *watcher) dropUnwrittenBackup(info topology.Info) {
	if w.restoring && info.LastAOFRewrite == topology.WriteFailed && !info.AOFRewriting {
		slog.Error("restore: the backup cannot be written to the volume; starting again with the old data")
		w.redis.kill()
	}
}
