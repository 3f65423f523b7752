package control

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const mib = 1 << 20

// withFree returns a healthy unit whose volume of 1 GiB has that much space left.
func withFree(t *testing.T, primary string, freeBytes int64) *unit {
	u := healthyUnit(t, primary)
	u.Volume.Space = Space{SizeBytes: 1024 * mib, FreeBytes: freeBytes, HasReserve: true}
	return u
}

func (u *unit) exit(hasFailedToWrite bool) {
	u.memory, u.Process, u.Redis = u.memory.AfterExit(hasFailedToWrite), Process{}, topology.Redis{}
	u.Volume.Data, u.Upstream.AcceptsReplicas = topology.AOF, true
}

func TestFullPrimaryIsFencedAndHandsOverOnlyToAnEligibleReplica(t *testing.T) {
	u := withFree(t, a, 32*mib)
	u.expect()
	u.Volume.FreeBytes--
	u.expect(SetGuard, NotifyCharm)
	u.expectReasons(VolumeFails)
	u.Redis.Guard, u.now = config.StartGuard, u.now.Add(volumeHandoverDelay)
	u.Sentinel = reports(a, a, withReplica(b, config.NotEligible), withReplica("10.0.0.1", 100))
	u.Sentinel.DownAfterMS = 2000
	u.expect()
	u.Sentinel.Replicas[0].Priority = config.Eligible
	u.expect(HandOver)
	u.expect()
}

func TestFreeSpaceDoesNotMatterWithoutPersistence(t *testing.T) {
	for _, primary := range []string{a, b} {
		u := withFree(t, primary, 0)
		u.Cluster.Persistence = config.NoPersistence
		u.expect(ReleaseReserve)
		u.Volume.HasReserve = false
		u.expect()
	}
}

func TestFullReplicaIsIneligibleUnlessItIsAppointed(t *testing.T) {
	u := withFree(t, b, 31*mib)
	u.expect(NotifyCharm, SetPriority)
	u.Redis.Priority = config.NotEligible
	u.expect()
	u.Redis.Priority, u.Redis.Link, u.others.Redis[0] = config.Eligible, topology.LinkDown, topology.Redis{Host: b}
	u.expect()
}

func TestReserveIsKeptUnlessTheVolumeIsExhausted(t *testing.T) {
	u := withFree(t, a, 63*mib)
	u.Volume.HasReserve = false
	u.expect()
	u.Volume.FreeBytes = 64 * mib
	u.expect(CreateReserve)
	u.Volume.HasReserve, u.Volume.FreeBytes, u.Redis.Guard, u.Redis.AOFRewriting = true, 0, config.StartGuard, true
	u.expect(NotifyCharm)
	u.Redis.AOFRewriting = false
	u.expect(ReleaseReserve)
}

func TestShrinkingVolumeIsMeasuredBeforeItIsFull(t *testing.T) {
	u := withFree(t, a, 232*mib)
	u.tick(nil)
	u.now, u.Volume.FreeBytes = u.now.Add(time.Second), 132*mib
	if pause := u.tick(nil).Pause; pause > 300*time.Millisecond {
		t.Errorf("the next tick comes in %s, and the volume is full in 1 s", pause)
	}
}

func TestFailedFullSyncIsRepeatedLaterEachTimeOrOnceThereIsRoom(t *testing.T) {
	u := withFree(t, b, 100*mib)
	failSync := func() {
		u.Process.Started, u.Redis = u.now.Add(-time.Millisecond), healthyRedis(a, b)
		u.Redis.Link, u.Redis.Priority, u.Volume.ErrorAt = topology.LinkDown, config.NotEligible, u.now
		u.expect(Stop)
		u.exit(false)
		u.expect(NotifyCharm)
	}
	for _, pause := range []time.Duration{5, 10, 20, 40} {
		failSync()
		u.now = u.now.Add(pause*time.Second - 100*time.Millisecond)
		u.expect()
		u.now = u.now.Add(1100 * time.Millisecond)
		u.expect(NotifyCharm, StartReplica)
	}
	failSync()
	u.Volume.FreeBytes += 32 * mib
	u.expect(NotifyCharm, StartReplica)
}

func TestFailedFullSyncWithoutPersistenceIsRepeatedFromTheSocket(t *testing.T) {
	u := withFree(t, b, 100*mib)
	u.Cluster.Persistence, u.Volume.HasReserve, u.Volume.HasAOF = config.NoPersistence, false, true
	u.Redis.Link, u.Redis.Priority, u.Volume.ErrorAt = topology.LinkDown, config.NotEligible, u.now
	u.Redis.HasKeys = false
	u.expect()
	u.Volume.HasAOF, u.Redis.HasKeys = false, true
	u.expect(Stop)
	u.exit(false)
	u.Volume.Data = topology.NoData
	u.expect(StartEmptyReplica)

	// A module makes Redis use a file all the same.
	u.Process.Started, u.Redis, u.Volume.ErrorAt = u.now.Add(-time.Millisecond), healthyRedis(a, b), u.now
	u.Redis.Link, u.Redis.Priority, u.Redis.HasKeys = topology.LinkDown, config.NotEligible, false
	u.expect(Stop)
	u.exit(false)
	u.Volume.Data = topology.NoData
	u.expect()
	u.now = u.now.Add(minVolumeRetry)
	u.expect(StartEmptyReplica)
}

func TestReplicaWithWriteErrorKeepsRunningWithoutAPrimary(t *testing.T) {
	u := withFree(t, b, 100*mib)
	u.Redis.Link, u.Volume.ErrorAt, u.others.Redis[0] = topology.LinkDown, u.now, topology.Redis{Host: b}
	u.expect()
}

func TestPrimaryThatExitsAtAFailedWriteYieldsAlthoughItHasRoom(t *testing.T) {
	u := withFree(t, a, 500*mib)
	u.others.Sentinels[1] = reports(b, a, withReplica(c, config.Eligible))
	u.exit(true)
	u.expect(NotifyCharm, RequestFailover)
}

func TestFullStandbyStopsReplicatingFromItsSource(t *testing.T) {
	u := withFree(t, a, 31*mib)
	u.Cluster.StandbyEpoch, u.Cluster.Source, u.Standby.IsAdmitted = 1, &config.Source{StandbyEpoch: 1}, true
	u.Volume.StandbyEpoch, u.Redis.StandbyEpoch, u.Redis.Guard = 1, 1, config.StartGuard
	u.Redis.ReplicatesSource, u.Redis.Link = true, topology.LinkUp
	u.expect(NotifyCharm, LeaveSource)
	u.Redis.ReplicatesSource = false
	u.expect()
	u.Volume.FreeBytes = 32 * mib
	u.expect(NotifyCharm, JoinSource)
}

func TestStaleReplicaWithdrawsUnlessTheCurrentOneIsLeaving(t *testing.T) {
	u := healthyUnit(t, b)
	current := &u.others.Redis[1]
	u.Redis.SilentSeconds, current.Offset, current.Priority, current.IsStopping = 3, 1, config.NotEligible, true
	u.expect()
	current.IsStopping = false
	u.expect(SetPriority)
}

func TestExhaustedReplicaStopsOnlyWithoutItsReserveAndWhileWritesArrive(t *testing.T) {
	u := withFree(t, b, 3*mib)
	u.Redis.Priority = config.NotEligible
	u.expect(NotifyCharm, ReleaseReserve)
	u.Volume.HasReserve, u.others.Redis[0].Guard = false, config.StartGuard
	u.expect()
	u.others.Redis[0].Guard = 1
	u.expect(Stop)
}

func TestFullPrimaryBecomesReadOnlyForItsStandby(t *testing.T) {
	u := withFree(t, a, 31*mib)
	u.Redis.Guard, u.Redis.IsFenceRequested = config.StartGuard, true
	u.expect(NotifyCharm, StoreEpoch, SetEpoch)
}

func TestSupersededSnapshotIsRemovedIfItIsFromASyncOrSpaceIsShort(t *testing.T) {
	for name, each := range map[string]struct {
		primary            string
		writtenAt, savedAt time.Duration // since the start of Redis
		free               int64
		isRemoved          bool
	}{
		"a sync":                {b, time.Minute, 0, 500 * mib, true},
		"a sync at the start":   {b, time.Millisecond, time.Second, 500 * mib, true},
		"a sync after a save":   {b, time.Minute, 30 * time.Second, 500 * mib, true},
		"saved on a replica":    {b, time.Minute, time.Minute, 500 * mib, false},
		"saved a second before": {b, time.Minute + time.Second, time.Minute, 500 * mib, false},
		"older than Redis":      {b, -time.Minute, 0, 500 * mib, false},
		"copied to a primary":   {a, time.Minute, 0, 500 * mib, false},
		"saved, space is short": {a, time.Minute, time.Minute, 63 * mib, true},
	} {
		t.Run(name, func(t *testing.T) {
			u := withFree(t, each.primary, each.free)
			u.Volume.SupersededSnapshotAt = u.Process.Started.Add(each.writtenAt)
			u.Redis.LastSave = int(u.Process.Started.Add(each.savedAt).Unix())
			if each.isRemoved {
				u.expect(RemoveSnapshot)
			} else {
				u.expect()
			}
		})
	}
}

func TestSpaceThatARewriteTakesDoesNotCostTheOperatorsSnapshot(t *testing.T) {
	u := withFree(t, a, 500*mib)
	u.Volume.SupersededSnapshotAt = u.Process.Started.Add(-time.Minute)
	u.expect()
	u.Volume.FreeBytes, u.Redis.AOFRewriting = 63*mib, true
	u.expect()
	u.Redis.AOFRewriting = false
	u.expect()
	u.now = u.now.Add(rewriteGrace)
	u.expect(RemoveSnapshot)
}

func TestAOFIsRewrittenBeforeTheVolumeIsFullIfThatHelps(t *testing.T) {
	for name, each := range map[string]struct {
		change func(*unit)
		want   []Kind
	}{
		"it helps":            {func(*unit) {}, []Kind{RewriteAOF}},
		"there is room":       {func(u *unit) { u.Volume.FreeBytes = 400 * mib }, nil},
		"it would not fit":    {func(u *unit) { u.Volume.FreeBytes = 100 * mib }, nil},
		"it would fill it up": {func(u *unit) { u.Volume.FreeBytes = 131 * mib }, nil},
		"it is full anyway": {
			func(u *unit) { u.Volume.FreeBytes, u.Redis.DatasetMemory = 31*mib, 20*mib },
			[]Kind{SetGuard, NotifyCharm, RewriteAOF},
		},
		"it would free little": {func(u *unit) { u.Redis.AOFBytes = 131 * mib }, nil},
		"one is running":       {func(u *unit) { u.Redis.AOFRewriting = true }, nil},
		"a write has failed":   {func(u *unit) { u.Redis.HasDiskError = true }, []Kind{SetGuard}},
	} {
		t.Run(name, func(t *testing.T) {
			u := withData(t, a, 100, 800)
			each.change(u)
			u.expect(each.want...)
		})
	}
}

func TestRewriteThatFreesNothingIsRepeatedLaterEachTime(t *testing.T) {
	u := withFree(t, a, 60*mib)
	u.Redis.AOFBytes, u.Redis.AOFBaseBytes = 800*mib, 800*mib
	for _, pause := range []time.Duration{5, 10, 20} {
		u.expect(RewriteAOF)
		u.now = u.now.Add(pause*time.Second - 100*time.Millisecond)
		u.expect()
		u.now = u.now.Add(100 * time.Millisecond)
	}
}

func TestRewriteThatWasEndedIsRepeatedSoon(t *testing.T) {
	u := withData(t, a, 100, 200)
	u.Volume.FreeBytes, u.Redis.AOFBaseBytes = 250*mib, 100*mib
	for range 3 {
		u.expect(RewriteAOF)
		u.now = u.now.Add(rewriteGrace)
	}
}

func TestExhaustedReplicaStartsIfASyncShrinksItsAOF(t *testing.T) {
	u := withFree(t, b, 3*mib)
	u.exit(false)
	u.Volume.HasReserve, u.Volume.AOFBytes, u.Volume.IsLarge, u.others.Redis[0].DatasetMemory = false, 900*mib, true, 4*mib
	u.expect(NotifyCharm)
	u.others.Redis[0].DatasetMemory = mib
	u.expect(StartEmptyReplica)
}

func TestCacheDropsItsOldDataOnlyAfterAnotherReplicaHasSynced(t *testing.T) {
	for name, each := range map[string]struct {
		other   func(u *unit, r *topology.Redis)
		isFirst bool
		drops   bool
	}{
		"the other is in sync":          {other: func(_ *unit, r *topology.Redis) { r.Link = topology.LinkUp }, drops: true},
		"the other is stale, and later": {other: func(*unit, *topology.Redis) {}, isFirst: true, drops: true},
		"the other is stale, and first": {other: func(*unit, *topology.Redis) {}},
		"the other is loading":          {other: func(_ *unit, r *topology.Redis) { r.Loading = true }, isFirst: true},
		"the other is restarting":       {other: func(_ *unit, r *topology.Redis) { *r = topology.Redis{Host: c} }, isFirst: true},
		"the other's pod is down": {drops: true, other: func(u *unit, r *topology.Redis) {
			*r, u.others.Sentinels = topology.Redis{Host: c}, u.others.Sentinels[:2]
		}},
	} {
		t.Run(name, func(t *testing.T) {
			u := withFree(t, b, mib)
			if !each.isFirst {
				u.Cluster.Peers = []string{c, b, a}
			}
			u.Cluster.Persistence, u.Redis.AOFEnabled, u.Volume.ErrorAt = config.NoPersistence, false, u.now
			u.Redis.Link, u.others.Redis[1].Link = topology.LinkDown, topology.LinkDown
			each.other(u, &u.others.Redis[1])
			if u.decides(Stop) != each.drops {
				t.Fatalf("it drops its data: %t", !each.drops)
			}
			u.now = u.now.Add(maxVolumeRetry)
			if u.Volume.ErrorAt = u.now; !u.decides(Stop) {
				t.Error("it waits for ever")
			}
		})
	}
}
