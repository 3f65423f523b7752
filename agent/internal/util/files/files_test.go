package files

import (
	"bytes"
	"math"
	"os"
	"path/filepath"
	"testing"
)

func TestSpaceOfAnElasticVolumeLeavesRoomForSums(t *testing.T) {
	for _, each := range []struct {
		name            string
		blocks          uint64
		blockSize, want int64
	}{
		{"1 GiB", 1 << 18, 4096, 1 << 30},
		{"full", 0, 4096, 0},
		{"no block size", 1, 0, 0},
		{"free space of EFS", 1<<43 - 1, 1 << 20, 1 << 60},
		{"more than an int64", 1 << 43, 1 << 20, 1 << 60},
		{"unlimited", math.MaxUint64, 512, 1 << 60},
	} {
		if got := blockBytes(each.blocks, each.blockSize); got != each.want {
			t.Errorf("%s: %d bytes, want %d", each.name, got, each.want)
		}
	}
}

func TestReportIsPublishedEvenIfFsyncFails(t *testing.T) {
	path := filepath.Join(t.TempDir(), "report")
	// The null device accepts writes, and refuses fdatasync.
	if err := os.Symlink(os.DevNull, path+".new"); err != nil {
		t.Fatal(err)
	}
	WriteReportDurably(path, "failed")
	if !Exists(path) {
		t.Error("the report was not renamed into place")
	}
}

func TestDurableWriteCreatesTheDirectory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "file")
	for _, text := range []string{"first", "second"} {
		if err := WriteDurablyWithDir(path, text); err != nil {
			t.Fatal(err)
		}
		if found, err := ReadIfExists(path); found != text {
			t.Errorf("%q, %v", found, err)
		}
	}
}

func TestSaveReplacesALongerFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, size := range []int64{maxDirtyBytes + 1, 3} {
		written, err := Save(path, bytes.NewReader(make([]byte, size)))
		if err != nil || written != size || Size(path) != size {
			t.Errorf("%d of %d bytes, %v", written, size, err)
		}
	}
}
