package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// copiedByRoot lists what an operator may copy onto the volume as root.
var copiedByRoot = []string{
	aofDir, legacyAOF, config.Snapshot, filepath.Dir(config.SentinelConf), config.QuorumRecord, config.StandbyEpochFile, damagedDir,
	config.SyncMarker,
}

// isOurs reports whether an entry of the volume's top directory belongs to Redis, Sentinel or the agent. They never write there as
// root, so a new file is covered without being listed. Left out are lost+found, an operator's files, and hidden directories such
// as .snapshot, any of which may be huge.
func isOurs(entry fs.DirEntry) bool {
	info, err := entry.Info()
	isWrittenByUser := err == nil && info.Sys().(*syscall.Stat_t).Uid != 0 && !strings.HasPrefix(entry.Name(), ".")
	return isWrittenByUser || slices.Contains(copiedByRoot, config.DataDir+entry.Name())
}

// walk calls visit for the volume's top directory and all files of ours, except links. name is relative to volume, which no link
// can lead out of, even if the Redis user plants it during the walk.
func walk(visit func(volume *os.Root, name string, isDir bool) error) error {
	volume, err := os.OpenRoot(config.DataDir)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(volume)
	return fs.WalkDir(volume.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || entry.Type() == fs.ModeSymlink: // A directory that cannot be listed has been visited already.
			return nil
		case name == "." || strings.Contains(name, "/") || isOurs(entry):
			return visit(volume, name, entry.IsDir())
		case entry.IsDir():
			return fs.SkipDir
		}
		return nil
	})
}

// FirstInaccessible returns the first file that the current user cannot read and write, if there is one.
func FirstInaccessible() (found string, exists bool) {
	const read, write, enter = 4, 2, 1
	found = filepath.Clean(config.DataDir)
	denied := walk(func(_ *os.Root, name string, isDir bool) error {
		mode := uint32(read | write)
		if isDir {
			mode |= enter
		}
		found = filepath.Join(config.DataDir, name)
		if err := syscall.Access(found, mode); !errors.Is(err, fs.ErrNotExist) { // Redis may have just removed it.
			return err
		}
		return nil
	})
	return found, denied != nil
}

// Chown changes the owner of all files of ours to the named user.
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
	return walk(func(volume *os.Root, name string, _ bool) error {
		_ = volume.Lchown(name, id, group) // Some volumes deny chown even to root. File access is checked separately, by FirstInaccessible.
		return nil
	})
}
