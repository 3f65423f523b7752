package main

import (
	"encoding/json"
	"os"
	"strconv"
)

// The progress of a dump has two estimates, and the larger one counts. Redis reports the share of keys that it has written, but
// only after each 1024 keys, which says little if the values are large. The dump knows the share of the data's memory that it has
// received as bytes, which is too low if the values are small or compress well.

// Holds the percent by bytes of the dump that runs in this pod.
const progressFile = liveDir + "dump-progress"

// Measure is the reply of the command measure.
type Measure struct {
	Bytes   int `json:"bytes"`
	Percent int `json:"percent"`
}

// measure prints the data size, from which the charm derives the part size of an upload, and the progress of a dump.
func measure(cluster *Cluster, _ []string) error {
	// Without a running dump the progress is 100: Redis has sent everything, but the end may still be in transit.
	found := Measure{Percent: 100}
	// The file is read first: a dump that ends meanwhile removes it.
	byBytes := percentByBytes()
	for _, info := range askAll(cluster.Peers, func(host string) Info { return cluster.redis(host).info("default") }) {
		found.Bytes = max(found.Bytes, info.number("used_memory"))
		if info.isBeingDumped() {
			found.Percent = max(byBytes, info.percentByKeys())
		}
	}
	return json.NewEncoder(os.Stdout).Encode(found)
}

// percentByKeys is 0 while a dump waits for its turn: the field then describes another child, which rewrites the append-only file.
func (i Info) percentByKeys() int {
	if i["rdb_bgsave_in_progress"] != "1" {
		return 0
	}
	return i.number("current_fork_perc")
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

// Progress counts the bytes of a dump, and keeps progressFile up to date.
type Progress struct{ bytes, expectedBytes, percent int }

func startProgress(source Node) *Progress {
	progress := &Progress{expectedBytes: source.info("memory").number("used_memory_dataset")}
	progress.record(0)
	return progress
}

func (p *Progress) Write(block []byte) (int, error) {
	p.bytes += len(block)
	if p.expectedBytes > 0 {
		if percent := min(99, 100*p.bytes/p.expectedBytes); percent > p.percent {
			p.record(percent)
		}
	}
	return len(block), nil
}

func (p *Progress) record(percent int) {
	p.percent = percent
	// A backup does not fail for lack of a figure.
	_ = writeAtomic(progressFile, strconv.Itoa(percent))
}

func (p *Progress) end() {
	// The next dump overwrites a file that stays.
	_ = os.Remove(progressFile)
}
