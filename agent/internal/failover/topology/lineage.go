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

// LastWrite returns the earliest position that is known to have the same data as p.
func (s Span) LastWrite(p Position) Position {
	if p.ReplID == s.ReplID && p.Offset <= s.To {
		p.Offset = min(p.Offset, s.From)
	}
	return p
}

// Lineage tracks the position of a standby's data in the source's stream. The zero value means that there has been no sync in
// this standby epoch.
type Lineage struct {
	// ReplID is the replication ID of the source at the last sync. Redis forgets it when it restarts.
	ReplID string
	// SeenOffset is the offset of the last write observed on the standby's primary. More writes may have arrived since.
	SeenOffset int64

	// lastWrite is the position of the last write on the Redis with run ID lastWriteRunID. Redis keeps only one former
	// replication ID, so it loses this position the second time it becomes a master.
	lastWrite      Position
	lastWriteRunID string

	// admitted is the source's position when it was admitted. It is an upper bound for the primary's data while the primary's
	// replication ID is admittedReplID.
	admitted       Position
	admittedReplID string
}

// Observe updates the lineage from the INFO of the standby's primary, which shares the source's replication ID once its link has
// been up. tail is the write-free end of the relayed stream.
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
	// An AOF stores no replication offset, so assume the worst case.
	const anyOffset = 1 << 62
	return Position{l.ReplID, anyOffset}
}

// IsAheadOf reports whether the standby has writes that a source server, such as a lagging replica, has not received yet.
func (l *Lineage) IsAheadOf(server Info) bool {
	return server.Stream.ReplID == l.ReplID && server.Stream.Offset < l.SeenOffset
}

// Admit returns ErrDiverged unless the data of a source may replace that of the primary. confirmed is the run ID of the source that
// the operator has chosen for the first sync.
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
