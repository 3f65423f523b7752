package clientmemory

import (
	"testing"

	"pod-agent/internal/failover/topology"
)

func TestBoundFollowsData(t *testing.T) {
	const mib, limit = 1 << 20, 640
	for _, each := range []struct {
		name                           string
		maxMemory, used, clients, want int
	}{
		{"an empty Redis stays below maxmemory", 384, 0, 0, 340},
		{"data lowers the bound", 384, 100, 0, 250},
		{"buffers do not lower the bound", 384, 300, 200, 250},
		{"a full Redis keeps a quarter of the limit", 384, 384, 0, 170},
		{"a lagging replica lowers the bound further", 384, 540, 0, 60},
		{"a small maxmemory leaves more", 64, 64, 0, 380},
		{"a large maxmemory leaves less", 576, 576, 0, 40},
		{"without maxmemory, free memory decides", 0, 340, 0, 200},
		{"above the limit, maxmemory does not count", 2000, 340, 0, 200},
		{"the bound is never 0, which would turn it off", 0, 700, 0, 20},
	} {
		info := topology.Info{MaxMemory: each.maxMemory * mib, UsedMemory: each.used * mib, ClientMemory: each.clients * mib}
		if got := bound(limit*mib, info); got != each.want*mib {
			t.Errorf("%s: got %d MiB, want %d", each.name, got/mib, each.want)
		}
	}
}
