// Package archiver reads the replication stream like a replica and splits it into segments for continuous backup. Ticks, which
// are timestamps published into the stream, map offsets to times. See docs/contribute/design/continuous-backup.md.
package archiver

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/segment"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/spool"
)

const (
	// Size at which a segment is closed. Segments are uploaded one at a time, so this size and the latency of the object store
	// limit the write rate that can be archived.
	segmentBytes = 16 << 20
	busyAge      = 2 * time.Second // a segment that contains writes is closed after this long
	// Number of initial segments that are closed early (after busyAge), even without writes. A point-in-time restore is
	// impossible until a segment has been uploaded, so the first uploads should follow the base backup quickly.
	eagerSegments = 10
	maxPositions  = 1000

	pollInterval = 250 * time.Millisecond
	// Pause after a small read. It lets data accumulate, because fewer, larger reads use less CPU.
	readPause = 5 * time.Millisecond
	// If no data arrives for this long, the archiver timestamps the buffered commands with their arrival times. It also checks
	// whether to switch to another Redis server.
	silenceLimit = time.Second
	// How long to stay connected to an unresponsive source. It matches Redis's timeout for replicas.
	unresponsiveTimeout = 10 * time.Second
	// If no data arrives for this long, the replication link is considered dead, even if Redis is still reachable. A healthy
	// link is never silent for this long, because Redis sends a PING every 10 s by default.
	deadLinkLimit = 15 * time.Second
	// After continuous backup is turned off, the archiver sleeps this long, to give the charm time to stop the process.
	offPause = 5 * time.Second
)

// Request specifies where archiving resumes.
type Request struct {
	Timeline  string             `json:"timeline"`
	Positions []segment.Position `json:"positions"` // end positions of the latest segments, newest first; empty to start a new timeline
}

// Frame is one JSON line of output. If Segment is set, Bytes bytes of segment data follow.
type Frame struct {
	Segment    *segment.Header `json:"segment,omitempty"` // the segment's header, with the Marks field omitted
	Bytes      int64           `json:"bytes,omitempty"`
	WaitReason string          `json:"waitReason,omitempty"` // why archiving is blocked
	Note       string          `json:"note,omitempty"`       // message for the charm to log
}

type archiver struct {
	cluster   *config.Cluster
	keys      []age.Identity
	to        io.Writer
	outputErr error      // error from writing the output
	segmenter *segmenter // splits the current timeline into segments; nil until a timeline has started
	positions []segment.Position
	lastCut   time.Time
	source    string
	packed    spool.Buffer
	keepAlive func() // acknowledges the stream if that is due; nil between connections
}

// Run reads the replication stream and outputs segments and status messages (see Frame). It returns only if the output fails.
func Run(ctx context.Context, c *config.Cluster, request Request, keys []age.Identity, to io.Writer) error {
	r := &archiver{cluster: c, keys: keys, to: to, positions: request.Positions}
	if len(request.Positions) > 0 {
		r.segmenter = newSegmenter(request.Timeline, request.Positions[0])
	}
	for r.outputErr == nil {
		r.cluster = r.cluster.Reload()
		if err := r.connectAndRead(ctx); err != nil {
			if r.segmenter != nil {
				r.cut()
			}
			r.send(Frame{WaitReason: err.Error()}, nil)
			time.Sleep(pollInterval)
		}
	}
	return r.outputErr
}

func (r *archiver) connectAndRead(ctx context.Context) error {
	s, err := takeSurvey(ctx, r.cluster)
	if err != nil {
		return err
	}
	if r.segmenter == nil {
		if err := r.beginTimeline(ctx, s); err != nil {
			return err
		}
	}
	end := r.segmenter.end()
	found, err := s.choose(r.candidates(), tickProver(ctx, r.cluster))
	if errors.Is(err, errStreamLost) {
		r.segmenter.settleEnd()
		r.endTimeline(err)
		return nil
	} else if err != nil {
		return err
	}
	redis := node.RedisAt(r.cluster, found.host)
	stream, err := replication.Continue(ctx, r.cluster, redis, found.info.Stream.ReplID, found.position.Offset)
	if err != nil {
		return fmt.Errorf("%s: %w", redis, err)
	}
	defer files.CloseQuietly(stream)
	if found.position.Offset != end.Offset {
		r.positions = r.positions[slices.Index(r.positions, found.position):]
		r.segmenter.stream.Reset()
		r.segmenter = newSegmenter(r.segmenter.timeline, found.position)
	}
	r.segmenter.resume(stream.ReplID)
	if r.source != found.host {
		r.source = found.host
		r.send(Frame{Note: fmt.Sprintf("Reading from %s, at offset %d", redis, found.position.Offset)}, nil)
	}
	if err := r.read(ctx, stream, found); errors.Is(err, errOff) {
		r.endTimeline(err)
		files.CloseQuietly(stream)
		time.Sleep(offPause)
	} else if err != nil {
		return fmt.Errorf("%s: %w", redis, err)
	} else if found.until != 0 && found.until >= found.info.Stream.Offset {
		// The archiver has caught up, so disconnect from the primary. While connected, the archiver wrongly counts as a replica
		// for min-replicas-to-write. Then pause before looking for a replica to read from.
		files.CloseQuietly(stream)
		time.Sleep(pollInterval)
	}
	return nil
}

func (r *archiver) endTimeline(why error) {
	r.cut()
	r.send(Frame{Note: fmt.Sprintf("Timeline %s ends at offset %d: %v", r.segmenter.timeline, r.segmenter.from.Offset, why)}, nil)
	r.segmenter.stream.Reset()
	r.segmenter = nil
}

// candidates returns the positions from which archiving could resume, newest first.
func (r *archiver) candidates() []segment.Position {
	if end := r.segmenter.end(); end.Offset != r.positions[0].Offset {
		return append([]segment.Position{end}, r.positions...)
	}
	return r.positions
}

func (r *archiver) beginTimeline(ctx context.Context, s survey) error {
	source, err := s.chooseStart()
	if err != nil {
		return err
	}
	stream := source.info.Stream
	if !stream.HasBacklog {
		redis := node.RedisAt(r.cluster, source.host)
		if err := replication.StartBacklog(ctx, r.cluster, redis); err != nil {
			return fmt.Errorf("%s: %w", redis, err)
		}
		return fmt.Errorf("%s is creating its replication backlog", redis)
	}
	now := time.Now()
	name := now.UTC().Format("2006-01-02T15:04:05Z-") + strings.ToLower(rand.Text()[:8])
	begin := segment.Position{ReplID: stream.ReplID, Offset: stream.Offset, TimeMS: now.UnixMilli()}
	r.segmenter, r.positions, r.lastCut = newSegmenter(name, begin), []segment.Position{begin}, time.Time{}
	r.send(Frame{Note: "Timeline " + name + " starts"}, nil)
	return nil
}

// read archives the commands from one replication connection. It returns nil when the caller should choose again which Redis to
// read from.
func (r *archiver) read(ctx context.Context, stream *replication.Stream, source link) error {
	block := make([]byte, 256<<10)
	lastRead, lastAck, surveyed, confirmed := time.Now(), time.Now(), time.Now(), time.Now()
	var ackErr error
	r.keepAlive = func() {
		if ackErr == nil && time.Since(lastAck) > pollInterval {
			lastAck, ackErr = time.Now(), r.acknowledge(stream, source)
		}
	}
	defer func() { r.keepAlive = nil }()
	for r.outputErr == nil && (source.until == 0 || r.segmenter.end().Offset < source.until) {
		size, err := stream.ReadWithin(block, pollInterval)
		if size > 0 {
			lastRead = time.Now()
			err = r.segmenter.feed(block[:size], lastRead.UnixMilli()+1)
		}
		if err != nil && !os.IsTimeout(err) {
			return err
		}
		isSilent := size == 0 && time.Since(lastRead) > silenceLimit
		if isSilent {
			r.segmenter.settleByArrival()
			if time.Since(lastRead) > deadLinkLimit {
				return errors.New("its replication stream is silent")
			}
		}
		// This call blocks if the upload is slow. Meanwhile Redis buffers the stream, until client-output-buffer-limit or
		// repl-timeout is exceeded.
		r.cutIfDue()
		if r.keepAlive(); ackErr != nil {
			return ackErr
		}
		if (isSilent || source.info.IsPrimary()) && time.Since(surveyed) > silenceLimit {
			// Stay connected for a while if Redis is slow to reply, because Redis may be busy receiving a very large value. If
			// that value does not fit in the replication backlog, the archiver could not fetch it after reconnecting.
			if isBest, isCertain := r.isStillBest(ctx, source); isBest {
				confirmed = time.Now()
			} else if isCertain || time.Since(confirmed) > unresponsiveTimeout {
				return nil
			}
			surveyed = time.Now()
		} else if size > 0 && !source.info.IsPrimary() {
			confirmed = lastRead
		}
		if size < len(block)/8 {
			time.Sleep(readPause)
		}
	}
	return nil
}

// acknowledge sends REPLCONF ACK. If the source is a primary, the offset sent is 0, so that the archiver never counts towards a
// client's WAIT. If the source is a replica, the real offset is sent. Otherwise that replica would delay its shutdown, waiting
// for the archiver to catch up.
func (r *archiver) acknowledge(stream *replication.Stream, source link) error {
	if source.info.MayBePrimaryOf(stream.ReplID) {
		return stream.Acknowledge(0)
	}
	return stream.Acknowledge(r.segmenter.from.Offset + r.segmenter.stream.Len())
}

// isStillBest reports whether source is still the preferred Redis to read from. isCertain is false if the cluster state cannot
// be read, or if source is unreachable and no other Redis can continue the stream.
func (r *archiver) isStillBest(ctx context.Context, source link) (isBest, isCertain bool) {
	r.cluster = r.cluster.Reload()
	s, err := takeSurvey(ctx, r.cluster)
	if err != nil {
		return false, false
	} else if source.until != 0 {
		return s.mayCatchUp(), true
	}
	sources, end := s.sources(), r.segmenter.end()
	best := slices.IndexFunc(sources, func(each member) bool {
		// Skip the backlog check for the current source. Redis keeps all unsent data for a replica that stays connected.
		hasNextByte := each.host == source.host || each.info.Stream.BacklogFrom <= end.Offset
		return each.info.Stream.ReplID == end.ReplID && hasNextByte
	})
	if best < 0 {
		return false, !slices.Contains(s.unavailable, source.host)
	}
	return sources[best].host == source.host, true
}

func (r *archiver) cutIfDue() {
	age := segment.IdleAge
	if r.segmenter.hasWrites() || len(r.positions) <= eagerSegments {
		age = busyAge
	}
	if time.Since(r.lastCut) >= age || r.segmenter.settledBytes() >= segmentBytes {
		r.cut()
	}
}

func (r *archiver) cut() {
	if r.segmenter.settledBytes() == 0 {
		return
	}
	err := r.segmenter.cut(func(s segment.Segment) error {
		defer r.packed.Reset()
		if err := segment.Write(keepingAlive{&r.packed, r.keepAlive}, s, r.keys); err != nil {
			return fmt.Errorf("pack a segment: %w", err)
		}
		s.Marks = nil
		r.send(Frame{Segment: &s.Header, Bytes: r.packed.Len()}, io.NewSectionReader(&r.packed, 0, r.packed.Len()))
		if err := cmp.Or(r.segmenter.stream.FileError(), r.packed.FileError()); err != nil {
			r.send(Frame{Note: "A large segment was kept in memory: " + err.Error()}, nil)
		}
		return nil
	})
	r.outputErr = errors.Join(r.outputErr, err)
	r.positions = slices.Insert(r.positions[:min(len(r.positions), maxPositions)], 0, r.segmenter.from)
	r.lastCut = time.Now()
}

func (r *archiver) send(frame Frame, content io.Reader) {
	if r.outputErr == nil {
		r.outputErr = json.NewEncoder(r.to).Encode(frame)
	}
	if r.outputErr == nil && content != nil {
		_, r.outputErr = io.Copy(keepingAlive{r.to, r.keepAlive}, content)
	}
}

// keepingAlive is a writer that keeps the replication link alive for as long as it makes progress. Packing and sending a huge value
// can take longer than repl-timeout, after which Redis drops a silent replica.
type keepingAlive struct {
	to        io.Writer
	keepAlive func()
}

func (w keepingAlive) Write(block []byte) (int, error) {
	if w.keepAlive != nil {
		w.keepAlive()
	}
	return w.to.Write(block)
}
