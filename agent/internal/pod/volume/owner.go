package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"pod-agent/internal/config"
)

// walk calls visit for all files of Redis and Sentinel on the volume.
func walk(visit func(path string, isDir bool) error) error {
	if err := visit(config.DataDir, true); err != nil {
		return err
	}
	for _, name := range []string{"appendonlydir", "appendonly.aof", "dump.rdb", "damaged-log", "sentinel"} {
		err := filepath.WalkDir(config.DataDir+name, func(path string, entry fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return visit(path, err != nil || entry.IsDir())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// FirstInaccessible returns the first file that the current user cannot read and write.
func FirstInaccessible() (found string, exists bool) {
	const read, write, enter = 4, 2, 1
	denied := walk(func(path string, isDir bool) error {
		mode := uint32(read | write)
		if isDir {
			mode |= enter
		}
		found = strings.TrimRight(path, "/")
		return syscall.Access(path, mode)
	})
	if denied == nil {
		return "", false
	}
	return found, true
}

// Chown changes the owner of the Redis and Sentinel files to the named user.
func Chown(name string) error {
	owner, err := user.Lookup(name)
	if err != nil {
		return err
	}
	id, idErr := strconv.Atoi(owner.Uid)
	group, groupErr := strconv.Atoi(owner.Gid)
	if err := errors.Join(idErr, groupErr); err != nil {
		return fmt.Errorf("read the IDs of %s: %w", name, err)
	}
	return walk(func(path string, _ bool) error {
		_ = os.Lchown(path, id, group) // Some volumes deny chown even to root. File access is checked separately, by FirstInaccessible.
		return nil
	})
}
