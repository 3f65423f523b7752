package image

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// restrictedModes are the modes of the directories that Juju and Kubernetes leave open to every user.
var restrictedModes = map[string]fs.FileMode{
	// The mount with the pod's Kubernetes token is read-only, but its parent belongs to the container's own file system.
	"/var/run/secrets/kubernetes.io": 0o700,
	// A user who can write to this directory can replace Pebble's socket, and receive the charm's passwords and keys.
	"/charm/container": 0o755,
}

// Restrict keeps all users of this container but root away from the Kubernetes token and the directory of Pebble's socket.
func Restrict() (failures error) {
	for path, mode := range restrictedModes {
		if err := os.Chmod(path, mode); !errors.Is(err, fs.ErrNotExist) {
			failures = errors.Join(failures, err)
		}
	}
	return failures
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
