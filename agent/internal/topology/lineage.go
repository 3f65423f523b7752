package topology

import "errors"

// A standby replicates from an external Redis, the source. A sync may overwrite the standby's data only if the source has every
// write that the standby has. This file checks that by replication ID and offset, because key counts prove nothing about
// contents.

// ErrDiverged means that the source cannot be shown to have all of the standby's writes.
var ErrDiverged = errors.New("it may lack writes that this application has, after a restart, a restore or a failover that lost some")

// Span is a range of a replication stream that contains no writes, only PINGs and Pub/Sub messages.
type Span struct {
	ReplID   string
	From, To int64
}

// LastWrite moves p back to the start of the span, if p lies within the span. Any other position is returned unchanged. The span
// contains no writes, so the result describes the same dataset as p.
func (s Span) LastWrite(p Position) Position {
	if p.ReplID == s.ReplID && p.Offset <= s.To {
		p.Offset = min(p.Offset, s.From)
	}
	return p
}

// Lineage tracks how far a standby has replicated its source's stream. The zero value means that the application has not synced
// since it became a standby.
type Lineage struct {
	// ReplID is the replication ID of the source at the last sync. It is kept here because Redis loses the ID on restart.
	ReplID string
	// SeenOffset is the offset of the last write observed on the standby's primary. More writes may have arrived since.
	SeenOffset int64

	// lastWrite is the position of the last write received from the source. lastWriteRunID identifies the Redis process that
	// received the write. The position is stored here because it can disappear from INFO: Redis keeps only one previous
	// replication ID, so it forgets the source's ID after a second REPLICAOF NO ONE.
	lastWrite      Position
	lastWriteRunID string

	// These fields are set when Admit allows a sync. admitted is the source's position, and admittedReplID is the standby's own
	// replication ID. A completed sync changes the standby's ID. Until then, the standby has no writes newer than admitted.
	admitted       Position
	admittedReplID string
}

// Observe records how far this standby deployment has replicated from its source. primary is the INFO of the standby's primary,
// which adopts the source's replication ID when it syncs. tail is the part of the received stream that follows the last write.
func (l *Lineage) Observe(primary Info, tail Span) {
	own := primary.Stream
	if primary.ReplicatesSource && !primary.LinkNeverUp && !primary.Loading {
		l.ReplID = own.ReplID
	}
	switch {
	case l.ReplID == "" || primary.Loading:
		return
	case own.ReplID == l.ReplID:
		l.lastWrite = tail.LastWrite(Position{l.ReplID, own.Offset})
	case own.FormerReplID == l.ReplID:
		// The primary has detached from the source, or was promoted in a failover.
		l.lastWrite = tail.LastWrite(Position{l.ReplID, own.FormerUntil})
	default:
		return
	}
	l.SeenOffset, l.lastWriteRunID = l.lastWrite.Offset, primary.RunID
}

// position returns the position of the last write that the standby's primary received from the source. If the exact offset is
// unknown, it returns an upper bound.
func (l *Lineage) position(primary Info) Position {
	if l.lastWrite.ReplID == l.ReplID && l.lastWriteRunID == primary.RunID {
		return l.lastWrite
	}
	// No offset was recorded for this Redis process, and an AOF stores no offset. To be safe, assume the highest possible offset.
	const anyOffset = 1 << 62
	return Position{l.ReplID, anyOffset}
}

// IsAheadOf reports whether the standby has writes that a source server, such as a lagging replica, has not received yet.
func (l *Lineage) IsAheadOf(server Info) bool {
	return server.Stream.ReplID == l.ReplID && server.Stream.Offset < l.SeenOffset
}

// Admit returns ErrDiverged if a sync from source could erase writes that the standby has. The operator can waive this check for
// the first sync. In that case, confirmed holds the run ID of the source that the operator approved.
func (l *Lineage) Admit(source, primary Info, tail Span, confirmed string) error {
	l.Observe(primary, tail)
	isFirstSync := l.ReplID == ""
	// An empty standby has nothing to lose. But during a resync the standby may only look empty: Redis flushes its memory for a
	// full sync, while its volume and its replicas still have the data.
	hasNothing := !primary.HasKeys && primary.Libraries == 0 && (isFirstSync || primary.IsMaster())
	switch {
	case hasNothing, isFirstSync && confirmed != "" && source.RunID == confirmed:
	case source.Stream.Includes(l.position(primary)):
	case primary.Stream.ReplID == l.admittedReplID && primary.Stream.ReplID != l.ReplID && source.Stream.Includes(l.admitted):
		// The source has failed over during a full sync.
	default:
		return ErrDiverged
	}
	if source.Stream.ReplID != l.admitted.ReplID || primary.Stream.ReplID != l.admittedReplID {
		l.admitted, l.admittedReplID = Position{source.Stream.ReplID, source.Stream.Offset}, primary.Stream.ReplID
	}
	return nil
}
