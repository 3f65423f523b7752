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
	for _, each := range []*topology.Redis{&u.Redis, &u.others.Redis[0], &u.others.Redis[1]} {
		if each.LacksVolume = true; each.IsPrimary() {
			each.Guard = config.StartGuard
		} else {
			each.Priority = config.NotEligible
		}
	}
	return u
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
		"all have it":               {func(*unit) {}, true},
		"all have suspended":        {func(u *unit) { u.Redis.AOFEnabled, u.others.Redis[1].AOFEnabled = false, false }, true},
		"the data does not fit":     {func(u *unit) { u.Redis.DatasetMemory = 940 * mib }, false},
		"the volume is not full":    {func(u *unit) { u.Volume.FreeBytes = 32 * mib }, false},
		"it is still eligible":      {func(u *unit) { u.Redis.Priority = config.Eligible }, false},
		"it is not in sync":         {func(u *unit) { u.Redis.Link = topology.LinkDown }, false},
		"another is down":           {func(u *unit) { u.others.Redis[1] = topology.Redis{Host: c} }, false},
		"another is stopping":       {func(u *unit) { u.others.Redis[1].IsStopping = true }, false},
		"another writes a new file": {func(u *unit) { u.others.Redis[1].AOFRewriting = true }, false},
		"another has no AOF":        {func(u *unit) { u.others.Redis[1].AOFEnabled = false }, false},
		"the primary lacks writes":  {func(u *unit) { u.others.Redis[0].HasDiskError = true }, false},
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
