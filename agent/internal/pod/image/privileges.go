package image

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// tokenParent holds the mount with the pod's Kubernetes token. That mount is read-only, and open to every user. Its parent belongs
// to the container's own file system.
const tokenParent = "/var/run/secrets/kubernetes.io"

// HideToken makes the pod's Kubernetes token, if there is one, unreachable for all users of this container but root.
func HideToken() error {
	if err := os.Chmod(tokenParent, 0o700); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ForbidNewPrivileges sets no_new_privs, so that neither this process nor any descendant gains a privilege from a setuid program
// or from file capabilities. Juju and Pebble do not set it.
func ForbidNewPrivileges() error {
	// The flag belongs to a thread. Go cannot reach all threads in a build with cgo, which only the race detector needs.
	if _, _, errno := syscall.AllThreadsSyscall(syscall.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0); errno != 0 && errno != syscall.ENOTSUP {
		return fmt.Errorf("set no_new_privs: %w", errno)
	}
	return nil
}
