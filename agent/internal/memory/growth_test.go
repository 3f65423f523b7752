package memory

import (
	"testing"

	"pod-agent/internal/topology"
)

// stopped returns a store with 300 MiB of data whose volume has a fifth free.
func stopped(t *testing.T) *unit {
	u := newUnit(t, 300, 320)
	u.Redis.MayEvict, u.Volume = false, Volume{StopsGrowth: true, FreeShare: 0.2}
	return u
}

func TestMaxMemoryStaysBelowTheDataUntilTheVolumeHasRoom(t *testing.T) {
	for _, limit := range []int{0, 640 * mib} {
		u := stopped(t)
		u.Limit = limit
		u.use(320)
		u.expectMaxMemory(240)
		u.Redis.UsedMemory = 250 * mib
		u.use(320)
		u.expectMaxMemory(200)
		u.Volume.FreeShare = 0.1
		u.use(320)
		u.expectMaxMemory(100)
		u.Volume.StopsGrowth = false
		u.use(320)
		u.expectMaxMemory(u.Option.For(limit) / mib)
		u.expect("policy", u.Policy, "")
	}
}

func TestStoppedGrowthLeavesTheBoundsOfClients(t *testing.T) {
	u := stopped(t)
	before := u.Settings
	u.use(320)
	before.MaxMemory = u.Settings.MaxMemory
	u.expect("settings", u.Settings, before)
}

func TestCacheDoesNotEvictWhileMaxMemoryIsLoweredForTheVolume(t *testing.T) {
	u := stopped(t)
	u.Redis.MayEvict, u.Redis.Policy = true, "allkeys-lfu"
	u.use(320)
	u.expect("policy", u.Policy, "noeviction")
	u.expectMaxMemory(384)
	u.Redis.MayEvict, u.Redis.Policy = false, "noeviction"
	u.use(320)
	u.expectMaxMemory(240)

	u.Redis.Role = topology.RoleReplica
	for range 2 { // until Redis has it
		u.use(320)
		u.expectMaxMemory(384)
		u.expect("policy", u.Policy, "allkeys-lfu")
		u.expect("reported", u.isStoppingGrowth(), true)
	}
	u.Redis.MayEvict = true
	u.use(320)
	u.expect("reported", u.isStoppingGrowth(), false)
}
