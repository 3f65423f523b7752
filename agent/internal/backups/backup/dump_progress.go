package backup

import (
	"context"
	"os"
	"strconv"

	"pod-agent/internal/config"
	"pod-agent/internal/util/files"
)

// The progress of a dump is the larger of two estimates, because each can be too low:
//   - The share of keys written. Redis updates it only every 1024 keys, so it lags if the values are large.
//   - The bytes received, divided by the dataset's memory. Small or compressible values take far less space in an RDB file.

// progressFile holds the estimated progress of this pod's running dump, in percent: bytes received over dataset size in memory.
const progressFile = config.LiveDir + "dump-progress"

// uploadFile holds the exact progress instead, while a complete file is uploaded from the volume.
const uploadFile = config.LiveDir + "upload-progress"

// Measurement is the result of Measure.
type Measurement struct {
	Bytes   int `json:"bytes"`
	Percent int `json:"percent"`
}

// Measure returns the size of the data and the progress of the running dump. The charm uses the size to choose the part size of
// its multipart upload.
func Measure(ctx context.Context, c *config.Cluster) Measurement {
	// Default to 100%. If no server is still dumping, the whole RDB file has been sent, although the upload may still be running.
	found := Measurement{Percent: 100}
	// Read the progress file before querying Redis, because a dump that finishes during the query removes the file.
	byBytes := readPercent(progressFile)
	if files.Exists(uploadFile) {
		found.Percent = readPercent(uploadFile)
	}
	for _, info := range queryInfos(ctx, c, c.Peers) {
		found.Bytes = max(found.Bytes, info.UsedMemory)
		if info.IsBeingDumped() {
			found.Percent = byBytes
			if info.Saving { // Until then, current_fork_perc may describe an AOF rewrite.
				found.Percent = max(byBytes, info.ForkPercent)
			}
		}
	}
	return found
}

// readPercent returns the progress in a file, or 0 if the dump runs in another pod.
func readPercent(path string) int {
	text, _ := os.ReadFile(path)
	percent, _ := strconv.Atoi(string(text)) // 0 if either fails
	return percent
}

// progress counts the bytes of a dump, and keeps a file of its progress up to date.
type progress struct {
	path                          string
	bytes, expectedBytes, percent int
}

func startProgress(expectedBytes int) *progress {
	p := &progress{path: progressFile, expectedBytes: expectedBytes}
	p.end()
	p.record(0)
	return p
}

func (p *progress) startUpload(fileBytes int) {
	*p = progress{path: uploadFile, expectedBytes: fileBytes}
	p.record(0)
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
	// Progress is best effort.
	_ = files.WriteAtomic(p.path, strconv.Itoa(percent))
}

func (p *progress) end() {
	// Ignore errors, because a file may not exist, and the next dump tries again.
	_, _ = os.Remove(progressFile), os.Remove(uploadFile)
}
