package topology

import "errors"

// The rule for whether the data of a source may replace that of a standby: only if the source has every write that the standby has.
// The evidence is the replication ID and the offset. The number of keys says nothing about their contents.

// ErrDiverged means that there is no such evidence.
var ErrDiverged = errors.New("it may lack writes that this application has, after a restart, a restore or a failover that lost some")

// Span is a part of a replication stream that has no write, only PINGs and messages.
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

// Lineage is what a standby knows of where its data comes from. The zero value is that of a term without a sync so far.
type Lineage struct {
	// History is the replication ID of the source at the last sync. Redis forgets it when it restarts.
	History string

	// While the primary has the replication ID admittedAt, all its data is before admitted, where a source was when it was admitted.
	admitted   Position
	admittedAt string
}

// Observe learns from the standby's primary. Once its link has been up, it has the replication ID of the source.
func (l *Lineage) Observe(primary Info) {
	if primary.FollowsSource && !primary.LinkNeverUp && !primary.Loading {
		l.History = primary.Stream.History
	}
}

// Position returns a place in the stream of the source after which the primary has no write. tail is the end of what was relayed.
func (l *Lineage) Position(primary Info, tail Span) Position {
	own := primary.Stream
	switch {
	case own.History == l.History:
		return tail.LastWrite(Position{l.History, own.Offset})
	case own.Former == l.History:
		// It has taken the role master, or has replaced another primary.
		return tail.LastWrite(Position{l.History, own.FormerUntil})
	}
	// An append-only file has no offset.
	const anyOffset = 1 << 62
	return Position{l.History, anyOffset}
}

// Admit returns ErrDiverged unless the data of a source may replace that of the primary. confirmed is the run ID of the source that
// the operator has chosen for the first sync.
func (l *Lineage) Admit(source, primary Info, tail Span, confirmed string) error {
	l.Observe(primary)
	isFirstSync := l.History == ""
	// A Redis that has dropped its data for a full sync is empty too, but its volume and its replicas are not.
	hasNothing := !primary.HasKeys && primary.Libraries == 0 && (isFirstSync || primary.IsMaster())
	switch {
	case hasNothing, isFirstSync && confirmed != "" && source.RunID == confirmed:
	case source.Stream.Includes(l.Position(primary, tail)):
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
