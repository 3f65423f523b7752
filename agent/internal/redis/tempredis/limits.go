package tempredis

import (
	"fmt"
	"os"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/util/errlog"
	"pod-agent/internal/util/files"
	"pod-agent/internal/util/poll"
)

// Percentage of the container's memory that a temporary Redis may use. The rest is left for Sentinel and the agent, and as a
// margin because memory use is only checked periodically.
const memoryPercent = 85

// MemoryBudget returns how many bytes a temporary Redis may use in this container, or 0 if unlimited.
func MemoryBudget() int64 { return image.MemoryLimit() * memoryPercent / 100 }

// EnforceLimits watches the temporary Redis until it exits, and kills it if memory or disk space runs low. Otherwise an OOM kill
// would hit the whole container, or a full volume would make the unit's real Redis refuse writes.
func (s *Server) EnforceLimits(spareBytes int64) {
	for budget := MemoryBudget(); !poll.IsClosed(s.exited); time.Sleep(poll.Fast) {
		if budget > 0 && residentBytes(s.process.Pid) > budget {
			s.abort(errlog.ResourceError("the data needs more than %d MiB of memory, %d%% of the container's limit", budget>>20, memoryPercent))
		}
		if _, free, err := files.Space(config.DataDir); err == nil && free < spareBytes {
			s.abort(errlog.ResourceError("the volume has less than %d MiB free while a helper Redis works on the data", spareBytes>>20))
		}
	}
}

// abort kills the server and stores the reason, which the Failure method later returns.
func (s *Server) abort(reason error) {
	s.abortReason.Store(&reason)
	s.kill()
}

// residentBytes returns the RSS of a process, or 0 if it has exited.
func residentBytes(pid int) int64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid)) // It is empty if the process has exited.
	var all, resident int64
	_, _ = fmt.Sscan(string(text), &all, &resident) // 0 on failure
	return resident * int64(os.Getpagesize())
}
