package playback

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/image"
	"pod-agent/internal/node"
	"pod-agent/internal/poll"
)

// How large the data get shows only while the stream is played. So the helper is watched, and ended before it harms the Redis
// beside it: at its memory limit the kernel kills the whole container, and on a full volume Redis refuses writes.

// The rest of the container's memory is for the agent, and for what the helper takes between two looks.
const memoryPercent = 85

// watchRoom returns when the helper has exited.
func watchRoom(ctx context.Context, c *config.Cluster, h *helper, spareBytes int64) {
	limit := image.MemoryLimit()
	var serving atomic.Int64
	if limit > 0 {
		// In its own goroutine, so that a Redis that is slow to answer does not leave the helper unwatched.
		go watchServing(ctx, c, h, &serving)
	}
	for ; !h.hasExited(); time.Sleep(poll.Fast) {
		if room := limit*memoryPercent/100 - serving.Load(); limit > 0 && residentBytes(h.process.Pid) > room {
			h.refuse(fmt.Errorf("the data of that time need more than the %d MiB of memory that are free beside Redis, of %d",
				max(room, 0)>>20, limit>>20))
		}
		var volume syscall.Statfs_t
		if syscall.Statfs(config.DataDir, &volume) == nil && int64(volume.Bavail)*volume.Bsize < spareBytes {
			h.refuse(fmt.Errorf("the volume has less than %d MiB free while the writes are played back", spareBytes>>20))
		}
	}
}

// watchServing notes the resident memory of the Redis that serves, until the helper has exited.
func watchServing(ctx context.Context, c *config.Cluster, h *helper, bytes *atomic.Int64) {
	for ; !h.hasExited(); time.Sleep(time.Second) {
		// Without an answer the last figure stays.
		if info, err := node.LocalRedis(c).Info(ctx, node.Memory); err == nil {
			bytes.Store(int64(info.ResidentMemory))
		}
	}
}

// residentBytes is 0 for a process that has exited.
func residentBytes(pid int) int64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0
	}
	var all, resident int64
	_, _ = fmt.Sscan(string(text), &all, &resident) // 0 on failure
	return resident * int64(os.Getpagesize())
}
