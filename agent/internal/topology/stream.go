package topology

// Stream holds the replication IDs, offsets and backlog range of a Redis server. All offsets count the bytes already in the
// stream, as master_repl_offset does.
type Stream struct {
	ReplID       string
	Offset       int64
	FormerReplID string // replication ID before the last failover
	FormerUntil  int64
	HasBacklog   bool
	BacklogFrom  int64
}

// CanResume reports whether PSYNC from the given position would get a partial resync.
func (s Stream) CanResume(replID string, offset int64) bool {
	return s.HasInBacklog(offset) && (replID == s.ReplID || replID == s.FormerReplID && offset <= s.FormerUntil)
}

// HasInBacklog reports whether offset is within the replication backlog, as a partial resync requires.
func (s Stream) HasInBacklog(offset int64) bool {
	return s.HasBacklog && s.BacklogFrom <= offset && offset <= s.Offset
}

// Position identifies a point in a replication stream.
type Position struct {
	ReplID string
	Offset int64
}

// Includes reports whether the server's dataset has every write up to position p. p need not be in the backlog. The result is
// valid only for a primary, because a replica can have the same replication ID and still lag behind p.
func (s Stream) Includes(p Position) bool {
	return p.ReplID != "" && (p.ReplID == s.ReplID || p.ReplID == s.FormerReplID && p.Offset <= s.FormerUntil)
}

// Covers reports whether this server has received everything that the other has.
func (s Stream) Covers(other Stream) bool {
	return s.Includes(Position{other.ReplID, other.Offset}) && s.Offset >= other.Offset
}
