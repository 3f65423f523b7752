package status

import (
	"encoding/json"
	"os"
	"syscall"

	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
)

// File is the path of a status of type T, in JSON.
type File[T any] string

var failures errlog.Log

// Read returns the status, which is the zero value if there is no file.
func (f File[T]) Read() (T, error) { return files.ReadJSON[T](string(f)) }

// Update changes the status, and replaces one that cannot be read. It logs a failure, so most callers can go on regardless.
func (f File[T]) Update(change func(*T)) (isStored bool) {
	err := f.update(change)
	failures.Record(err, "status: it cannot be written for the charm", "path", string(f))
	return err == nil
}

func (f File[T]) update(change func(*T)) error {
	// Several processes may write a status. Whoever can open the lock can hold it, so it is a private file.
	lock, err := os.OpenFile(string(f)+".lock", os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(lock)
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	found, readErr := f.Read()
	failures.Record(readErr, "status: it cannot be read, and is replaced", "path", string(f))
	before, _ := json.Marshal(found) // An error recurs below.
	change(&found)
	after, err := json.Marshal(found)
	if err != nil || readErr == nil && string(after) == string(before) {
		return err
	}
	return files.WriteAtomic(string(f), string(after))
}
