// Package files has the file operations that several packages need.
package files

import (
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

// Loops write the same reports and remove the same files.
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

// WriteDurably is WriteAtomic for a text that must survive a loss of power.
func WriteDurably(path, text string) error {
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		return err
	}
	if err := Flush(path + ".new"); err != nil {
		return err
	}
	if err := os.Rename(path+".new", path); err != nil {
		return err
	}
	return Flush(filepath.Dir(path))
}

// RemoveDurably removes a file, if it exists, so that it is still gone after a loss of power.
func RemoveDurably(path string) error {
	if err := os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return Flush(filepath.Dir(path))
}

// WriteReport replaces a file with a value in JSON, for the charm. No work depends on a report, so a failure is only logged.
func WriteReport(path string, report any) {
	text, err := json.Marshal(report)
	if err == nil {
		err = WriteAtomic(path, string(text))
	}
	failures.Note(err, "files: a report cannot be written for the charm", "path", path)
}

// ReadIfExists returns the text of a file; that of a missing file is empty.
func ReadIfExists(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

// Discard removes files and directories, if they exist. A failure is only logged.
func Discard(paths ...string) {
	for _, path := range paths {
		failures.Note(os.RemoveAll(path), "files: a file cannot be removed", "path", path)
	}
}

// Exists returns whether there is an entry at path, even a broken link.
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

// Flush syncs a file to disk. A missing file is not an error.
func Flush(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer Release(file)
	if err := syscall.Fdatasync(int(file.Fd())); err != nil {
		return fmt.Errorf("fdatasync %s: %w", path, err)
	}
	return nil
}

// Release closes a file or connection that has nothing left to write.
func Release(open io.Closer) {
	_ = open.Close() // Its work has succeeded or failed by now, and this error changes neither.
}

// Space returns the size and the free bytes of the file system that has a directory.
func Space(dir string) (size, free int64, err error) {
	var found syscall.Statfs_t
	if err := syscall.Statfs(dir, &found); err != nil {
		return 0, 0, fmt.Errorf("measure the free space of %s: %w", dir, err)
	}
	return int64(found.Blocks) * found.Bsize, int64(found.Bavail) * found.Bsize, nil
}
