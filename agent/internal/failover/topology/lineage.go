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
	// Seen is the offset in that history at which the primary was last seen to have all its writes. It may have got more since.
	Seen int64

	// The Redis with the run ID lastOf has no write after last. It forgets that when it takes the role master for the second time.
	last   Position
	lastOf string

	// While the primary has the replication ID admittedAt, all its data is before admitted, where a source was when it was admitted.
	admitted   Position
	admittedAt string
}

// Observe learns from the standby's primary. Once its link has been up, it has the replication ID of the source. tail is the end of
// what was relayed.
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
		// It has taken the role master, or has replaced another primary.
		l.last = tail.LastWrite(Position{l.History, own.FormerUntil})
	default:
		return
	}
	l.Seen, l.lastOf = l.last.Offset, primary.RunID
}

// position returns a place in the stream of the source after which the primary has no write.
func (l *Lineage) position(primary Info) Position {
	if l.last.History == l.History && l.lastOf == primary.RunID {
		return l.last
	}
	// An append-only file has no offset.
	const anyOffset = 1 << 62
	return Position{l.History, anyOffset}
}

// IsAheadOf returns whether a server of the source has not reached the last write of the standby yet, as a replica that lags.
func (l *Lineage) IsAheadOf(server Info) bool {
	return server.Stream.History == l.History && server.Stream.Offset < l.Seen
}

// Admit returns ErrDiverged unless the data of a source may replace that of the primary. confirmed is the run ID of the source that
// the operator has chosen for the first sync.
func (l *Lineage) Admit(source, primary Info, tail Span, confirmed string) error {
	l.Observe(primary, tail)
	isFirstSync := l.History == ""
	// A Redis that has dropped its data for a full sync is empty too, but its volume and its replicas are not.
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
