package image

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
)

const cgroupDir = "/sys/fs/cgroup/"

// Memory is the memory of a container, in bytes. All fields are 0 if it has no limit.
type Memory struct {
	Limit   int
	Used    int // what the kernel cannot reclaim, which excludes the page cache
	Sockets int // the part of Used that is in socket buffers
	// Uncertain may be in use besides: the lag of the kernel's counters, and dirty pages, which the multi-generational LRU may
	// not write back before it kills the container.
	Uncertain int
}

// cgroupVersions lists where cgroup v2 and v1 keep the limit, and which counters of memory.stat the kernel cannot reclaim.
var cgroupVersions = []struct {
	limit, stat     string
	counters, dirty []string
}{
	{"memory.max", "memory.stat", []string{"anon", "shmem", "sock", "pagetables", "kernel_stack", "slab_unreclaimable"},
		[]string{"file_dirty", "file_writeback"}},
	// Version 1 limits sockets separately, and does not tell the kernel's caches from its other memory. It does not
	// throttle a cgroup's writers, so dirty pages could take all free memory and leave no fork a chance.
	{"memory/memory.limit_in_bytes", "memory/memory.stat", []string{"rss", "shmem"}, nil},
}

// statLagBytes is by how much memory.stat may lag for each CPU of the node.
const statLagBytes = 256 << 10

// nodeCPUs counts the CPUs of the node, including those that this container may not use.
var nodeCPUs = sync.OnceValue(func() int {
	text, _ := os.ReadFile("/proc/stat") // A sandboxed runtime may lack the file.
	return strings.Count(string(text), "\ncpu")
})

// ReadMemory measures this container. Kubernetes can change the limit while the container runs.
func ReadMemory() Memory { return readMemory(cgroupDir, nodeCPUs()) }

// MemoryLimit returns the container's memory limit in bytes, or 0 if unlimited.
func MemoryLimit() int64 { return int64(ReadMemory().Limit) }

func readMemory(dir string, cpus int) Memory {
	for _, version := range cgroupVersions {
		text, err := os.ReadFile(dir + version.limit)
		if err != nil {
			continue // Try the other version.
		}
		limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err == nil && limit < 1<<60 {
			sum := readCounters(dir + version.stat)
			lag := min(cpus*statLagBytes, limit/8)
			return Memory{Limit: limit, Used: sum(version.counters...), Sockets: sum("sock"), Uncertain: lag + sum(version.dirty...)}
		}
	}
	return Memory{}
}

// NodeAvailableMemory returns how many bytes the Kubernetes node can still provide, or 0 if that is unknown.
func NodeAvailableMemory() int { return readCounters("/proc/meminfo")("MemAvailable:") << 10 }

func NodeTotalMemory() int { return readCounters("/proc/meminfo")("MemTotal:") << 10 }

// readCounters reads a file of the kernel that has a name and a number on each line. The result adds up the named numbers.
func readCounters(path string) func(names ...string) int {
	text, _ := os.ReadFile(path) // A sandboxed runtime may lack the file. Callers then go by what Redis reports.
	return func(names ...string) (sum int) {
		for line := range strings.Lines(string(text)) {
			if name, rest, _ := strings.Cut(line, " "); slices.Contains(names, name) {
				number, _ := strconv.Atoi(strings.Trim(rest, " kB\n")) // The kernel writes only numbers.
				sum += number
			}
		}
		return sum
	}
}

// ServerEnvironment returns the environment for a Redis process. The container's own variables come last, and so take precedence.
func ServerEnvironment() []string {
	// By default, jemalloc takes new pages rather than split a large free range. New data would then need memory beside the data
	// that it has just replaced. The jemalloc that is bundled with Redis reads the variable with the prefix.
	const reusePages = "MALLOC_CONF=lg_extent_max_active_fit:32"
	return append([]string{reusePages, "JE_" + reusePages}, os.Environ()...)
}
