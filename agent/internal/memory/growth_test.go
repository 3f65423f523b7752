package memory

import (
	"testing"

	"pod-agent/internal/topology"
)

// stopped returns a store with 300 MiB of data whose volume is nearly full.
func stopped(t *testing.T) *unit {
	u := newUnit(t, 300, 320)
	u.Redis.MayEvict, u.Volume = false, Volume{StopsGrowth: true}
	return u
}

func TestMaxMemoryStaysBelowTheDataUntilTheVolumeHasRoom(t *testing.T) {
	for _, limit := range []int{0, 640 * mib} {
		u := stopped(t)
		u.Limit = limit
		u.use(320)
		u.expectMaxMemory(295)
		u.Redis.UsedMemory = 290 * mib
		u.use(320)
		u.expectMaxMemory(210) // Further deletes must not cross the gap.
		u.use(320)
		u.expectMaxMemory(285)
		u.Volume.RefusesAllGrowth = true
		u.use(320)
		u.expect("maxmemory", u.Settings.MaxMemory, 1)
		u.Volume = Volume{}
		u.use(320)
		u.expectMaxMemory(u.Option.For(limit) / mib)
		u.expect("policy", u.Policy, "")
	}
}

func TestBuffersOfClientsAreNotTakenForDeletes(t *testing.T) {
	u := stopped(t)
	u.use(320)
	u.Redis.ClientMemory = 2 * mib
	u.use(320)
	u.expectMaxMemory(295)
	u.Redis.UsedMemory, u.Redis.ClientMemory = 298*mib, 0
	u.use(320)
	u.expectMaxMemory(295)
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
	u.expectMaxMemory(295)

	u.Redis.MayEvict, u.Redis.Policy = true, "allkeys-lfu" // by an operator
	u.use(320)
	u.expect("policy", u.Policy, "noeviction")
	u.Redis.MayEvict, u.Redis.Policy = false, "noeviction"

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
