package control

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// situations maps a name to a change of a unit, and to the actions that must follow.
type situations map[string]struct {
	change func(*unit)
	want   []Kind
}

func unchanged(*unit) {}

// check starts each situation from a healthy unit, to which prepare is applied first.
func (all situations) check(t *testing.T, primary string, prepare func(*unit)) {
	for name, each := range all {
		t.Run(name, func(t *testing.T) {
			u := healthyUnit(t, primary)
			prepare(u)
			each.change(u)
			u.expect(each.want...)
		})
	}
}

func (u *unit) sentinelsName(primary string, change ...func(*topology.Sentinel)) {
	u.Sentinel = reports(a, primary, change...)
	u.others.Sentinels = []topology.Sentinel{u.Sentinel, reports(b, primary, change...), reports(c, primary, change...)}
}

var inFailover = flags("master", "failover_in_progress")

func TestFenceStaysUntilSentinelsHaveHeardThePrimarySinceItsFault(t *testing.T) {
	u := healthyUnit(t, a)
	u.Redis.HasDiskError = true
	u.expect(SetGuard)
	u.Redis.HasDiskError, u.Redis.Guard = false, config.StartGuard
	u.sentinelsName(a, pongAge(500))
	u.expect()
	u.now = u.now.Add(time.Second)
	u.expect(SetGuard)
}

func TestFenceOfAbandonedHandoverWaitsForSilentSentinel(t *testing.T) {
	u := healthyUnit(t, a)
	u.Redis.Guard, u.Redis.MaxLag, u.others.Sentinels = config.StartGuard, 0, u.others.Sentinels[:2]
	u.expect(Resume)
	u.Redis.MaxLag = 2
	u.expect()
	u.now = u.now.Add(sdownGrace)
	u.expect(SetGuard)
}

func TestGuardIsLoweredOnlyIfNoUnitCanReplaceThePrimary(t *testing.T) {
	situations{
		"no replica is eligible":        {unchanged, []Kind{SetGuard}},
		"a handover has withdrawn them": {func(u *unit) { u.Redis.IsLocked = true }, nil},
		"one is promoted all the same":  {func(u *unit) { u.others.Redis[0].Role = topology.RolePrimary }, nil},
	}.check(t, a, func(u *unit) {
		u.Redis.Replicas, u.others.Redis[0].Priority, u.others.Redis[1].Priority = nil, config.NotEligible, config.NotEligible
		u.sentinelsName(a, withReplica(b, config.NotEligible))
	})
}

func TestPromotedIneligibleReplicaRestartsOnlyIfItNeverHadData(t *testing.T) {
	situations{
		"before its first sync": {unchanged, []Kind{Stop}},
		"it has keys":           {func(u *unit) { u.Redis.HasKeys = true }, []Kind{SetPriority, ReportReady}},
		"the dataset is empty":  {func(u *unit) { u.memory.HasServed = true }, []Kind{SetPriority}},
	}.check(t, a, func(u *unit) { u.memory, u.Redis.Priority, u.Redis.HasKeys = Memory{}, config.NotEligible, false })
}

func TestFormerPrimaryIsFencedBeforeItTakesItsRoleBack(t *testing.T) {
	u := healthyUnit(t, b)
	u.sentinelsName(a)
	u.Redis.Link, u.others.Redis[0] = topology.LinkDown, healthyRedis(b, a)
	u.others.Redis[0].HasKeys, u.others.Redis[0].ServesStaleData = false, true
	u.expect(SetGuard)
	u.Redis.Guard = config.StartGuard
	u.expect(Promote)
}

func TestReplacedPrimaryStaysEligibleOnlyBehindAnExternalRedis(t *testing.T) {
	for successor, want := range map[string]Kind{b: StepDown, externalHost: Follow} {
		if found := AfterSwitch(threeUnits, new(healthyRedis(a, a)), successor); len(found) != 1 || found[0].Kind != want {
			t.Errorf("%s: %v", successor, found)
		}
	}
}

func TestPromotedReplicaKeepsItsRoleWhileTheFailoverMayBeHidden(t *testing.T) {
	situations{
		"no sign of a failover":      {unchanged, []Kind{StepDown}},
		"a Sentinel is silent":       {func(u *unit) { u.others.Sentinels = u.others.Sentinels[:2] }, nil},
		"the old primary is fenced":  {func(u *unit) { u.others.Redis[0].Guard = config.FailoverGuard }, nil},
		"the old primary hands over": {func(u *unit) { u.others.Redis[0].IsHandingOver = true }, nil},
		"the old primary is demoted": {func(u *unit) { u.others.Redis[0] = healthyRedis(b, a) }, nil},
	}.check(t, b, func(u *unit) { u.Redis = healthyRedis(a, a) })
}

func TestLoadingPrimaryRequestsNoSecondFailover(t *testing.T) {
	situations{
		"the Sentinels are idle": {unchanged, []Kind{RequestFailover}},
		"one fails over":         {func(u *unit) { inFailover(&u.others.Sentinels[0]) }, nil},
		"the eligible unit is down": {func(u *unit) {
			u.sentinelsName(a, withReplica(b, config.Eligible, "s_down"), withReplica(c, 100))
		}, nil},
	}.check(t, a, func(u *unit) {
		u.Redis.Guard, u.Redis.Loading, u.Redis.HasLoadedPercent = config.StartGuard, true, true
		u.sentinelsName(a, withReplica(b, config.Eligible))
	})
}

func TestOnlyAnUndisputedPrimaryCampaigns(t *testing.T) {
	situations{
		"undisputed":           {unchanged, []Kind{Campaign}},
		"a minority names it":  {func(u *unit) { u.others.Sentinels = u.others.Sentinels[:1] }, nil},
		"it is being replaced": {func(u *unit) { inFailover(&u.others.Sentinels[2]) }, nil},
		"it is demoted":        {func(u *unit) { u.Redis = healthyRedis(a, b) }, nil},
	}.check(t, a, func(u *unit) {
		u.Cluster.FailoverQuorum, u.Quorum = "on", Quorum{IsIdle: true, IsClosed: true, HasCompleteAOF: true}
	})
}

func TestGuardIsNotLoweredBeforeTheElectionIsWon(t *testing.T) {
	situations{
		"it has won":         {unchanged, []Kind{SetGuard}},
		"it has not won yet": {func(u *unit) { u.Quorum.IsClosed = true }, nil},
	}.check(t, a, func(u *unit) {
		u.Cluster.FailoverQuorum, u.Redis.Replicas, u.Redis.GoodReplicas = "on", nil, 0
		for i := range u.others.Redis {
			u.others.Redis[i].Priority = config.NotEligible
		}
	})
}

func TestOldRepliesLowerNoFence(t *testing.T) {
	for age, want := range map[time.Duration]bool{0: true, time.Minute: false} {
		u := healthyUnit(t, a)
		u.Redis.Guard = config.StartGuard
		u.tick(nil)
		u.others.Began, u.others.Ended, u.now = u.now, u.now, u.now.Add(age)
		if found := u.tick(&u.others).Actions; slices.ContainsFunc(found, func(each Action) bool { return each.Kind == SetGuard }) != want {
			t.Errorf("after %s: %v", age, found)
		}
	}
}

func TestTargetOfHandoverKeepsItsFence(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Guard, u.Redis.IsLocked = config.StartGuard, true
	u.expect()
	u.Redis.IsLocked = false
	u.expect(SetGuard)
}

func TestRestoreWaitsUntilTheBackupIsLoadedAndPersisted(t *testing.T) {
	u := healthyUnit(t, a)
	u.Redis = healthyRedis(a, b)
	u.Redis.PrimaryPort, u.Redis.Loading = config.BackupPort, true
	u.expect()
	u.Redis.Loading = false
	u.expect(EndTransfer)
	u.Redis = healthyRedis(a, a)
	u.Redis.Guard, u.Redis.AOFRewriting = config.StartGuard, true
	u.expect()
	u.expectReasons(Restoring)
	u.Redis.AOFRewriting = false
	u.expect(SetGuard)
}
