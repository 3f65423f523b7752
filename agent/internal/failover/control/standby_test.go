package control

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func (u *unit) becomeStandby() {
	u.Cluster.StandbyEpoch, u.Cluster.Source, u.Standby.IsAdmitted = 1, &config.Source{StandbyEpoch: 1}, true
	u.Volume.StandbyEpoch, u.Redis.StandbyEpoch, u.Redis.Guard = 1, 1, config.StartGuard
}

func TestReplicaOfStandbyStaysFenced(t *testing.T) {
	u := healthyUnit(t, b)
	u.becomeStandby()
	u.expect()
}

func TestReplicaGetsThePrimarysEpochBeforeItIsEligible(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Priority, u.others.Redis[0].StandbyEpoch = config.NotEligible, 2
	u.expect(StoreEpoch, NotifyCharm, SetEpoch)
	u.Volume.StandbyEpoch, u.Redis.StandbyEpoch = 2, 2
	u.expect(SetPriority)
}

func TestStandbyJoinsTheSourceOnlyOnceAFailoverHasEnded(t *testing.T) {
	u := healthyUnit(t, a)
	u.becomeStandby()
	u.sentinelsName(a, inFailover)
	u.expect()
	u.sentinelsName(a)
	u.expect(JoinSource)
}

func TestStandbyLeavesTheSource(t *testing.T) {
	leaves := []Kind{LeaveSource}
	diverge := func(u *unit) { u.Redis.Link, u.Standby.HasDiverged = topology.LinkDown, true }
	situations{
		"not while in sync": {unchanged, nil},
		"it is promoted": {func(u *unit) {
			u.Cluster.StandbyEpoch, u.Volume.StandbyEpoch, u.Redis.StandbyEpoch = 2, 2, 2
		}, []Kind{SendEpoch, LeaveSource}},
		"a new read-only epoch":           {func(u *unit) { u.Cluster.StandbyEpoch, u.Volume.StandbyEpoch = 3, 3 }, leaves},
		"the source is removed":           {func(u *unit) { u.Cluster.Source = nil }, leaves},
		"a command has failed":            {func(u *unit) { u.Redis.FailedCommands = 1 }, leaves},
		"the source has diverged":         {diverge, leaves},
		"by a restart, if it has flushed": {func(u *unit) { diverge(u); u.Redis.HasKeys = false }, []Kind{Stop}},
	}.check(t, a, func(u *unit) {
		u.becomeStandby()
		u.Redis.ReplicatesSource, u.Redis.Link = true, topology.LinkUp
	})
}
