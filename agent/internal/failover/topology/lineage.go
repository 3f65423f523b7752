package topology

import "errors"

// A source may overwrite a standby's data only if it has every write that the standby has. This file checks that by replication
// ID and offset; key counts would prove nothing about the contents.

// ErrDiverged means that the source cannot be shown to have all of the standby's writes.
var ErrDiverged = errors.New("it may lack writes that this application has, after a restart, a restore or a failover that lost some")

// Span is a range of a replication stream that contains no writes, only PINGs and Pub/Sub messages.
type Span struct {
	History  string
	From, To int64
}

// LastWrite returns the earliest position that is known to have the same data as p.
func (s Span) LastWrite(p Position) Position {
	if p.History == s.History && p.Offset <= s.To {
		p.Offset = min(p.Offset, s.From)
	}
	return p
}

// Lineage tracks the position of a standby's data in the source's stream. The zero value means that there has been no sync in
// this standby epoch.
type Lineage struct {
	// History is the replication ID of the source at the last sync. Redis forgets it when it restarts.
	History string
	// Seen is the offset of the last write observed on the standby's primary. More writes may have arrived since.
	Seen int64

	// lastWrite is the position of the last write on the Redis with run ID lastWriteRunID. Redis keeps only one former
	// replication ID, so it loses this position the second time it becomes a master.
	last   Position
	lastOf string

	// admitted is the source's position when it was admitted. It is an upper bound for the primary's data while the primary's
	// replication ID is admittedReplID.
	admitted   Position
	admittedAt string
}

// Observe updates the lineage from the INFO of the standby's primary, which shares the source's replication ID once its link has
// been up. tail is the write-free end of the relayed stream.
func (l *Lineage) Observe(primary Info, tail Span) {
	own := primary.Stream
	if primary.FollowsSource && !primary.LinkNeverUp && !primary.Loading {
		l.History = own.History
	}
	switch {
	case l.History == "" || primary.Loading:
		return
	case own.History == l.History:
		l.last = tail.LastWrite(Position{l.History, own.Offset})
	case own.Former == l.History:
		// The primary has detached from the source, or was promoted in a failover.
		l.last = tail.LastWrite(Position{l.History, own.FormerUntil})
	default:
		return
	}
	l.Seen, l.lastOf = l.last.Offset, primary.RunID
}

// position returns an upper bound for the primary's last write in the source's stream.
func (l *Lineage) position(primary Info) Position {
	if l.last.History == l.History && l.lastOf == primary.RunID {
		return l.last
	}
	// An AOF stores no replication offset, so assume the worst case.
	const anyOffset = 1 << 62
	return Position{l.History, anyOffset}
}

// IsAheadOf reports whether the standby has writes that a source server, such as a lagging replica, has not received yet.
func (l *Lineage) IsAheadOf(server Info) bool {
	return server.Stream.History == l.History && server.Stream.Offset < l.Seen
}

// Admit returns ErrDiverged unless the data of a source may replace that of the primary. confirmed is the run ID of the source that
// the operator has chosen for the first sync.
func (l *Lineage) Admit(source, primary Info, tail Span, confirmed string) error {
	l.Observe(primary, tail)
	isFirstSync := l.History == ""
	// A Redis that flushed its data for a full sync looks empty, but its volume and replicas still have data.
	hasNothing := !primary.HasKeys && primary.Libraries == 0 && (isFirstSync || primary.IsMaster())
	switch {
	case hasNothing, isFirstSync && confirmed != "" && source.RunID == confirmed:
	case source.Stream.Includes(l.position(primary)):
	case primary.Stream.History == l.admittedAt && primary.Stream.History != l.History && source.Stream.Includes(l.admitted):
		// The source has failed over during a full sync.
	default:
		return ErrDiverged
	}
	if source.Stream.History != l.admitted.History || primary.Stream.History != l.admittedAt {
		l.admitted, l.admittedAt = Position{source.Stream.History, source.Stream.Offset}, primary.Stream.History
	}
	return nil
}
