package volume

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestShutdownPositionNeedsARegularFileSavedAfterTheLastWrite(t *testing.T) {
	t.Chdir(t.TempDir())
	fields := "\xfa\x05ctime\xc0\x01\xfa\x0erepl-stream-db\xc0\x00\xfa\x07repl-id\x28" + strings.Repeat("a", 40) +
		"\xfa\x0brepl-offset\xc0\x07\xff12345678"
	saved := time.Unix(1000, 0)
	if err := errors.Join(
		os.WriteFile("redis", []byte("REDIS0011"+fields), 0o600), os.Chtimes("redis", saved, saved),
		os.WriteFile("valkey", []byte("VALKEY080"+fields), 0o600), os.WriteFile("empty", nil, 0o600),
		os.Symlink("redis", "link"), syscall.Mkfifo("pipe", 0o600),
	); err != nil {
		t.Fatal(err)
	}
	for _, each := range []struct {
		name              string
		lastWrite, offset int64
	}{{"redis", 1001, 7}, {"redis", 1003, 0}, {"valkey", 0, 7}, {"empty", 0, 0}, {"missing", 0, 0}, {"link", 0, 0}, {"pipe", 0, 0}} {
		if got, err := ShutdownPosition(each.name, time.Unix(each.lastWrite, 0)); err != nil || got.Offset != each.offset {
			t.Errorf("%v: got %v, %v", each, got, err)
		}
	}
}
