package control

import (
	"slices"
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// fullOfHistory returns a unit of an application whose primary is fenced, because 300 MiB of data have filled every volume.
func fullOfHistory(t *testing.T, primary string) *unit {
	u := withFree(t, primary, 31*mib)
	u.Volume.FileBytes, u.Redis.AOFBytes, u.Redis.DatasetMemory = 970*mib, 970*mib, 300*mib
	u.noteMeasurement(300)
	for _, each := range []*topology.Redis{&u.Redis, &u.others.Redis[0], &u.others.Redis[1]} {
		if each.LacksVolume = true; each.IsPrimary() {
			each.Guard = config.StartGuard
		} else {
			each.Priority = config.NotEligible
		}
	}
	return u
}

func suspend(all ...*topology.Redis) {
	for _, each := range all {
		each.AOFEnabled, each.HasSuspendedAOF = false, true
	}
}

func (u *unit) decides(kind Kind) bool {
	first := u.tick(nil)
	u.others.Began, u.others.Ended = u.now, u.now
	return slices.ContainsFunc(append(first.Actions, u.tick(&u.others).Actions...), func(a Action) bool { return a.Kind == kind })
}

func TestAOFIsReplacedOnlyWhileAMajorityKeepsTheData(t *testing.T) {
	for name, each := range map[string]struct {
		change     func(*unit)
		isReplaced bool
	}{
		"all have it":                   {func(*unit) {}, true},
		"all have suspended":            {func(u *unit) { suspend(&u.Redis, &u.others.Redis[0], &u.others.Redis[1]) }, true},
		"the primary has suspended":     {func(u *unit) { suspend(&u.others.Redis[0]) }, true},
		"another has suspended":         {func(u *unit) { suspend(&u.others.Redis[1]) }, true},
		"another has missed writes":     {func(u *unit) { suspend(&u.others.Redis[1]); u.others.Redis[0].Guard = 1 }, false},
		"the primary has no AOF":        {func(u *unit) { u.others.Redis[0].AOFEnabled = false }, false},
		"only another has restarted":    {func(u *unit) { suspend(&u.Redis); u.others.Redis[1].AOFEnabled = false }, false},
		"there are two units":           {func(u *unit) { u.Cluster.Peers = []string{a, b} }, true},
		"the primary of two has no AOF": {func(u *unit) { u.Cluster.Peers, u.others.Redis[0].AOFEnabled = []string{a, b}, false }, false},
		"the data does not fit":         {func(u *unit) { u.Redis.DatasetMemory = 940 * mib; u.noteMeasurement(940) }, false},
		"a rewrite fits":                {func(u *unit) { u.Volume.FreeBytes = 333 * mib }, false},
		"a handover runs":               {func(u *unit) { u.others.Redis[0].IsHandingOver = true }, false},
		"it is still eligible":          {func(u *unit) { u.Redis.Priority = config.Eligible }, false},
		"it is not in sync":             {func(u *unit) { u.Redis.Link = topology.LinkDown }, false},
		"another is down":               {func(u *unit) { u.others.Redis[1] = topology.Redis{Host: c} }, false},
		"another is stopping":           {func(u *unit) { u.others.Redis[1].IsStopping = true }, false},
		"another writes a new file":     {func(u *unit) { u.others.Redis[1].AOFRewriting = true }, false},
		"another has no AOF":            {func(u *unit) { u.others.Redis[1].AOFEnabled = false }, false},
		"the primary lacks writes":      {func(u *unit) { u.others.Redis[0].HasDiskError = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			u := fullOfHistory(t, b)
			each.change(u)
			if u.decides(ReplaceAOF) != each.isReplaced {
				t.Errorf("replaced: %t", !each.isReplaced)
			}
		})
	}
	if fullOfHistory(t, a).decides(ReplaceAOF) {
		t.Error("the primary replaces its AOF")
	}
}

func TestFullReplicaSlowsWritesOnlyAtTheStartOfAMeasurement(t *testing.T) {
	u := fullOfHistory(t, b)
	u.memory.volume.rewrite.sample = sample{}
	if !u.decides(MeasureData) {
		t.Fatal("the data is not measured")
	}
	if u.Redis.Saving = true; !u.decides(SlowWrites) {
		t.Error("writes are not slowed")
	}
	if u.now = u.now.Add(maxSlowMeasurement); u.decides(SlowWrites) {
		t.Error("writes are still slowed")
	}
}

func TestRestartedReplicaReplacesItsAOFOnlyWhileThePrimaryKeepsTheData(t *testing.T) {
	for name, each := range map[string]struct {
		change  func(u *unit, primary, other *topology.Redis)
		keepers []string // nil if it waits
	}{
		"the others are current":    {func(*unit, *topology.Redis, *topology.Redis) {}, []string{b, c}},
		"both have restarted":       {func(_ *unit, _, other *topology.Redis) { other.AOFEnabled = false }, []string{b}},
		"no unit is current":        {func(_ *unit, primary, other *topology.Redis) { primary.AOFEnabled, other.AOFEnabled = false, false }, nil},
		"two units that are fenced": {func(u *unit, _, _ *topology.Redis) { u.Cluster.Peers = []string{a, b} }, []string{b}},
		"two units that write on":   {func(u *unit, primary, _ *topology.Redis) { u.Cluster.Peers, primary.Guard = []string{a, b}, 0 }, []string{b}},
	} {
		t.Run(name, func(t *testing.T) {
			u := fullOfHistory(t, b)
			u.Redis.AOFEnabled = false
			each.change(u, &u.others.Redis[0], &u.others.Redis[1])
			keepers, _ := Keepers(u.Cluster, &u.Redis, &u.others)
			if isReplaced := u.decides(ReplaceAOF); isReplaced != (each.keepers != nil) || isReplaced && !slices.Equal(keepers, each.keepers) {
				t.Errorf("replaced: %t, kept by %q", isReplaced, keepers)
			}
		})
	}
}

func TestSuspendedAOFOfAReplicaIsCurrentUntilWritesMayHaveResumed(t *testing.T) {
	for name, change := range map[string]func(*unit){
		"the fence is lifted":   func(u *unit) { u.others.Redis[0].Guard = 1 },
		"the link is down":      func(u *unit) { u.Redis.Link = topology.LinkDown },
		"the primary is silent": func(u *unit) { u.others.Redis[0] = topology.Redis{Host: b} },
	} {
		t.Run(name, func(t *testing.T) {
			u := fullOfHistory(t, b)
			u.others.Redis[1] = topology.Redis{Host: c}
			u.decides(SuspendAOF)
			u.Volume.FileBytes, u.Volume.FreeBytes = 986*mib, 15*mib
			if !u.decides(SuspendAOF) {
				t.Fatal("the AOF is not suspended")
			}
			suspend(&u.Redis)
			if u.decides(ReplaceAOF); !u.memory.HasSuspendedAOF() {
				t.Error("behind the fence, the files do not count as current")
			}
			change(u)
			if u.decides(ReplaceAOF); u.memory.HasSuspendedAOF() {
				t.Error("the files still count as current")
			}
		})
	}
}

func TestAOFIsSuspendedOnlyIfItGrowsBehindTheFence(t *testing.T) {
	for name, each := range map[string]struct {
		change      func(*unit)
		isSuspended bool
	}{
		"keys expire":            {func(*unit) {}, true},
		"another file has grown": {func(u *unit) { u.Volume.FileBytes = 970 * mib }, false},
		"there is room left":     {func(u *unit) { u.Volume.FreeBytes = 16 * mib }, false},
		"it is not fenced":       {func(u *unit) { u.Redis.Guard = 1 }, false},
		"a write has failed":     {func(u *unit) { u.Redis.HasDiskError = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			u := fullOfHistory(t, a)
			u.tick(nil)
			u.Volume.FileBytes, u.Volume.FreeBytes = 986*mib, 15*mib
			each.change(u)
			if u.decides(SuspendAOF) != each.isSuspended {
				t.Errorf("suspended: %t", !each.isSuspended)
			}
		})
	}
}
