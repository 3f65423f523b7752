// Package files provides shared file helpers.
package files

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"pod-agent/internal/util/errlog"
)

// failures avoids logging the same error repeatedly when a caller keeps writing or removing the same file.
var failures errlog.Log

// WriteAtomic replaces a file, so that a reader sees the old text or the new one.
func WriteAtomic(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// WriteDurably is like WriteAtomic, but also fsyncs the file and its directory.
func WriteDurably(path, text string) error {
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		return err
	}
	if err := Sync(path + ".new"); err != nil {
		return err
	}
	if err := os.Rename(path+".new", path); err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// WriteDurablyWithDir is like WriteDurably, but first creates the directory, if it is missing, and fsyncs its parent.
func WriteDurablyWithDir(path, text string) error {
	dir := filepath.Dir(path)
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := Sync(filepath.Dir(dir)); err != nil {
		return err
	}
	return WriteDurably(path, text)
}

// Overwrite writes over the start of a file, and fsyncs it. Unlike WriteDurably, it needs no free space and one fsync.
func Overwrite(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|syscall.O_DSYNC, 0o600)
	if err != nil {
		return err
	}
	defer CloseQuietly(file)
	_, err = file.Write(content)
	return err
}

// Save writes a stream to a file, fsyncs that, and returns its size.
func Save(path string, content io.Reader) (int64, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return 0, err
	}
	defer CloseQuietly(file)
	written, err := io.Copy(&SyncingWriter{File: file}, content)
	if err == nil {
		err = file.Sync()
	}
	return written, err
}

// RemoveDurably removes a file, if it exists, and fsyncs its directory.
func RemoveDurably(path string) error {
	if err := os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// WriteReport atomically writes a JSON report for the charm. Reports are best effort, so errors are only logged.
func WriteReport(path string, report any) {
	text, err := json.Marshal(report)
	if err == nil {
		err = WriteAtomic(path, string(text))
	}
	failures.Record(err, "files: a report cannot be written for the charm", "path", path)
}

// WriteReportDurably is like WriteReport, for a report that must survive a power failure. If fsync fails, the charm still gets it.
func WriteReportDurably(path string, report any) {
	text, err := json.Marshal(report)
	if err == nil {
		if err = WriteDurably(path, string(text)); err != nil {
			err = cmp.Or(WriteAtomic(path, string(text)), err)
		}
	}
	failures.Record(err, "files: a report cannot be saved to disk", "path", path)
}

// ReadIfExists returns the content of a file, or "" if it does not exist.
func ReadIfExists(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

// ReadJSON returns the value in a file. That is the zero value if the file is missing or empty, and after an error.
func ReadJSON[T any](path string) (found T, err error) {
	text, err := ReadIfExists(path)
	if err != nil || text == "" {
		return found, err
	}
	if err := json.Unmarshal([]byte(text), &found); err != nil {
		return *new(T), fmt.Errorf("read %s: %w", path, err)
	}
	return found, nil
}

// Discard removes files and directories, if they exist. A failure is only logged.
func Discard(paths ...string) {
	for _, path := range paths {
		failures.Record(os.RemoveAll(path), "files: a file cannot be removed", "path", path)
	}
}

// Exists reports whether there is an entry at path, even a broken link.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Size returns the sum of the sizes of the regular files among paths.
func Size(paths ...string) (sum int64) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			sum += info.Size()
		}
	}
	return sum
}

// Sync syncs a file to disk. A missing file is not an error.
func Sync(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer CloseQuietly(file)
	if err := syscall.Fdatasync(int(file.Fd())); err != nil {
		return fmt.Errorf("fdatasync %s: %w", path, err)
	}
	return nil
}

// SyncingWriter flushes a file every few megabytes. Dirty pages count against a container's memory limit, and the kernel may kill the
// container before it has written them back.
type SyncingWriter struct {
	File  *os.File
	dirty int
}

const maxDirtyBytes = 4 << 20

func (w *SyncingWriter) Write(block []byte) (int, error) {
	written, err := w.File.Write(block)
	if w.dirty += written; err == nil && w.dirty >= maxDirtyBytes {
		// Wait only for the previous part, as Redis does, so that the disk and the writer work at the same time.
		const waitBefore, write = 1, 2
		w.dirty = 0
		if err = syscall.SyncFileRange(int(w.File.Fd()), 0, 0, waitBefore|write); err == syscall.ENOSYS {
			err = w.File.Sync()
		} else if err != nil {
			err = &fs.PathError{Op: "sync", Path: w.File.Name(), Err: err}
		}
	}
	return written, err
}

// CloseQuietly closes a file or connection and ignores the error. There must be no pending writes.
func CloseQuietly(closer io.Closer) {
	_ = closer.Close() // With no pending writes, the error cannot affect the result.
}

// maxSpaceBytes is the most that Space reports, so that callers can add to it. Amazon EFS reports nearly the largest int64.
const maxSpaceBytes = 1 << 60

// Space returns the total and free bytes of the file system that contains dir.
func Space(dir string) (size, free int64, err error) {
	var found syscall.Statfs_t
	if err := syscall.Statfs(dir, &found); err != nil {
		return 0, 0, fmt.Errorf("measure the free space of %s: %w", dir, err)
	}
	return blockBytes(found.Blocks, found.Bsize), blockBytes(found.Bavail, found.Bsize), nil
}

func blockBytes(blocks uint64, blockSize int64) int64 {
	return int64(min(blocks, maxSpaceBytes/uint64(max(blockSize, 1)))) * blockSize
}

// Counter is a writer that only counts the bytes.
type Counter int64

func (c *Counter) Write(block []byte) (int, error) {
	*c += Counter(len(block))
	return len(block), nil
}
