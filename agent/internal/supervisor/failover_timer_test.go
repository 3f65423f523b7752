package supervisor

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pod-agent/internal/pod/status"
	"pod-agent/internal/topology"
)

func TestFailoverIsTimedFromLastReply(t *testing.T) {
	const (
		down        = "+sdown master app old 6379"
		up          = "-sdown master app old 6379"
		replicaDown = "+sdown slave other:6379 other 6379 @ app old 6379"
		try         = "+try-failover master app old 6379"
		promoted    = "+promoted-slave slave new:6379 new 6379 @ app old 6379"
		switched    = "+switch-master app former 6379 old 6379"
	)
	for name, each := range map[string]struct {
		lines     []string // one each second
		recorded  string
		isStandby bool
		wantMS    int64
	}{
		"answer in time":           {[]string{down, try, promoted}, "old", false, 4300},
		"answer after the switch":  {[]string{down, try, promoted}, "new", false, 4000},
		"second attempt":           {[]string{down, try, try, promoted}, "new", false, 5000},
		"after a lost election":    {[]string{down, try, switched, try, promoted}, "new", false, 1000},
		"primary has recovered":    {[]string{down, up, try, promoted}, "new", false, 1000},
		"only a replica is down":   {[]string{replicaDown, try, promoted}, "new", false, 1000},
		"standby's primary serves": {[]string{down, try, promoted}, "new", true, 1000},
	} {
		synctest.Test(t, func(t *testing.T) {
			events := make(chan loggedEvent, 1)
			defer close(events)
			var found []int64
			go timeFailovers(events, func() (topology.Sentinel, bool) {
				return topology.Sentinel{Recorded: each.recorded, PongAgeMS: 3300, DownAfterMS: 2000}, each.isStandby
			}, func(f status.Failover) { found = append(found, f.TookMS) })
			read := readEvents(events)
			for _, line := range each.lines {
				read("7:X 01 Jan 2027 10:00:00.000 # " + line[:4])
				read(line[4:] + "\n")
				time.Sleep(time.Second)
			}
			synctest.Wait()
			if !slices.Equal(found, []int64{each.wantMS}) {
				t.Errorf("%s: recorded %v ms, want %d", name, found, each.wantMS)
			}
		})
	}
}
