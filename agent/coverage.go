//go:build coverage

package main

import (
	"os"
	"runtime/coverage"
	"time"
)

// Go writes coverage counters when a process exits, but tests kill most services. `make coverage` writes them every second.
func init() {
	go func() {
		for range time.Tick(time.Second) {
			if coverage.WriteCountersDir(os.Getenv("GOCOVERDIR")) != nil {
				return
			}
		}
	}()
}
