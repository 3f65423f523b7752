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

// writeErrors are the log messages of Redis and Valkey for a failed write of the AOF, or of the file of a full sync.
var writeErrors = []string{
	"Can't open the append-only file",
	"Can't recover from AOF write error",
	"Can't persist AOF for fsync error",
	"Replica was unable to write command to disk",
	"Opening the temp file needed for",
	"Write error or short write writing to the DB dump file",
	"Failed trying to sync the temp DB",
	"Failed trying to rename the temp DB",
}

// ShowsWriteError reports whether the output of Redis tells of a failed write to the volume.
func ShowsWriteError(output string) bool {
	return slices.ContainsFunc(writeErrors, func(text string) bool { return strings.Contains(output, text) })
}
