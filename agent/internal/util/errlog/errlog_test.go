package errlog

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestRecordLogsRepeatedErrorOnce(t *testing.T) {
	var output strings.Builder
	log.SetOutput(&output)
	defer log.SetOutput(os.Stderr)
	expect := func(lines int) {
		t.Helper()
		if strings.Count(output.String(), "\n") != lines {
			t.Fatalf("want %d lines:\n%s", lines, output.String())
		}
	}
	var failures Log
	for port := range 10 {
		failures.Record(fmt.Errorf("from port %d: %w", port, syscall.ECONNRESET), "no reply", "host", "a")
		failures.Record(nil, "no reply", "host", "b")
	}
	expect(1)
	failures.Record(errors.New("WRONGPASS"), "no reply", "host", "a")
	failures.Record(syscall.ECONNRESET, "no reply", "host", "a")
	expect(2)
	for number := range 10 {
		failures.Record(fmt.Errorf("cause %d", number), "no reply", "host", "a")
	}
	expect(maxCauses)
	failures.Record(nil, "no reply", "host", "a")
	failures.Record(syscall.ECONNRESET, "no reply", "host", "a")
	expect(maxCauses + 1)
}

func TestJoinKeepsEveryErrorOnOneLine(t *testing.T) {
	first, second := errors.New("first"), errors.New("second")
	joined := Join(nil, first, nil, second)
	if joined.Error() != "first; second" || !errors.Is(joined, first) || !errors.Is(joined, second) {
		t.Error(joined)
	}
	if err := Join(nil, nil); err != nil {
		t.Error(err)
	}
}
