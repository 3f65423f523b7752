package supervisor

import (
	"fmt"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/pod/volume"
	"pod-agent/internal/util/files"
)

// The backlog counts against maxmemory, so it is capped at maxmemory divided by this value.
const backlogsInMaxMemory = 8

// backlogBytes returns a value for repl-backlog-size: 1/16 of the container's memory limit, clamped to a fixed range. If the
// container has no limit, the size of the data files is used instead.
func backlogBytes() int64 {
	const mib = 1 << 20
	minimum, maximum := int64(64*mib), int64(512*mib)
	size := (volume.AOFSize() + files.Size(config.Snapshot)) / 16
	if limit := image.MemoryLimit(); limit > 0 {
		minimum, size = 8*mib, limit/16
	}
	return min(max(size, minimum), maximum)
}

// replicationBuffers returns the redis.conf lines that size the replication backlog and the replica output buffer. The output
// buffer limits how far a replica may lag before it is disconnected, and does not count against maxmemory. Redis allocates both
// buffers on demand.
func replicationBuffers() []string {
	size := backlogBytes()
	return []string{
		fmt.Sprintf("repl-backlog-size %d", size),
		fmt.Sprintf("client-output-buffer-limit replica %d %d 120", 4*size, 2*size),
	}
}

// backlogBytesWithin is like backlogBytes, but leaves room for the data within maxMemory, unless that is 0.
func backlogBytesWithin(maxMemory int) int {
	if maxMemory == 0 {
		return int(backlogBytes())
	}
	return min(int(backlogBytes()), max(1, maxMemory/backlogsInMaxMemory))
}
