package control

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// trapped returns a fenced single unit whose full volume has no room for a rewrite, and whose Redis refuses all growth.
func trapped(t *testing.T) *unit {
	u := fullOfHistory(t, a)
	u.Cluster.Peers, u.Cluster.MinReplicas, u.Redis.Replicas = []string{a}, 0, nil
	u.Sentinel = reports(a, a)
	u.others.Redis, u.others.Sentinels = nil, []topology.Sentinel{u.Sentinel}
	u.Redis.MaxMemory, u.Redis.MayEvict = 1, false
	return u
}

// servingDeletes returns that unit once it has suspended its AOF and lowered its fence.
func servingDeletes(t *testing.T) *unit {
	u := trapped(t)
	u.tick(nil)
	suspend(&u.Redis)
	if u.now = u.now.Add(time.Second); !u.decides(SetGuard) {
		t.Fatalf("the fence stays: %s", u.memory.Reasons)
	}
	u.Redis.Guard = 0
	u.expect()
	return u
}

func TestAOFIsSuspendedForDeletesOnlyIfNothingElseFreesTheVolume(t *testing.T) {
	for name, each := range map[string]struct {
		change      func(*unit)
		isSuspended bool
	}{
		"it is trapped":          {func(*unit) {}, true},
		"there is room left":     {func(u *unit) { u.Volume.FreeBytes = 32 * mib }, false},
		"a rewrite fits":         {func(u *unit) { u.noteMeasurement(27) }, false},
		"it fits to the byte":    {func(u *unit) { u.noteMeasurement(30) }, true},
		"the size is unknown":    {func(u *unit) { u.memory.volume.rewrite.sample = sample{} }, false},
		"other files fill it":    {func(u *unit) { u.Volume.FileBytes = 50 * mib }, false},
		"no rewrite could fit":   {func(u *unit) { u.Volume.FreeBytes = 0 }, false},
		"there are two units":    {func(u *unit) { u.Cluster.Peers = []string{a, b} }, false},
		"persistence is durable": {func(u *unit) { u.Cluster.Persistence = config.Durable }, false},
		"it is not fenced yet":   {func(u *unit) { u.Redis.Guard = 0 }, false},
		"maxmemory is manual":    {func(u *unit) { u.Redis.MaxMemory = 100 * mib }, false},
		"a write has failed":     {func(u *unit) { u.Redis.HasDiskError = true }, false},
	} {
		u := trapped(t)
		if each.change(u); u.decides(SuspendAOF) != each.isSuspended {
			t.Errorf("%s: %t", name, !each.isSuspended)
		}
	}
}

func TestRewriteThatFillsTheVolumeDoesNotLowerMaxMemory(t *testing.T) {
	u := trapped(t)
	u.Redis.AOFRewriting = true
	if u.tick(nil).Memory.StopsGrowth() {
		t.Error("growth is stopped")
	}
}

func TestFenceReturnsIfMoreThanDeletesCouldBeLost(t *testing.T) {
	for name, change := range map[string]func(*unit){
		"maxmemory is raised":    func(u *unit) { u.Redis.MaxMemory = 0 },
		"eviction is turned on":  func(u *unit) { u.Redis.MayEvict = true },
		"a unit is added":        func(u *unit) { u.Cluster.Peers = []string{a, b} },
		"persistence is durable": func(u *unit) { u.Cluster.Persistence = config.Durable },
	} {
		u := servingDeletes(t)
		change(u)
		if !slices.ContainsFunc(u.tick(nil).Actions, func(a Action) bool { return a.Kind == SetGuard && a.Value == config.StartGuard }) {
			t.Errorf("%s: no fence", name)
		}
	}
}

func TestUnstoredDeletesEndOnlyWithACompleteAOF(t *testing.T) {
	u := servingDeletes(t)
	u.Volume.FreeBytes = 250 * mib // A restart could continue the old file, and would undo the deletes.
	u.expect()
	u.Volume.FreeBytes = 400 * mib
	u.expect(SetGuard, EnableAOF)
	u.Redis.Guard, u.Redis.AOFEnabled, u.Redis.AOFRewriting = config.StartGuard, true, true
	if u.decides(SetGuard) || !u.memory.RefusesAllGrowth() {
		t.Error("writes resume before the rewrite is complete")
	}
	u.Redis.AOFRewriting = false
	u.hold(300, 300)
	if u.now = u.now.Add(time.Second); !u.decides(SetGuard) || u.memory.StopsGrowth() {
		t.Error("writes do not resume")
	}
}

func TestDeletesContinueAfterAFailedRewrite(t *testing.T) {
	u := servingDeletes(t)
	u.noteMeasurement(27)
	u.expect(SetGuard, EnableAOF)
	u.Redis.Guard, u.Redis.AOFEnabled = config.StartGuard, true
	u.Redis.AOFRewriteDue, u.Redis.LastAOFRewrite = true, topology.WriteFailed
	u.expect(SuspendAOF, NotifyCharm)
	suspend(&u.Redis)
	u.Redis.AOFRewriteDue, u.now = false, u.now.Add(time.Second)
	if !u.decides(SetGuard) {
		t.Error("the fence stays")
	}
}
