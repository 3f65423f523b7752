package topology

// Stream is the replication stream of a Redis. An offset is the number of bytes before a place in it.
type Stream struct {
	History     string // the replication ID
	Offset      int64
	Former      string // the ID before the last failover
	FormerUntil int64
	HasBacklog  bool
	BacklogFrom int64
}

func parseStream(f fields) Stream {
	return Stream{
		History:     f["master_replid"],
		Offset:      int64(f.number("master_repl_offset")),
		Former:      f["master_replid2"],
		FormerUntil: int64(f.number("second_repl_offset")) - 1,
		HasBacklog:  f.flag("repl_backlog_active"),
		BacklogFrom: int64(f.number("repl_backlog_first_byte_offset")) - 1,
	}
}

// Continues returns whether PSYNC would continue from a place, without a full sync.
func (s Stream) Continues(history string, offset int64) bool {
	return s.Keeps(offset) && (history == s.History || history == s.Former && offset <= s.FormerUntil)
}

// Keeps returns whether PSYNC with the current replication ID would continue from an offset, without a full sync.
func (s Stream) Keeps(offset int64) bool {
	return s.HasBacklog && s.BacklogFrom <= offset && offset <= s.Offset
}

// Position is a place in a replication stream.
type Position struct {
	History string
	Offset  int64
}

// Includes returns whether a primary with this stream has every write up to a position. It may have a backlog or not. A replica
// with the same stream may lag.
func (s Stream) Includes(p Position) bool {
	return p.History != "" && (p.History == s.History || p.History == s.Former && p.Offset <= s.FormerUntil)
}
