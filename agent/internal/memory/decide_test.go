package memory

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/pod/image"
	"pod-agent/internal/topology"
)

// unit is a primary in a container of 640 MiB: the margin is 20 MiB, the high use 600, the critical use 620 and maxmemory 384.
type unit struct {
	Observation
	Decision
	t   *testing.T
	now time.Time
}

func newUnit(t *testing.T, dataMiB, usedMiB int) *unit {
	u := &unit{t: t, now: time.Unix(1e9, 0), Observation: Observation{
		Memory: image.Memory{Limit: 640 * mib},
		Option: config.MaxMemory{Percent: 60},
		Redis:  &topology.Info{Role: topology.RolePrimary, MaxMemory: 384 * mib, UsedMemory: dataMiB * mib, MayEvict: true},
	}}
	u.use(usedMiB)
	return u
}

// use decides a second later, with the given memory use, and checks the interventions.
func (u *unit) use(usedMiB int, want ...Intervention) {
	u.t.Helper()
	u.Used, u.now = usedMiB*mib, u.now.Add(time.Second)
	u.Decision, u.HasReplicaOverflow = Decide(&u.Observation, u.State, u.now), false
	if u.Redis != nil {
		u.Redis.MaxMemory = u.Settings.MaxMemory
	}
	if !slices.Equal(u.Decision.Interventions, want) {
		u.t.Fatalf("at %d MiB: got %v, want %v", usedMiB, u.Decision.Interventions, want)
	}
}

func (u *unit) expect(name string, got, want any) {
	u.t.Helper()
	if got != want {
		u.t.Fatalf("%s at %d MiB: got %v, want %v", name, u.Used/mib, got, want)
	}
}

func (u *unit) expectMaxMemory(wantMiB int) {
	u.t.Helper()
	u.expect("maxmemory", u.Settings.MaxMemory/mib, wantMiB)
}

func TestPurgeComesFirstAlsoIfRedisRepliesLate(t *testing.T) {
	u := newUnit(t, 384, 600)
	u.use(600)
	info := u.Redis
	u.Redis = nil
	u.use(605)
	u.Redis = info
	u.use(605)
	u.expect("purge comes first", u.Purges, true)
	u.use(605, MaxMemoryLowered)
}

func TestMaxMemoryIsLoweredWhileUseGrowsAndThenRestored(t *testing.T) {
	u := newUnit(t, 384, 600)
	u.use(600)
	u.use(605)
	u.expect("purge comes first", u.Purges, true)
	u.use(605, MaxMemoryLowered)
	u.expectMaxMemory(374)
	u.expect("tenacity", u.Settings.Tenacity, highTenacity)
	u.use(608) // Redis is still evicting.
	u.expectMaxMemory(374)
	u.Redis.UsedMemory = 374 * mib
	u.use(605)
	u.expectMaxMemory(374)
	u.use(615)
	u.expectMaxMemory(358)
	u.Redis.UsedMemory = 358 * mib
	u.use(595)
	u.expectMaxMemory(358)
	u.use(585)
	u.expectMaxMemory(363)
	u.use(500)
	u.expectMaxMemory(384)
	u.expect("tenacity", u.Settings.Tenacity, usualTenacity)
}

func TestLoweredMaxMemoryEndsWithTheDataEvenIfTheUseStays(t *testing.T) {
	u := newUnit(t, 384, 605)
	u.use(605, MaxMemoryLowered)
	u.Redis.UsedMemory = mib
	u.use(605)
	u.use(605)
	u.expectMaxMemory(384)
}

func TestOnlyEvictionHasLowerBound(t *testing.T) {
	for mayEvict, want := range map[bool]int{true: 128, false: 85} {
		u := newUnit(t, 100, 610)
		u.Redis.MayEvict = mayEvict
		u.use(610, MaxMemoryLowered)
		u.expectMaxMemory(want)
	}
}

func TestMaxMemoryIsNotLowered(t *testing.T) {
	for name, change := range map[string]func(*unit){
		"on a replica":            func(u *unit) { u.Redis.Role = topology.RoleReplica },
		"after CONFIG SET":        func(u *unit) { u.IsManual = true },
		"with the option 0":       func(u *unit) { u.Option = config.MaxMemory{} },
		"during a fork":           func(u *unit) { u.Fork = 7 },
		"for a replica's buffer":  func(u *unit) { u.Redis.UncountedMemory = 50 * mib },
		"without a memory limit":  func(u *unit) { u.Limit = 0 },
		"after a limit is raised": func(u *unit) { u.Limit *= 2 },
	} {
		t.Run(name, func(t *testing.T) {
			u := newUnit(t, 384, 605)
			change(u)
			u.use(610)
		})
	}
}

func TestPercentageFollowsTheLimit(t *testing.T) {
	u := newUnit(t, 10, 50)
	u.Limit = 320 * mib
	u.use(50)
	u.expectMaxMemory(192)
	u.expect("backlog", u.Settings.Backlog, 20*mib)
	u.Option = config.MaxMemory{Bytes: 80 * mib}
	u.use(50)
	u.expectMaxMemory(80)
	u.expect("backlog", u.Settings.Backlog, 10*mib)
}

// failFork runs a fork that copies pages until it is ended.
func (u *unit) failFork(halfway ...Intervention) {
	u.t.Helper()
	u.Fork = 0
	u.use(420)
	u.Fork = int(u.now.Unix())
	u.use(420)
	u.use(590, halfway...)
	u.expect("pause", u.PausesWrites, len(halfway) > 0)
	u.use(620, ForkEnded)
	u.use(621) // It takes a moment to exit.
	u.use(500)
}

func TestForkIsEndedTwiceAndThenWritesAreSlowed(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.IsForUnit = true
	u.failFork()
	u.failFork()
	u.Fork = 3
	u.use(420)
	u.use(450, WritesSlowed)
	u.use(455)
	u.expect("pause", u.PausesWrites, true)
	u.Redis.ForkPercent = 50
	u.use(460)
	u.expect("pause", u.PausesWrites, false)
	u.expect("delay", u.Delay, ForkDelay)

	u.Fork = 0
	u.use(420)
	u.expect("delay", u.Delay, Delay(""))
	u.failFork()
}

func TestSlowingStopsIfItDoesNotHelpAndSyncsBackOff(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.IsForUnit = true
	u.failFork()
	u.failFork()
	u.failFork(WritesSlowed)
	u.expect("sync delay", u.Settings.SyncDelay, 0)
	u.failFork(WritesSlowed)
	for _, seconds := range []int{15, 30, 60, 60} {
		u.expect("sync delay", u.Settings.SyncDelay, seconds)
		u.failFork()
	}
	u.Fork = 1
	u.use(420)
	u.Fork = 0
	u.use(420)
	u.expect("sync delay", u.Settings.SyncDelay, 0)
}

func TestFailedForksExpire(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.IsForUnit = true
	u.failFork()
	u.failFork()
	u.Fork, u.now = 0, u.now.Add(delayShown)
	u.use(420)
	u.expect("delay", u.Delay, Delay(""))
	u.failFork()
}

func TestOptionalForkNeitherSlowsWritesNorCounts(t *testing.T) {
	u := newUnit(t, 384, 420)
	for _, u.IsForUnit = range []bool{false, false, false, true, true, false} {
		u.failFork()
	}
}

func TestForkIsEndedSoonerByWhatTheKernelMayHide(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.Fork = 1
	u.use(590)
	u.use(590)
	u.Uncertain = 30 * mib
	u.use(590, ForkEnded)
}

func TestUncertainMemoryEvictsNothing(t *testing.T) {
	u := newUnit(t, 384, 590)
	u.Uncertain = 40 * mib
	u.use(595)
	u.use(599)
	u.expectMaxMemory(384)
}

func TestSocketsLowerTheBoundsOfClientsBeforeMaxMemory(t *testing.T) {
	u := newUnit(t, 384, 424)
	u.Sockets = 100 * mib
	u.use(524)
	u.expect("bound", u.Settings.Clients/mib, 60)
	u.Sockets = 150 * mib
	u.use(574)
	u.expect("bounds", [2]int{u.Settings.Reply / mib, u.Settings.Clients / mib}, [2]int{20, 20})
	u.expectMaxMemory(384)
}

func TestRedisDefragmentsOnlyNearTheLimit(t *testing.T) {
	u := newUnit(t, 200, 550)
	u.expect("activedefrag", u.Settings.values()[defragSetting], "no")
	u.Redis.Role = topology.RoleReplica
	u.use(570)
	u.expect("activedefrag", u.Settings.values()[defragSetting], "yes")
	u.expect("threshold", u.Settings.Defrag, 20*mib)
}

func TestLoadFromTheSocketGoesByTheMemoryOfItsSource(t *testing.T) {
	for sourceMiB, want := range map[int][]Intervention{605: nil, 630: {LoadEnded}, 0: {LoadEnded}} {
		u := newUnit(t, 600, 620)
		u.Redis.Role, u.Redis.Syncing, u.Redis.Loading = topology.RoleReplica, true, true
		u.Redis.LoadedPercent, u.Redis.LoadingMemory = 40, sourceMiB*mib
		u.now = u.now.Add(10*time.Millisecond - time.Second)
		u.use(625, want...)
	}
}

func TestFastCopyOnWriteIsForeseenWithoutAReply(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.Fork, u.Redis = 1, nil
	u.use(580)
	u.now = u.now.Add(10*time.Millisecond - time.Second)
	u.use(590, ForkEnded)
}

func TestForkThatCopiesLittleSurvivesInFullContainer(t *testing.T) {
	u := newUnit(t, 384, 622)
	u.Fork = 1
	u.use(624)
}

func TestReplicaOverflowIsReportedForAWhile(t *testing.T) {
	u := newUnit(t, 100, 150)
	u.HasReplicaOverflow = true
	u.use(150, ReplicaDropped)
	u.expect("delay", u.Delay, BufferDelay)
	u.now = u.now.Add(delayShown)
	u.use(150)
	u.expect("delay", u.Delay, Delay(""))
}

func TestOnlyALoadIsEndedAtTheLimit(t *testing.T) {
	u := newUnit(t, 100, 150)
	u.Redis.Role = topology.RoleReplica
	u.use(621)
	u.Redis.Loading = true
	u.use(621)
	u.Redis = nil
	u.use(638, LoadEnded)
}

func TestLoadThatOnlyJustFitsGoesOn(t *testing.T) {
	for name, each := range map[string]struct {
		percent, fromMiB int
		want             []Intervention
	}{
		"a fast load that is nearly done": {99, 620, nil},
		"a fast load with much to come":   {80, 620, []Intervention{LoadEnded}},
		"a fast load from the socket":     {0, 620, []Intervention{LoadEnded}},
		"an AOF whose updates add little": {60, 624, nil},
	} {
		t.Run(name, func(t *testing.T) {
			u := newUnit(t, 100, each.fromMiB)
			u.Redis.Loading, u.Redis.LoadedPercent = true, each.percent
			u.now = u.now.Add(10*time.Millisecond - time.Second)
			u.use(625, each.want...)
		})
	}
}

func TestForkIsReportedAsEndedAfterAReplicaWasDropped(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.Fork, u.IsForUnit, u.HasReplicaOverflow = 1, true, true
	u.use(500, ReplicaDropped)
	u.use(620, ForkEnded)
	u.expect("failed forks", u.failedForks, 1)
}

func TestIdleConnectionsGiveAStalledReaderNoRoom(t *testing.T) {
	for connections, wantAll := range map[int]int{1: 250, 3000: 250, 10000: 460} {
		u := newUnit(t, 100, 100)
		u.Redis.Clients = connections
		u.use(100)
		u.expect("bounds", [2]int{u.Settings.Reply / mib, u.Settings.Clients / mib}, [2]int{250, wantAll})
	}
}

func TestSyncingReplicaKeepsRoomForTheData(t *testing.T) {
	u := newUnit(t, 0, 0)
	u.Redis.Role, u.Redis.Syncing = topology.RoleReplica, true
	u.use(0)
	u.expect("bound", u.Settings.Replicas/mib, 160)
	u.Redis.Syncing, u.Redis.Link = false, topology.LinkUp
	u.use(0)
	u.expect("bound", u.Settings.Replicas/mib, 600)
}

func TestBoundsComeFromTheHeadroom(t *testing.T) {
	for _, each := range []struct {
		name                                         string
		maxMemory, redis, buffers, connections, used int
		wantClients, wantReplicas                    int
	}{
		{"an empty Redis stays below maxmemory", 384, 0, 0, 0, 0, 340, 600},
		{"data lowers both", 384, 100, 0, 0, 100, 250, 500},
		{"buffers of clients do not lower their bound", 384, 300, 200, 0, 300, 250, 300},
		{"a full Redis still serves large values", 384, 384, 0, 0, 424, 160, 170},
		{"fragmentation lowers both", 384, 384, 0, 0, 560, 60, 40},
		{"healthy connections fit in a full cache", 480, 480, 150, 5000, 520, 230, 80},
		{"connections get no more than there is", 480, 480, 0, 9000, 520, 100, 80},
		{"without maxmemory, free memory decides", 0, 340, 0, 0, 340, 220, 260},
		{"above the limit, maxmemory does not count", 2000, 340, 0, 0, 340, 220, 260},
		{"a bound is never 0, which would turn it off", 0, 700, 0, 0, 700, 20, 20},
	} {
		u := newUnit(t, each.redis, 0)
		u.Option = config.MaxMemory{Bytes: each.maxMemory * mib}
		u.Redis.ClientMemory, u.Redis.Clients = each.buffers*mib, each.connections
		u.use(each.used)
		if got := [2]int{u.Settings.Clients / mib, u.Settings.Replicas / mib}; got != [2]int{each.wantClients, each.wantReplicas} {
			t.Errorf("%s: got %v MiB, want %d and %d", each.name, got, each.wantClients, each.wantReplicas)
		}
	}
}

func TestCopyOnWriteAndTheReplicasBufferLeaveItsBound(t *testing.T) {
	u := newUnit(t, 100, 140)
	before := u.Settings.Replicas
	u.Fork, u.Redis.UsedMemory, u.Redis.ReplicationMemory = 1, 300*mib, 200*mib
	u.use(500)
	u.expect("bound", u.Settings.Replicas, before)
}

func TestWithoutLimitReplicasGetAShareOfTheNode(t *testing.T) {
	for available, want := range map[int]int{100: 256, 9000: 2048} {
		primary := &topology.Info{Role: topology.RolePrimary}
		o := Observation{NodeAvailable: available * mib, Option: config.MaxMemory{Percent: 60}, Redis: primary}
		if got := Decide(&o, State{}, time.Now()).Settings; got != (Settings{Tenacity: usualTenacity, Backlog: 64 * mib, Replicas: want * mib}) {
			t.Errorf("with %d MiB available: got %+v", available, got)
		}
	}
}

func TestChecksAreRareFarFromTheLimit(t *testing.T) {
	u := newUnit(t, 384, 420)
	u.expect("pause", u.Pause, 250*time.Millisecond)
	u.Fork = 1
	u.use(600)
	u.expect("pause", u.Pause, 10*time.Millisecond)
	u.Fork, u.Limit = 0, 8192*mib
	u.use(5000)
	u.expect("pause", u.Pause, time.Second)
}
