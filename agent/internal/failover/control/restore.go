package control

import (
	"log/slog"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// During a restore, the primary acts as a replica to receive the backup. These rules finish the restore even if the process that
// started it has died.

type restoreMemory struct {
	isActive   bool      // Redis is receiving a backup, or has received one and does not accept writes yet
	bytes      int       // received so far
	progressAt time.Time // when bytes last grew
}

// receiveBackup makes Redis a master again once the backup is loaded or the transfer has stalled.
func (t *tick) receiveBackup() {
	r, m := &t.Redis, &t.Memory.restore
	t.Memory.Reasons, t.Memory.aof.IsComplete, m.isActive = Restoring, false, true
	t.again(soon)
	if r.SyncedBytes > m.bytes || m.progressAt.IsZero() {
		m.bytes, m.progressAt = r.SyncedBytes, t.now
	}
	switch hasBackup := !r.LinkNeverUp; {
	case r.Loading, r.WouldEvictForOldData(), !hasBackup && t.since(m.progressAt) < config.TransferTimeout:
	case hasBackup || t.Restore.HasOldData:
		t.do(Action{Kind: EndTransfer}.info("restore: this Redis is the primary again", "restored", hasBackup))
	case t.Restore.HasDroppedOldData:
		// The AOF still has the data from before the restore.
		t.restart("Redis has dropped its data, and has not loaded the backup")
	}
}

// dropUnwrittenBackup abandons a restore whose AOF rewrite has failed. Redis would never accept writes in that state. It restarts
// from the old AOF, which has the data from before the restore.
func (t *tick) dropUnwrittenBackup() {
	r := &t.Redis
	if t.Memory.restore.isActive && !t.isPersisted() && r.LastAOFRewrite == topology.WriteFailed && !r.AOFRewriting {
		const message = "restore: the backup cannot be written to the volume; starting again with the old data"
		t.do(Action{Kind: Kill, Level: slog.LevelError, Message: message})
	}
}
