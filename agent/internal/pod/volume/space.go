package volume

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// Reserve is config.ReserveFile, whose deletion frees space. It is not safe for concurrent use.
type Reserve struct {
	isWritten bool // by this process. ZFS counts the blocks of a file seconds later, and some file systems never do.
}

// Exists reports whether the file exists and occupies its space.
func (r *Reserve) Exists() bool {
	info, err := os.Lstat(config.ReserveFile)
	return err == nil && (r.isWritten || isAllocated(info))
}

// Create allocates the file, and replaces one that is sparse.
func (r *Reserve) Create(bytes int64) error {
	files.Discard(config.ReserveFile)
	err := allocate(config.ReserveFile, bytes, syscall.Fallocate)
	if r.isWritten = err == nil; err != nil {
		files.Discard(config.ReserveFile)
		return fmt.Errorf("allocate %s: %w", config.ReserveFile, err)
	}
	return nil
}

// allocate creates a file that occupies the given space. NFS before 4.2 has no fallocate, and on ZFS it makes a sparse file. The
// file is then filled with random bytes, because zeros would be compressed.
func allocate(path string, bytes int64, fallocate func(fd int, mode uint32, offset, length int64) error) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(file)
	if err = fallocate(int(file.Fd()), 0, 0, bytes); err == syscall.EOPNOTSUPP {
		err = file.Truncate(bytes) // An interrupted write then leaves a file that is seen to be sparse.
	}
	if err != nil {
		return err
	}
	if info, err := file.Stat(); err != nil || isAllocated(info) {
		return err
	}
	if _, err := io.CopyN(file, rand.Reader, bytes); err != nil {
		return err
	}
	return file.Sync()
}

func isAllocated(info os.FileInfo) bool {
	const blockBytes = 512 // the unit of st_blocks on every file system
	return info.Size() > 0 && info.Sys().(*syscall.Stat_t).Blocks*blockBytes >= info.Size()
}

// writeErrors are the log messages of Redis and Valkey for a failed write of the AOF, or of the file of a full sync.
var writeErrors = []string{
	"Can't open the append-only file",
	"Can't open or create append-only dir",
	"Opening the temp file for AOF rewrite",
	"Write error writing append only file on disk",
	"Can't recover from AOF write error",
	"Can't persist AOF for fsync error",
	"Replica was unable to write command to disk",
	"Opening the temp file needed for",
	"to the DB dump file", // The start of this message differs in Valkey 9.2.
	"Failed trying to sync the temp DB",
	"Failed trying to rename the temp DB",
}

// ShowsWriteError reports whether the output of Redis tells of a failed write to the volume.
func ShowsWriteError(output string) bool {
	return slices.ContainsFunc(writeErrors, func(text string) bool { return strings.Contains(output, text) })
}
