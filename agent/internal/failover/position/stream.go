package position

import "pod-agent/internal/topology"

// size is the size of the AOF by INFO, which reports it at the same instant as the replication offset.
type size struct{ bytes, baseBytes int64 }

func sizeOf(info *topology.Info) size {
	return size{int64(info.AOFBytes + info.AOFBufferBytes), int64(info.AOFBaseBytes)}
}

// since returns the bytes that were appended after an earlier size, unless a rewrite has ended in between.
func (s size) since(earlier size) (bytes int64, isKnown bool) {
	return s.bytes - earlier.bytes, s.baseBytes == earlier.baseBytes && s.bytes >= earlier.bytes
}

// stream follows the data of a running Redis. The growth of its AOF tells writes from the rest of the replication stream.
type stream struct {
	Data
	isLive bool // Data describes the running process; until its first link or election, it describes the file
	size   size

	// anchor is a lower bound for the primary's File.Reach when the local AOF had anchorSize. It is 0 while unknown.
	anchor     int64
	anchorSize size
	awaited    File // a position of the primary that the replica has not reached
	isSettled  bool // the primary has reported a position that includes all writes of this replica
}

// follows reports whether INFO describes the history of this stream.
func (s stream) follows(info *topology.Info) bool {
	return s.isLive && !info.Loading && info.Stream.ReplID == s.ReplID && (info.Stream.HasBacklog || info.IsMaster())
}

// after returns the stream as of an INFO reply. isClosed means that Redis is a primary only once it has won an election.
func (s stream) after(info *topology.Info, isClosed bool) stream {
	now := info.Stream
	hasLinked := !info.IsMaster() && now.HasBacklog && (info.Link == topology.LinkUp || !info.LinkNeverUp)
	switch isOwn := !info.Loading && (hasLinked || info.IsMaster() && !isClosed); {
	case s.follows(info) && (!info.IsReplica() || info.Link != topology.LinkUp || info.PrimaryHost == s.Source):
		return s.advance(now.Offset, info)
	case isOwn:
		next := stream{Data: Data{ReplID: now.ReplID, Offset: now.Offset, WrittenTo: now.Offset}, isLive: true, size: sizeOf(info)}
		if info.IsReplica() {
			next.Source, next.FormerID = info.PrimaryHost, now.FormerReplID
			if next.Source == s.Source {
				next.Stamp = s.Stamp
			}
		}
		return next
	case s.isLive && !now.HasBacklog:
		return stream{} // A full sync has dropped the data.
	case s.isLive && now.FormerReplID == s.ReplID:
		return s.advance(now.FormerUntil, info) // Redis was promoted, and has accepted no write.
	}
	return s
}

func (s stream) advance(offset int64, info *topology.Info) stream {
	if offset < s.Offset {
		return s // The reply was overtaken by a later one.
	}
	if now := sizeOf(info); now != s.size || !info.AOFEnabled {
		s.size, s.WrittenTo, s.isSettled = now, offset, false
	}
	if s.isSettled {
		s.IdleBytes = offset - s.WrittenTo
	}
	if grown, isKnown := s.size.since(s.anchorSize); isKnown && s.anchor > 0 {
		s.Needs = s.anchor + grown - selectBytes
	}
	s.Offset = offset
	return s
}

// hear returns the stream of a replica that knows a claim of its primary. The claim must have been made after the stream was
// observed.
func (s stream) hear(primary Claim) stream {
	f := primary.File
	if primary.Host != s.Source || primary.Data.ReplID != s.ReplID || f.ReplID != s.ReplID && f.ReplID != s.FormerID || f.Trust != Cached {
		return s
	} else if primary.Data.Offset < s.Offset {
		return s // It comes from the file of a primary that has restarted, although the link still seems to be up.
	}
	heard := s.Stamp
	if s.awaited.Offset <= s.Offset {
		s.Stamp, s.awaited = max(s.Stamp, s.awaited.Stamp), f
	}
	// The primary's offset has outgrown its file by the bytes that were no writes.
	s.anchor, s.anchorSize = s.Offset-max(0, primary.Data.Offset-f.Reach), s.size
	if f.Offset <= s.Offset {
		s.Stamp, s.anchor = f.Stamp, max(s.anchor, f.Offset)
		if f.IsLast {
			s.WrittenTo, s.isSettled = min(s.WrittenTo, f.Offset), f.ReplID == s.ReplID
		}
	}
	if s.Needs = s.anchor - selectBytes; s.Stamp != heard {
		s.IdleBytes = 0
	}
	return s
}
