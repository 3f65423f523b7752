package memory

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/status"
)

func TestCapacityIgnoresALoweredMaxMemory(t *testing.T) {
	for _, each := range []struct {
		status                 status.Memory
		maxMemory, limit, want int
	}{
		{status.Memory{}, 600, 1000, 600},
		{status.Memory{IsLowered: true}, 400, 1000, 600},
		{status.Memory{IsManual: true}, 400, 1000, 400},
		{status.Memory{IsManual: true}, 0, 1000, 1000},
		{status.Memory{}, 0, 0, 0},
	} {
		if got := capacity(each.status, config.MaxMemory{Percent: 60}, each.maxMemory, each.limit); got != each.want {
			t.Errorf("%+v: got %d", each, got)
		}
	}
}
