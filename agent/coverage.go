//go:build coverage

package main

import (
	"os"
	"runtime/coverage"
	"time"
)

// Write the coverage counters every second. Go normally writes them when a process exits, but the tests kill most services.
func init() {
	go func() {
		for range time.Tick(time.Second) {
			if coverage.WriteCountersDir(os.Getenv("GOCOVERDIR")) != nil {
				return
			}
		}
	}()
}
