package volume

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/formats/rdb"
	"pod-agent/internal/util/files"
)

// snapshotTolerance is how much older than the last write a snapshot may be, and still count as saved at shutdown.
const snapshotTolerance = 2 * time.Second

// ShutdownPosition returns the position of a snapshot that Redis saved after its last write, as in a clean shutdown. Without such
// a snapshot the position is zero.
func ShutdownPosition(path string, lastWrite time.Time) (rdb.Position, error) {
	head, writtenAt, err := readHead(path)
	if err != nil || lastWrite.Sub(writtenAt) > snapshotTolerance {
		return rdb.Position{}, err
	}
	return rdb.ParsePosition(head), nil
}

// BaseMemory returns the memory that Redis used when it began the last rewrite of the AOF, and when that rewrite ended. Each is
// zero if the base file does not tell.
func BaseMemory() (usedBytes int64, writtenAt time.Time, err error) {
	head, writtenAt, err := readHead(AOFBase())
	return rdb.ParseUsedMemory(head), writtenAt, err
}

// readHead returns the start of an RDB file and the time of its last write; both are zero unless it is a regular file.
func readHead(path string) (head []byte, writtenAt time.Time, err error) {
	// This runs as root, and the Redis user may have left a link or a pipe.
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP) {
		return nil, time.Time{}, nil
	} else if err != nil {
		return nil, time.Time{}, err
	}
	defer files.CloseQuietly(file)
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return nil, time.Time{}, err
	}
	head, err = io.ReadAll(io.LimitReader(file, rdb.PositionBytes))
	return head, info.ModTime(), err
}

// SupersededSnapshotTime returns when dump.rdb was written, or zero unless it is older than the base file of the AOF. Redis lists
// that file in the manifest only once it is complete.
func SupersededSnapshotTime() time.Time {
	snapshot, err := os.Lstat(config.Snapshot)
	if err != nil || !snapshot.Mode().IsRegular() {
		return time.Time{}
	}
	if base, err := os.Stat(aofPart(basePart)); err != nil || snapshot.ModTime().After(base.ModTime()) {
		return time.Time{}
	}
	return snapshot.ModTime()
}

// RemoveSupersededSnapshot deletes dump.rdb, unless it is no longer superseded.
func RemoveSupersededSnapshot() error {
	if SupersededSnapshotTime().IsZero() {
		return errors.New("it has just been replaced")
	}
	return os.Remove(config.Snapshot)
}
