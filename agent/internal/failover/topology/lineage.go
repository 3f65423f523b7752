package topology

import "errors"

// A source may overwrite a standby's data only if it has every write that the standby has. This file checks that by replication
// ID and offset; key counts would prove nothing about the contents.

// ErrDiverged means that the source cannot be shown to have all of the standby's writes.
var ErrDiverged = errors.New("it may lack writes that this application has, after a restart, a restore or a failover that lost some")

// Span is a range of a replication stream that contains no writes, only PINGs and Pub/Sub messages.
type Span struct {
	ReplID   string
	From, To int64
}

// LastWrite moves p back to the start of the span if p lies within it. The span has no writes, so both positions have the same
// data.
func (s Span) LastWrite(p Position) Position {
	if p.ReplID == s.ReplID && p.Offset <= s.To {
		p.Offset = min(p.Offset, s.From)
	}
	return p
}

// Lineage tracks how far a standby has replicated its source's stream. The zero value means that the application has not synced
// since it became a standby.
type Lineage struct {
	// ReplID is the replication ID of the source at the last sync. Redis forgets it when it restarts.
	ReplID string
	// SeenOffset is the offset of the last write observed on the standby's primary. More writes may have arrived since.
	SeenOffset int64

	// lastWrite is the position of the last write that the Redis process lastWriteRunID received from the source. It is kept here
	// because Redis remembers only one previous replication ID, and so forgets it after a second REPLICAOF NO ONE.
	lastWrite      Position
	lastWriteRunID string

	// admitted is the source's position when Admit accepted it, and admittedReplID is the replication ID that the standby's
	// primary had then. As long as the primary keeps that ID, it has no writes beyond that position.
	admitted       Position
	admittedReplID string
}

// Observe updates the lineage from the INFO of the standby's primary, which shares the source's replication ID once its link has
// been up. tail is the part of the received stream that follows the last write.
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

// position returns an upper bound for the primary's last write in the source's stream.
func (l *Lineage) position(primary Info) Position {
	if l.lastWrite.ReplID == l.ReplID && l.lastWriteRunID == primary.RunID {
		return l.lastWrite
	}
	// The offset was not observed on this process, and an AOF does not store it. Assume the highest possible one.
	const anyOffset = 1 << 62
	return Position{l.ReplID, anyOffset}
}

// IsAheadOf reports whether the standby has writes that a source server, such as a lagging replica, has not received yet.
func (l *Lineage) IsAheadOf(server Info) bool {
	return server.Stream.ReplID == l.ReplID && server.Stream.Offset < l.SeenOffset
}

// Admit checks that the standby's primary can sync from source without losing writes, and returns ErrDiverged otherwise.
// confirmed is the run ID of a source that the operator has allowed to overwrite existing data in the first sync.
func (l *Lineage) Admit(source, primary Info, tail Span, confirmed string) error {
	l.Observe(primary, tail)
	isFirstSync := l.ReplID == ""
	// A Redis that flushed its data for a full sync looks empty, but its volume and replicas still have data.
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
