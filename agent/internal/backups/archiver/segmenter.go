package archiver

import (
	"errors"
	"slices"
	"strconv"

	"pod-agent/internal/formats/resp"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/util/spool"
)

const (
	markPeriodMS = 10
	tickPeriodMS = 100
	// If commands arrive for this long without a timestamp message from Redis, their arrival times are used instead.
	maxUntimedMS = 2000
	// Timestamp messages more than this far in the future are ignored, because any client could have published them.
	maxAheadMS = 60_000
)

// segmenter timestamps the replication stream and splits it into segments.
//
// A mark pairs a stream offset with a time. A new mark is "pending": it has the time at which the archiver read the command,
// which may be long after the command ran. Redis regularly publishes its own time into the stream (a "tick"). Each tick confirms
// or corrects the pending marks, which then become "settled". A segment always ends at a settled mark.
type segmenter struct {
	timeline string
	replID   string           // replication ID of the sending Redis
	from     segment.Position // position of the first buffered byte
	stream   spool.Buffer
	scanner  resp.Scanner

	parsed        int64 // bytes of complete commands
	committed     int64 // bytes of complete commands, excluding an open transaction
	inTransaction bool
	flush         segment.Flush // FLUSHALL or FLUSHDB in the open transaction; its offset and time are filled in at EXEC
	database      *int          // selected database; nil before the first SELECT
	lastSelect    int64         // start offset of the last SELECT, or of its MULTI if the SELECT was in a transaction
	firstWrite    int64         // end offset of an early buffered write, used by hasWrites; 0 if no write is buffered
	lastWrite     int64

	pending   []segment.Flush // stream offsets with provisional timestamps; Command is set only for FLUSHALL and FLUSHDB
	untimedMS int64
	arrivalMS int64 // arrival time of the last complete command

	marks   []segment.Mark
	flushes []segment.Flush
}

func newSegmenter(timeline string, from segment.Position) *segmenter {
	return &segmenter{timeline: timeline, replID: from.ReplID, from: from}
}

// end returns the position after the last complete command, without a timestamp.
func (c *segmenter) end() segment.Position {
	return segment.Position{ReplID: c.replID, Offset: c.from.Offset + c.committed}
}

// resume discards any partial command or transaction, to continue from c.end() on a new link.
func (c *segmenter) resume(replID string) {
	c.stream.Truncate(c.committed)
	c.replID, c.scanner, c.parsed = replID, resp.Scanner{}, c.committed
	c.inTransaction, c.flush = false, segment.Flush{}
}

var errOff = errors.New("continuous backup was turned off there")

// feed consumes the next block of the stream.
func (c *segmenter) feed(block []byte, nowMS int64) error {
	_, _ = c.stream.Write(block) // It never fails.
	before := c.committed
	if err := c.scanner.Scan(block, func(command resp.Command) error {
		if isOff(command) && !c.inTransaction {
			return errOff
		}
		c.parsed += command.Size
		c.handleCommand(command, nowMS)
		return nil
	}); err != nil {
		return err
	}
	if c.committed > before {
		c.noteArrival(nowMS)
	}
	return nil
}

func (c *segmenter) handleCommand(command resp.Command, nowMS int64) {
	begin := c.end().Offset
	switch {
	case command.Is("PING"), command.Is("PUBLISH"), command.Is("SPUBLISH"), command.Is("REPLCONF"):
	case command.Is("SELECT"):
		c.lastSelect = begin
		if number, err := strconv.Atoi(string(command.Words[1])); err == nil {
			c.database = &number
		}
	case command.Is("MULTI"):
		c.inTransaction = true
	case command.Is("EXEC"):
		c.inTransaction = false
	default:
		if command.Is("FLUSHALL") {
			c.flush = segment.Flush{Command: "FLUSHALL"}
		} else if command.Is("FLUSHDB") && c.flush.Command == "" {
			c.flush = segment.Flush{Command: "FLUSHDB", Database: c.database}
		}
		c.lastWrite = c.from.Offset + c.parsed
		if c.firstWrite == 0 {
			c.firstWrite = c.lastWrite
		}
	}
	if c.inTransaction {
		return
	}
	c.committed = c.parsed
	if c.flush.Command != "" {
		c.flush.Mark = segment.Mark{Offset: begin, TimeMS: nowMS}
		c.pending, c.flush = append(c.pending, c.flush), segment.Flush{}
	}
	if timeMS, isTick := parseTick(command); isTick && timeMS < nowMS+maxAheadMS {
		c.tick(timeMS)
	}
}

func (c *segmenter) noteArrival(nowMS int64) {
	c.arrivalMS = nowMS
	if c.end().Offset == c.settled().Offset {
		return
	}
	if len(c.pending) > 0 {
		sinceMS := nowMS - c.pending[len(c.pending)-1].TimeMS
		if sinceMS < markPeriodMS {
			return
		}
		// untimedMS is the time since Redis last published a timestamp. Cap each increment, so that a single stall of the
		// archiver cannot push untimedMS past maxUntimedMS.
		c.untimedMS += min(sinceMS, maxUntimedMS/4)
	}
	c.pending = append(c.pending, segment.Flush{Offset: c.end().Offset, TimeMS: nowMS})
	if c.untimedMS >= maxUntimedMS {
		c.settleByArrival()
	}
}

func (c *segmenter) tick(timeMS int64) {
	last := c.settled()
	isLate := len(c.pending) == 0 || c.pending[0].TimeMS >= timeMS
	// A long gap between two timestamps suggests a failover. A new primary starts its stream with SELECT, so the commands before
	// the last SELECT came from the old primary. Give those commands a timestamp from the start of the gap.
	if isLate && timeMS-last.TimeMS > 3*tickPeriodMS && c.lastSelect > last.Offset {
		c.settle(segment.Mark{Offset: c.lastSelect, TimeMS: last.TimeMS + tickPeriodMS})
	}
	c.settle(segment.Mark{Offset: c.end().Offset, TimeMS: timeMS})
}

// settleByArrival timestamps the buffered commands with the times at which the archiver read them. This is the fallback when no
// timestamp message from Redis follows the commands.
func (c *segmenter) settleByArrival() {
	if c.end().Offset > c.settled().Offset {
		c.settle(segment.Mark{Offset: c.end().Offset, TimeMS: c.arrivalMS})
	}
}

// settleEnd is called when the replication stream cannot be resumed. It timestamps the remaining commands with their arrival times.
//
// If the commands arrived late, for example after a slow upload, they are not archived. Redis may have accepted more writes
// during the delay, so a late timestamp would wrongly suggest that the archive includes those writes.
func (c *segmenter) settleEnd() {
	if c.arrivalMS-c.settled().TimeMS <= maxUntimedMS {
		c.settleByArrival()
	}
}

// settle finalizes the timestamps up to until.Offset. It moves the earlier entries of c.pending to c.marks, then appends `until`.
// An entry with an out-of-order time is dropped. FLUSHALL and FLUSHDB entries are always kept, with a corrected time if needed.
func (c *segmenter) settle(until segment.Mark) {
	for len(c.pending) > 0 && c.pending[0].Offset < until.Offset {
		next := c.pending[0]
		c.pending = c.pending[1:]
		if next.Command != "" {
			next.Mark = c.add(segment.Mark{Offset: next.Offset, TimeMS: min(next.TimeMS, until.TimeMS-1)})
			c.flushes = append(c.flushes, next)
		} else if next.TimeMS > c.settled().TimeMS && next.TimeMS < until.TimeMS {
			c.add(next.Mark)
		}
	}
	c.pending = slices.DeleteFunc(c.pending, func(each segment.Flush) bool { return each.Offset == until.Offset && each.Command == "" })
	c.add(until)
	c.untimedMS = 0
}

// add appends a mark (an offset and its time). It keeps times strictly increasing, even if a new primary's clock is behind.
func (c *segmenter) add(mark segment.Mark) segment.Mark {
	mark.TimeMS = max(mark.TimeMS, c.settled().TimeMS+1)
	c.marks = append(c.marks, mark)
	return mark
}

func (c *segmenter) settled() segment.Mark {
	if len(c.marks) == 0 {
		return segment.Mark{Offset: c.from.Offset, TimeMS: c.from.TimeMS}
	}
	return c.marks[len(c.marks)-1]
}

// settledBytes returns the size of the buffered commands whose timestamps are final. These commands form the next segment.
func (c *segmenter) settledBytes() int64 { return c.settled().Offset - c.from.Offset }

// hasWrites reports whether the next segment would contain a write.
func (c *segmenter) hasWrites() bool { return c.firstWrite != 0 && c.firstWrite <= c.settled().Offset }

// cut builds a segment from the commands whose timestamps are final, passes it to the callback, and removes those commands from
// the buffer. The callback must not retain the segment.
func (c *segmenter) cut(use func(segment.Segment) error) error {
	size, last := c.settledBytes(), c.settled()
	to := segment.Position{ReplID: c.replID, Offset: last.Offset, TimeMS: last.TimeMS}
	header := segment.Header{Timeline: c.timeline, From: c.from, To: to, Marks: c.marks, Flushes: c.flushes}
	err := use(segment.Segment{Header: header, Commands: &c.stream})
	c.stream.Discard(size)
	c.from, c.marks, c.flushes = to, nil, nil
	c.parsed, c.committed, c.firstWrite = c.parsed-size, c.committed-size, 0
	if c.lastWrite > to.Offset {
		c.firstWrite = c.lastWrite
	}
	return err
}
