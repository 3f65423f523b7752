// Package archiver reads the replication stream as a replica does, and turns it into the segments of continuous backup.
// docs/explanation/continuous-backup.md has the design.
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

	"pod-agent/internal/backups/segment"
	"pod-agent/internal/config"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/redis/replication"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/spool"
)

const (
	// Segments are uploaded one at a time, so this size and the latency of the store limit the write rate.
	segmentBytes = 16 << 20
	busyAge      = 2 * time.Second  // of a segment with writes
	idleAge      = 10 * time.Second // of one without
	// The first segments of a timeline count as busy, so that its period is listed soon after its base.
	eagerSegments = 10
	mostPositions = 1000

	lookPeriod = 250 * time.Millisecond
	// Fewer and larger reads cost less processor time.
	readPause = 5 * time.Millisecond
	// After this long without a byte, no tick is on its way, and the source may be the wrong one.
	silenceLimit = time.Second
	// For this long a source is kept although it gives no reply. Redis waits as long for a replica.
	doubtLimit = 10 * time.Second
	// A link can be dead although its Redis replies on new connections. By default, even an idle stream has a PING every 10 s.
	deadLinkLimit = 15 * time.Second
	// If the option has just been turned off, the charm ends this process meanwhile.
	offPause = 5 * time.Second
)

// Order says where the recording is.
type Order struct {
	Timeline  string             `json:"timeline"`
	Positions []segment.Position `json:"positions"` // the ends of its latest segments, the latest first; none: there is no timeline
}

// Frame is a line of the output. Bytes of a stored segment follow it.
type Frame struct {
	Segment *segment.Header `json:"segment,omitempty"` // without marks
	Bytes   int64           `json:"bytes,omitempty"`
	Waits   string          `json:"waits,omitempty"` // why nothing is read
	Note    string          `json:"note,omitempty"`  // for the log
}

type recorder struct {
	cluster   *config.Cluster
	keys      []age.Identity
	to        io.Writer
	failed    error   // of a write to that
	cutter    *cutter // nil: there is no timeline
	positions []segment.Position
	lastCut   time.Time
	source    string
	packed    spool.Buffer
}

// Record writes frames until that fails.
func Record(ctx context.Context, c *config.Cluster, order Order, keys []age.Identity, to io.Writer) error {
	r := &recorder{cluster: c, keys: keys, to: to, positions: order.Positions}
	if len(order.Positions) > 0 {
		r.cutter = newCutter(order.Timeline, order.Positions[0])
	}
	for r.failed == nil {
		r.cluster = r.cluster.Reload()
		if err := r.connectAndRead(ctx); err != nil {
			if r.cutter != nil {
				r.cut()
			}
			r.send(Frame{Waits: err.Error()}, nil)
			time.Sleep(lookPeriod)
		}
	}
	return r.failed
}

func (r *recorder) connectAndRead(ctx context.Context) error {
	s, err := takeSurvey(ctx, r.cluster)
	if err != nil {
		return err
	}
	if r.cutter == nil {
		if err := r.beginTimeline(ctx, s); err != nil {
			return err
		}
	}
	end := r.cutter.end()
	found, err := s.choose(r.candidates(), provesByTick(ctx, r.cluster))
	if errors.Is(err, errBroken) {
		r.cutter.settleEnd()
		r.endTimeline(err)
		return nil
	} else if err != nil {
		return err
	}
	redis := node.RedisAt(r.cluster, found.host)
	stream, err := replication.Continue(ctx, r.cluster, redis, found.info.Stream.History, found.position.Offset)
	if err != nil {
		return fmt.Errorf("%s: %w", redis, err)
	}
	defer files.Release(stream)
	if found.position.Offset != end.Offset {
		r.positions = r.positions[slices.Index(r.positions, found.position):]
		r.cutter.stream.Reset()
		r.cutter = newCutter(r.cutter.timeline, found.position)
	}
	r.cutter.resume(stream.History)
	if r.source != found.host {
		r.source = found.host
		r.send(Frame{Note: fmt.Sprintf("Reading from %s, at offset %d", redis, found.position.Offset)}, nil)
	}
	if err := r.read(ctx, stream, found); errors.Is(err, errOff) {
		r.endTimeline(err)
		files.Release(stream)
		time.Sleep(offPause)
	} else if err != nil {
		return fmt.Errorf("%s: %w", redis, err)
	} else if found.until != 0 && found.until >= found.info.Stream.Offset {
		// A primary with a write guard is polled until a replica has the next byte.
		files.Release(stream)
		time.Sleep(lookPeriod)
	}
	return nil
}

func (r *recorder) endTimeline(why error) {
	r.cut()
	r.send(Frame{Note: fmt.Sprintf("Timeline %s ends at offset %d: %v", r.cutter.timeline, r.cutter.from.Offset, why)}, nil)
	r.cutter.stream.Reset()
	r.cutter = nil
}

// candidates returns from where the recording could go on, the latest first.
func (r *recorder) candidates() []segment.Position {
	if end := r.cutter.end(); end.Offset != r.positions[0].Offset {
		return append([]segment.Position{end}, r.positions...)
	}
	return r.positions
}

func (r *recorder) beginTimeline(ctx context.Context, s survey) error {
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
	begin := segment.Position{History: stream.History, Offset: stream.Offset, TimeMS: now.UnixMilli()}
	r.cutter, r.positions, r.lastCut = newCutter(name, begin), []segment.Position{begin}, time.Time{}
	r.send(Frame{Note: "Timeline " + name + " starts"}, nil)
	return nil
}

// read returns nil when another source is due.
func (r *recorder) read(ctx context.Context, stream *replication.Stream, source link) error {
	block := make([]byte, 256<<10)
	heard, looked, surveyed, confirmed := time.Now(), time.Now(), time.Now(), time.Now()
	for r.failed == nil && (source.until == 0 || r.cutter.end().Offset < source.until) {
		size, err := stream.ReadWithin(block, lookPeriod)
		if size > 0 {
			heard = time.Now()
			err = r.cutter.feed(block[:size], heard.UnixMilli()+1)
		}
		if err != nil && !os.IsTimeout(err) {
			return err
		}
		isSilent := size == 0 && time.Since(heard) > silenceLimit
		if isSilent {
			r.cutter.settleByArrival()
			if time.Since(heard) > deadLinkLimit {
				return errors.New("its replication stream is silent")
			}
		}
		// While this waits for the store, Redis buffers the stream, up to its output buffer limit and repl-timeout.
		r.cutIfDue()
		if time.Since(looked) > lookPeriod {
			looked = time.Now()
			if err := r.acknowledge(stream, source); err != nil {
				return err
			}
		}
		if (isSilent || source.info.IsPrimary()) && time.Since(surveyed) > silenceLimit {
			// A Redis that takes a large value is slow to reply, and then only this link has the stream.
			if isBest, isCertain := r.isStillBest(ctx, source); isBest {
				confirmed = time.Now()
			} else if isCertain || time.Since(confirmed) > doubtLimit {
				return nil
			}
			surveyed = time.Now()
		} else if size > 0 && !source.info.IsPrimary() {
			confirmed = heard
		}
		if size < len(block)/8 {
			time.Sleep(readPause)
		}
	}
	return nil
}

// acknowledge tells a primary nothing, so that WAIT never counts the recorder. A replica would wait for it when it shuts down.
func (r *recorder) acknowledge(stream *replication.Stream, source link) error {
	if source.info.MayBePrimaryOf(stream.History) {
		return stream.Acknowledge(0)
	}
	return stream.Acknowledge(r.cutter.from.Offset + r.cutter.stream.Len())
}

// isStillBest returns whether to stay with a source. isCertain is false if it gives no reply, and no other has the next byte.
func (r *recorder) isStillBest(ctx context.Context, source link) (isBest, isCertain bool) {
	r.cluster = r.cluster.Reload()
	s, err := takeSurvey(ctx, r.cluster)
	if err != nil {
		return false, false
	} else if source.until != 0 {
		return s.mayCatchUp(), true
	}
	sources, end := s.sources(), r.cutter.end()
	best := slices.IndexFunc(sources, func(each member) bool {
		// The open link delivers what the backlog no longer has, such as the rest of a large value.
		hasNextByte := each.host == source.host || each.info.Stream.BacklogFrom <= end.Offset
		return each.info.Stream.History == end.History && hasNextByte
	})
	if best < 0 {
		return false, !slices.Contains(s.silent, source.host)
	}
	return sources[best].host == source.host, true
}

func (r *recorder) cutIfDue() {
	age := idleAge
	if r.cutter.hasWrites() || len(r.positions) <= eagerSegments {
		age = busyAge
	}
	if time.Since(r.lastCut) >= age || r.cutter.settledBytes() >= segmentBytes {
		r.cut()
	}
}

func (r *recorder) cut() {
	if r.cutter.settledBytes() == 0 {
		return
	}
	err := r.cutter.cut(func(s segment.Segment) error {
		defer r.packed.Reset()
		if err := segment.Write(&r.packed, s, r.keys); err != nil {
			return fmt.Errorf("pack a segment: %w", err)
		}
		s.Marks = nil
		r.send(Frame{Segment: &s.Header, Bytes: r.packed.Len()}, io.NewSectionReader(&r.packed, 0, r.packed.Len()))
		if err := cmp.Or(r.cutter.stream.FileError(), r.packed.FileError()); err != nil {
			r.send(Frame{Note: "A large segment was kept in memory: " + err.Error()}, nil)
		}
		return nil
	})
	r.failed = errors.Join(r.failed, err)
	r.positions = slices.Insert(r.positions[:min(len(r.positions), mostPositions)], 0, r.cutter.from)
	r.lastCut = time.Now()
}

func (r *recorder) send(frame Frame, content io.Reader) {
	if r.failed == nil {
		r.failed = json.NewEncoder(r.to).Encode(frame)
	}
	if r.failed == nil && content != nil {
		_, r.failed = io.Copy(r.to, content)
	}
}
