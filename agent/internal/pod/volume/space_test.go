package volume

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestReserveOccupiesItsSpace(t *testing.T) {
	const size = 1 << 20
	for name, each := range map[string]struct {
		fallocate func(int, uint32, int64, int64) error
		isWritten bool
	}{
		"ext4": {func(fd int, _ uint32, _, n int64) error { _, err := syscall.Pwrite(fd, make([]byte, n), 0); return err }, false},
		"ZFS":  {func(fd int, _ uint32, _, n int64) error { return syscall.Ftruncate(fd, n) }, true},
		"NFS":  {func(int, uint32, int64, int64) error { return syscall.EOPNOTSUPP }, true},
	} {
		path := filepath.Join(t.TempDir(), "reserve")
		if err := allocate(path, size, each.fallocate); err != nil {
			t.Fatal(name, err)
		}
		if info, err := os.Stat(path); err != nil || info.Size() != size || !isAllocated(info) {
			t.Errorf("%s: the file does not occupy %d bytes: %v", name, size, err)
		}
		content, err := os.ReadFile(path)
		if isRandom := bytes.Count(content, []byte{0}) < size/100; err != nil || isRandom != each.isWritten {
			t.Errorf("%s: filled with random bytes: %t, want %t: %v", name, isRandom, each.isWritten, err)
		}
	}
}
