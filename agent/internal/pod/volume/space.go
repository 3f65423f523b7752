package volume

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// CreateReserve allocates config.ReserveFile, whose deletion later frees that much space.
func CreateReserve(bytes int64) error {
	file, err := os.OpenFile(config.ReserveFile, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(file)
	err = syscall.Fallocate(int(file.Fd()), 0, 0, bytes)
	if err == syscall.EOPNOTSUPP { // NFS before 4.2, for example
		_, err = file.Write(make([]byte, bytes))
	}
	if err != nil {
		files.Discard(config.ReserveFile)
		return fmt.Errorf("allocate %s: %w", config.ReserveFile, err)
	}
	return nil
}

// writeErrors are the errno texts of glibc and musl, and the messages of Redis that have none.
var writeErrors = []string{
	": No space left on device", ": Read-only file system", ": Input/output error", ": I/O error", "uota exceeded",
	"hort write", "Can't recover from AOF write error", "unable to write command to disk",
}

// ShowsWriteError reports whether the output of Redis tells of a failed write to the volume.
func ShowsWriteError(output string) bool {
	return slices.ContainsFunc(writeErrors, func(text string) bool { return strings.Contains(output, text) })
}
