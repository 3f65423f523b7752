package image

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

const cgroupDir = "/sys/fs/cgroup/"

// Memory is the memory of a container, in bytes. Both fields are 0 if it has no limit.
type Memory struct {
	Limit int
	Used  int // what the kernel cannot reclaim, which excludes the page cache
}

// cgroupVersions lists where cgroup v2 and v1 keep the limit, and which counters of memory.stat the kernel cannot reclaim.
var cgroupVersions = []struct {
	limit, stat string
	counters    []string
}{
	{"memory.max", "memory.stat", []string{"anon", "shmem", "sock", "pagetables", "kernel_stack", "slab_unreclaimable"}},
	// Version 1 limits sockets separately, and does not tell the kernel's caches from its other memory.
	{"memory/memory.limit_in_bytes", "memory/memory.stat", []string{"rss", "shmem"}},
}

// ReadMemory measures this container. Kubernetes can change the limit while the container runs.
func ReadMemory() Memory { return readMemory(cgroupDir) }

// MemoryLimit returns the container's memory limit in bytes, or 0 if unlimited.
func MemoryLimit() int64 { return int64(ReadMemory().Limit) }

func readMemory(dir string) Memory {
	for _, version := range cgroupVersions {
		text, err := os.ReadFile(dir + version.limit)
		if err != nil {
			continue // Try the other version.
		}
		limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err == nil && limit < 1<<60 {
			return Memory{Limit: limit, Used: sumCounters(dir+version.stat, version.counters...)}
		}
	}
	return Memory{}
}

// NodeAvailableMemory returns how many bytes the Kubernetes node can still provide, or 0 if that is unknown.
func NodeAvailableMemory() int { return sumCounters("/proc/meminfo", "MemAvailable:") << 10 }

func NodeTotalMemory() int { return sumCounters("/proc/meminfo", "MemTotal:") << 10 }

// sumCounters adds up the named numbers in a file of the kernel that has a name and a number on each line.
func sumCounters(path string, names ...string) (sum int) {
	text, _ := os.ReadFile(path) // A sandboxed runtime may lack the file. Callers then go by what Redis reports.
	for line := range strings.Lines(string(text)) {
		if name, rest, _ := strings.Cut(line, " "); slices.Contains(names, name) {
			number, _ := strconv.Atoi(strings.Trim(rest, " kB\n")) // The kernel writes only numbers.
			sum += number
		}
	}
	return sum
}

// ServerEnvironment returns the environment for a Redis process. The container's own variables come last, and so take precedence.
func ServerEnvironment() []string {
	// By default, jemalloc takes new pages rather than split a large free range. New data would then need memory beside the data
	// that it has just replaced. The jemalloc that is bundled with Redis reads the variable with the prefix.
	const reusePages = "MALLOC_CONF=lg_extent_max_active_fit:32"
	return append([]string{reusePages, "JE_" + reusePages}, os.Environ()...)
}
