package control

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// loadingReplica returns a replica that has started empty, and is loading a full sync of 100 MiB from the socket.
func loadingReplica(t *testing.T, primaryBaseBytes int) *unit {
	u := withFree(t, b, 500*mib)
	u.others.Redis[0].DatasetMemory, u.others.Redis[0].AOFBaseBytes = 100*mib, primaryBaseBytes
	u.exit(false)
	u.expect(StartEmptyReplica)
	u.Process.Started, u.Redis = u.now, healthyRedis(a, b)
	r := &u.Redis
	r.Priority, r.Link, r.AOFEnabled = config.NotEligible, topology.LinkDown, false
	r.Loading, r.Syncing, r.LoadsFromSocket = true, true, true
	return u
}

func TestReplicaOfALargePrimaryStartsEmptyUnlessItHasOnlyASnapshot(t *testing.T) {
	for data, want := range map[topology.Data]Kind{
		topology.NoData: StartEmptyReplica, topology.AOF: StartEmptyReplica, topology.Snapshot: StartReplica,
	} {
		u := healthyUnit(t, b)
		u.exit(false)
		u.Volume.Data, u.others.Redis[0].DatasetMemory = data, 100*mib
		u.expect(want)
	}
}

func TestPartlyLoadedReplicaNeitherServesNorReplacesItsAOF(t *testing.T) {
	u := loadingReplica(t, 10*mib)
	u.expect()
	u.Redis.Loading, u.Redis.Syncing, u.Redis.HasKeys = false, false, false
	u.expect()
	u.Redis.Link, u.Redis.HasKeys = topology.LinkUp, true
	u.expect(ServeStaleData, EnableAOF)
	u.Redis.ServesStaleData, u.Redis.AOFEnabled, u.Redis.AOFRewriting = true, true, true
	u.tick(nil)
	u.expect(DisableSocketLoad)
}

func TestSocketLoadEndsIfRedisUsesAFile(t *testing.T) {
	u := loadingReplica(t, 10*mib)
	u.Redis.Loading, u.Redis.HasKeys = false, false
	u.expect()
	u.Redis.SyncedBytes = 1
	u.expect(DisableSocketLoad)
}

func TestReplicaTurnsCompressionOffUntilItsRewriteHasForked(t *testing.T) {
	u := loadingReplica(t, 90*mib)
	u.expect(DisableCompression)
	u.Redis.LoadsFromSocket = false
	u.Redis.Compresses, u.Redis.Loading, u.Redis.Syncing, u.Redis.Link = false, false, false, topology.LinkUp
	u.expect(ServeStaleData, EnableAOF)
	u.Redis.ServesStaleData, u.Redis.AOFEnabled, u.Redis.AOFRewriting = true, true, true
	u.expect(EnableCompression)
}

func TestPrimaryTurnsCompressionOffOnlyForAMissingReplicaAndDataThatHardlyCompresses(t *testing.T) {
	for name, each := range map[string]struct {
		change func(*unit)
		want   []Kind
	}{
		"it is worth it":      {func(*unit) {}, []Kind{DisableCompression}},
		"all are online":      {func(u *unit) { u.Redis.Replicas[0].Online = true }, nil},
		"the data compresses": {func(u *unit) { u.Redis.AOFBaseBytes = 49 * mib }, nil},
		"the data is small":   {func(u *unit) { u.Redis.DatasetMemory = mib }, nil},
		"the volume is tight": {func(u *unit) { u.Volume.FreeBytes = 199 * mib }, nil},
		"redis-conf sets it":  {func(u *unit) { u.Process.IsCompressionSet = true }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			u := withFree(t, a, 500*mib)
			u.Redis.DatasetMemory, u.Redis.AOFBaseBytes, u.Redis.Replicas[0].Online = 100*mib, 50*mib, false
			each.change(u)
			u.expect(each.want...)
		})
	}
}

func TestCompressionIsTurnedOnAgainUnlessRedisConfHasTakenItOver(t *testing.T) {
	for isSet, want := range map[bool][]Kind{false: {EnableCompression}, true: nil} {
		u := withFree(t, a, 500*mib)
		u.Redis.DatasetMemory, u.Redis.AOFBaseBytes, u.Redis.Replicas[0].Online = 100*mib, 90*mib, false
		u.expect(DisableCompression)
		u.Redis.Compresses = false
		u.expect()
		u.Redis.Replicas[0].Online, u.Process.IsCompressionSet = true, isSet
		u.expect(want...)
	}
}

func TestRedisIsNotPromotedWhileItWouldEvictForItsOldData(t *testing.T) {
	replica, restored := healthyUnit(t, b), healthyUnit(t, a)
	replica.Redis.Priority = config.NotEligible
	restored.Redis = healthyRedis(a, b)
	restored.Redis.Guard, restored.Redis.PrimaryPort = config.StartGuard, config.BackupPort
	for want, u := range map[Kind]*unit{SetPriority: replica, EndTransfer: restored} {
		r := &u.Redis
		r.IsFreeing, r.MayEvict, r.MaxMemory, r.UsedMemory = true, true, 100*mib, 150*mib
		u.expect()
		r.IsFreeing = false
		u.expect(want)
	}
}
