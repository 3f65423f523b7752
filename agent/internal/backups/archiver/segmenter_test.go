package archiver

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"pod-agent/internal/formats/segment"
)

func commands(lines ...string) (stream string) {
	for _, line := range lines {
		words := strings.Fields(line)
		stream += fmt.Sprintf("*%d\r\n", len(words))
		for _, word := range words {
			stream += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
		}
	}
	return stream
}

type arrival struct {
	timeMS int64
	bytes  string
}

func segmenterWith(t *testing.T, arrivals ...arrival) *segmenter {
	c := newSegmenter("t", segment.Position{ReplID: "a", Offset: 500, TimeMS: 1000})
	for _, each := range arrivals {
		if err := c.feed([]byte(each.bytes), each.timeMS); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func cut(t *testing.T, c *segmenter) (found segment.Segment) {
	if err := c.cut(func(s segment.Segment) error {
		found = segment.Segment{Header: s.Header, Commands: strings.NewReader(textUpTo(t, s, s.To.Offset))}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return found
}

func textUpTo(t *testing.T, s segment.Segment, offset int64) string {
	text, err := io.ReadAll(s.Between(0, offset))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func wantAt(t *testing.T, s segment.Segment, timeMS int64, want string) {
	t.Helper()
	if got := textUpTo(t, s, s.OffsetAt(timeMS)); got != want {
		t.Errorf("at %d: %q, want %q", timeMS, got, want)
	}
}

var setA, setB = commands("SET a 1"), commands("SET b 1")

func TestWritesReadWithoutDelayGetArrivalTime(t *testing.T) {
	s := cut(t, segmenterWith(t, arrival{1020, setA}, arrival{1060, setB}, arrival{1101, encodeTick(1100)}))
	wantAt(t, s, 1019, "")
	wantAt(t, s, 1059, setA)
	wantAt(t, s, 1060, setA+setB)
}

func TestWritesReadLateGetNextPublishedTimestamp(t *testing.T) {
	s := cut(t, segmenterWith(t, arrival{9000, setA}, arrival{39000, encodeTick(1100) + setB}, arrival{39020, encodeTick(1200)}))
	wantAt(t, s, 1099, "")
	wantAt(t, s, 1100, setA+encodeTick(1100))
	if s.To.TimeMS != 1200 {
		t.Errorf("it ends at %d", s.To.TimeMS)
	}
}

func TestOldPrimaryWritesGetTimestampFromBeforeFailover(t *testing.T) {
	s := cut(t, segmenterWith(t, arrival{90000, setA + commands("SELECT 0") + setB + encodeTick(8000)}))
	wantAt(t, s, 1100, setA)
	wantAt(t, s, 7999, setA)
}

func TestRestorePointOfFlushPrecedesItsTransaction(t *testing.T) {
	for _, arrivalMS := range []int64{1000, 1050, 9000} {
		transaction := commands("MULTI", "SET b 1", "flushdb", "FlushAll ASYNC", "EXEC")
		s := cut(t, segmenterWith(t, arrival{arrivalMS, setA + transaction + commands("FLUSHDB", "SET flushall 1") + encodeTick(1100)}))
		if len(s.Flushes) != 2 || s.Flushes[0].Command != "FLUSHALL" || s.Flushes[1].Command != "FLUSHDB" {
			t.Fatalf("flushes = %v", s.Flushes)
		}
		wantAt(t, s, s.Flushes[0].TimeMS, setA)
		wantAt(t, s, s.Flushes[1].TimeMS, setA+transaction)
	}
}

func TestSegmenterResumesAfterDisconnectAtAnyByte(t *testing.T) {
	stream := setA + commands("MULTI", "FLUSHDB", "SET b 1", "EXEC") + encodeTick(1100) + setB + encodeTick(1200)
	for end := range len(stream) {
		c := segmenterWith(t, arrival{9000, stream[:end]})
		first := cut(t, c)
		c.resume("b")
		if err := c.feed([]byte(stream[c.end().Offset-500:]), 9001); err != nil {
			t.Fatal(err)
		}
		second := cut(t, c)
		if textUpTo(t, first, first.To.Offset)+textUpTo(t, second, second.To.Offset) != stream || !second.Follows(first.Header) {
			t.Fatalf("cut at %d: %v, %v", end, first, second)
		}
		if flushes := append(first.Flushes, second.Flushes...); len(flushes) != 1 {
			t.Fatalf("cut at %d: %v", end, flushes)
		}
	}
}

func TestStreamWithoutTimestampsUsesArrivalTime(t *testing.T) {
	var arrivals []arrival
	for timeMS := int64(1100); timeMS < 4000; timeMS += 100 {
		arrivals = append(arrivals, arrival{timeMS, setA})
	}
	wantAt(t, cut(t, segmenterWith(t, arrivals...)), 1250, setA+setA)
}

func TestTimesIncreaseDespitePastOrFutureTimestamps(t *testing.T) {
	s := cut(t, segmenterWith(t, arrival{2000, encodeTick(1100) + encodeTick(900) + encodeTick(9_000_000) + encodeTick(1200)}))
	var times []int64
	for _, mark := range s.Marks {
		times = append(times, mark.TimeMS)
	}
	if !reflect.DeepEqual(times, []int64{1100, 1101, 1200}) {
		t.Errorf("the times are %v", times)
	}
}

func TestHasWritesIgnoresIdleTraffic(t *testing.T) {
	c := segmenterWith(t, arrival{1100, commands("PING", "SELECT 0", "PUBLISH __sentinel__:hello x") + encodeTick(1100) + setA})
	if c.hasWrites() {
		t.Error("an idle stream has writes")
	}
	cut(t, c)
	if err := c.feed([]byte(encodeTick(1200)), 1200); err != nil || !c.hasWrites() {
		t.Errorf("the write after the cut does not count: %v", err)
	}
}

func TestArchivingStopsWhereContinuousBackupWasDisabled(t *testing.T) {
	c := segmenterWith(t)
	stream := setA + encodeTick(1100) + commands("PUBLISH "+timeChannel+" off") + setB + encodeTick(8000)
	if err := c.feed([]byte(stream), 9000); !errors.Is(err, errOff) {
		t.Errorf("got %v", err)
	}
	wantAt(t, cut(t, c), 9000, setA+encodeTick(1100))
}

func TestTimelineEndExcludesDelayedWrites(t *testing.T) {
	for arrivalMS, endMS := range map[int64]int64{1150: 1150, 60_000: 1100} {
		c := segmenterWith(t, arrival{1101, encodeTick(1100)}, arrival{arrivalMS, setA})
		c.settleEnd()
		if found := cut(t, c).To.TimeMS; found != endMS {
			t.Errorf("read at %d: it ends at %d, want %d", arrivalMS, found, endMS)
		}
	}
}
