package spool

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"slices"
	"testing"
)

func TestBufferKeepsDataEvenIfSpillFails(t *testing.T) {
	data := make([]byte, memoryBytes+5000)
	rand.Read(data)
	for _, hasDisk := range []bool{true, false} {
		if dir = t.TempDir(); !hasDisk {
			dir += "/missing"
		}
		var b Buffer
		check := func(want []byte) {
			t.Helper()
			found := make([]byte, b.Len())
			if read, err := b.ReadAt(found, 1); err != io.EOF || !bytes.Equal(found[:read], want[1:]) {
				t.Fatalf("disk %v: %d bytes for %d, %v", hasDisk, read+1, len(want), err)
			}
		}
		for block := range slices.Chunk(data, 1<<20) {
			_, _ = b.Write(block)
		}
		if names, _ := os.ReadDir(dir); len(names) > 0 || (b.FileError() == nil) != hasDisk || hasDisk && cap(b.memory) > memoryBytes {
			t.Errorf("disk %v: files %v, %d bytes of memory, %v", hasDisk, names, cap(b.memory), b.FileError())
		}
		b.Discard(100)
		b.Truncate(memoryBytes)
		check(data[100 : 100+memoryBytes])
		b.Truncate(200)
		_, _ = b.Write(data[300:900])
		check(data[100:900])
		b.Discard(400)
		check(data[500:900])
		if b.Reset(); b.Len() != 0 || b.file != nil || cap(b.memory) > memoryBytes {
			t.Errorf("disk %v: Reset leaves bytes, the file or the extra memory", hasDisk)
		}
	}
}
