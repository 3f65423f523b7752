package image

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// ShareExecutable replaces the file own with a link to the file shared, so that the kernel caches one copy for the pod. Root runs
// that file, so only root and the charm's user may be able to change it. After an error, own stays as it is.
func ShareExecutable(own, shared string, charmUID uint32) error {
	for _, path := range []string{filepath.Dir(shared), shared} {
		var stat syscall.Stat_t
		// The mode of a symbolic link lets everyone write. Access also fails on a noexec mount.
		if err := cmp.Or(syscall.Lstat(path, &stat), unix.Access(path, unix.X_OK)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		} else if stat.Uid != 0 && stat.Uid != charmUID || stat.Mode&0o777 != 0o755 {
			return fmt.Errorf("%s has the owner %d and the mode %o", path, stat.Uid, stat.Mode&0o777)
		}
	}
	// An interrupted hook or a power loss may have left an incomplete file.
	wanted, ownErr := checksum(own)
	if found, err := checksum(shared); ownErr != nil || err != nil || found != wanted {
		return cmp.Or(ownErr, err, fmt.Errorf("%s differs from %s", shared, own))
	}
	if err := os.Symlink(shared, own+".new"); err != nil {
		return err
	}
	return os.Rename(own+".new", own)
}

func checksum(path string) (uint32, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	sum := crc32.NewIEEE()
	_, err = io.Copy(sum, file)
	return sum.Sum32(), errors.Join(err, file.Close())
}
