package backup

import (
	"context"
	"os"
	"strconv"

	"pod-agent/internal/config"
	"pod-agent/internal/failover/topology"
	"pod-agent/internal/redis/node"
	"pod-agent/internal/util/files"
)

// The progress of a dump has two estimates, and the larger one counts. Redis reports the share of keys that it has written, but
// only after each 1024 keys, which says little if the values are large. The dump knows the share of the data's memory that it has
// received as bytes, which is too low if the values are small or compress well.

// Holds the percent by bytes of the dump that runs in this pod.
const progressFile = config.LiveDir + "dump-progress"

// Measurement is the result of Measure.
type Measurement struct {
	Bytes   int `json:"bytes"`
	Percent int `json:"percent"`
}

// Measure returns the data size, from which the charm derives the part size of an upload, and the progress of a dump.
func Measure(ctx context.Context, c *config.Cluster) Measurement {
	// Without a running dump the progress is 100: Redis has sent everything, but the end may still be in transit.
	found := Measurement{Percent: 100}
	// The file is read first: a dump that ends meanwhile removes it.
	byBytes := percentByBytes()
	for _, info := range askInfos(ctx, c, c.Peers, node.DefaultSections) {
		found.Bytes = max(found.Bytes, info.UsedMemory)
		if info.IsBeingDumped() {
			found.Percent = max(byBytes, percentByKeys(info))
		}
	}
	return found
}

// percentByKeys is 0 while a dump waits for its turn: the field then describes another child, which rewrites the append-only file.
func percentByKeys(info topology.Info) int {
	if !info.Saving {
		return 0
	}
	return info.ForkPercent
}

// percentByBytes is 0 if the dump runs in another pod.
func percentByBytes() int {
	text, err := os.ReadFile(progressFile)
	if err != nil {
		return 0
	}
	percent, _ := strconv.Atoi(string(text)) // 0 on failure
	return percent
}

// progress counts the bytes of a dump, and keeps progressFile up to date.
type progress struct{ bytes, expectedBytes, percent int }

func startProgress(ctx context.Context, source node.Redis) *progress {
	memory, _ := source.Info(ctx, node.Memory) // A backup does not fail for lack of a figure.
	p := &progress{expectedBytes: memory.DatasetMemory}
	p.record(0)
	return p
}

func (p *progress) Write(block []byte) (int, error) {
	p.bytes += len(block)
	if p.expectedBytes > 0 {
		if percent := min(99, 100*p.bytes/p.expectedBytes); percent > p.percent {
			p.record(percent)
		}
	}
	return len(block), nil
}

func (p *progress) record(percent int) {
	p.percent = percent
	// A backup does not fail for lack of a figure.
	_ = files.WriteAtomic(progressFile, strconv.Itoa(percent))
}

func (p *progress) end() {
	// The next dump overwrites a file that stays.
	_ = os.Remove(progressFile)
}
