package rdb

import (
	"strings"
	"testing"
)

func TestParsePosition(t *testing.T) {
	id := strings.Repeat("a", 40)
	head := "REDIS0010\xfa\x09redis-ver\x067.0.15\xfa\x05ctime\xc2\x00\x00\x00\x60\xfa\x0erepl-stream-db\xc0\x03\xfa\x07repl-id\x28" + id
	const rest = "\xfa\x08aof-base\xc0\x00\xff12345678"
	for stored, offset := range map[string]int64{"\xc0\x00": 0, "\xc1\x00\x01": 256, "\xc2\x00\x00\x01\x00": 65536, "\x0a5000000000": 5e9} {
		file := head + "\xfa\x0brepl-offset" + stored + rest
		if got := ParsePosition([]byte(file)); got != (Position{id, offset, 3, 0x60000000}) {
			t.Errorf("%q: %v", stored, got)
		}
	}
	for end := range len(head) {
		if got := ParsePosition([]byte(head[:end])); got != (Position{}) {
			t.Errorf("%d bytes: %v", end, got)
		}
	}
}
