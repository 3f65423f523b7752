package backup

import (
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// A dry run verifies a backup without replacing any data. It may run unattended, so it aborts when a real restore starts, or when
// the live Redis needs the memory or disk space.

const (
	dryRunCheckInterval = 100 * time.Millisecond
	// How long to wait for an aborted dry run to remove its files and exit.
	dryRunExitTimeout = 10 * time.Second
	// Percentage of the Kubernetes node's memory that a dry run must leave available. Otherwise a dry run in a container with
	// no memory limit could make the kubelet evict pods.
	spareNodeMemoryPercent = 10
	// The dry run aborts above this share of the container's memory limit, because an OOM kill would also kill Sentinel.
	maxContainerMemoryPercent = 90
)

// watchDryRun aborts the dry run if memory or disk space runs low, or if the charm disconnects. It aborts by exiting this process,
// which also kills the temporary Redis.
func watchDryRun(request RestoreRequest, caller io.Writer) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		for poll.Wait(stopped, dryRunCheckInterval) {
			if err := errlog.Join(checkHeadroom(request, 0, 0), checkContainerMemory(), checkCaller(caller)); err != nil {
				files.Discard(replayDir, config.RestoreIncoming)
				errlog.Exit(err)
			}
		}
	}()
	// If the goroutine is already aborting, this send blocks until the process exits. That is intended: Restore would otherwise
	// report a misleading error about the files that the goroutine has just removed.
	return func() { stopped <- struct{}{} }
}

// checkCaller returns an error if the charm has disconnected. It tests the connection by sending a newline, which the charm
// ignores. A read could not detect the disconnect once all input has been consumed.
func checkCaller(caller io.Writer) error {
	connection, isSocket := caller.(net.Conn)
	if !isSocket {
		return nil
	}
	err := connection.SetWriteDeadline(time.Now().Add(dryRunCheckInterval))
	if err == nil {
		_, err = connection.Write([]byte{'\n'})
	}
	if err != nil && !os.IsTimeout(err) {
		return fmt.Errorf("the dry run was cancelled: %w", err)
	}
	return nil
}

// checkHeadroom returns an error if using the given extra memory and disk space would leave too little for Redis.
func checkHeadroom(request RestoreRequest, memoryBytes, diskBytes int64) error {
	_, free, err := files.Space(config.DataDir)
	if err != nil {
		return err
	}
	if needed := diskBytes + request.ReservedBytes + spareBytes; free < needed {
		return errlog.ResourceError("the volume has %d MiB free, %d are needed to leave room for Redis", free>>20, needed>>20)
	}
	total, available := int64(image.NodeTotalMemory()), int64(image.NodeAvailableMemory())
	if needed := memoryBytes + total*spareNodeMemoryPercent/100; available < needed {
		return errlog.ResourceError("the node has %d MiB of memory available, %d are needed to leave room for Redis", available>>20, needed>>20)
	}
	return nil
}

// checkContainerMemory returns an error if the container is close to its memory limit. Limiting the temporary Redis is not enough,
// because redis-check-rdb and continuous backup use memory in the same container.
func checkContainerMemory() error {
	if found := image.ReadMemory(); found.Used > found.Limit/100*maxContainerMemoryPercent {
		return errlog.ResourceError("the sentinel container uses %d MiB of memory, and is limited to %d", found.Used>>20, found.Limit>>20)
	}
	return nil
}

// awaitEndOfDryRun waits until config.BackupPort is free. A dry run that was just cancelled may still be listening on that port.
func awaitEndOfDryRun(c *config.Cluster) error {
	return poll.Retry(dryRunExitTimeout, poll.Fast, func() error {
		port, err := openBackupPort(c)
		if err == nil {
			files.CloseQuietly(port)
		}
		return err
	})
}
