package control

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// unit drives Decide for unit a of three. It applies no action; a test changes the snapshot itself.
type unit struct {
	*testing.T
	Snapshot
	others topology.Survey
	memory Memory
	now    time.Time
}

func healthyRedis(host, primary string) topology.Redis {
	r := topology.Redis{Host: host, Reply: topology.Replied, Guard: 1, MaxLag: 2, PingSeconds: 1, Compresses: true}
	r.Info = topology.Info{Role: topology.RoleReplica, Priority: config.Eligible, AOFEnabled: true, HasKeys: true}
	r.Stream.ReplID = "stream"
	if host != primary {
		r.PrimaryHost, r.Link = primary, topology.LinkUp
		return r
	}
	r.Role, r.GoodReplicas = topology.RolePrimary, 2
	for _, each := range config.Without([]string{a, b, c}, host) {
		r.Replicas = append(r.Replicas, topology.Replica{Host: each, Online: true})
	}
	return r
}

func healthyUnit(t *testing.T, primary string) *unit {
	u := &unit{T: t, now: time.Unix(1e9, 0)}
	u.Cluster = &config.Cluster{Host: a, Peers: []string{a, b, c}, MinReplicas: 1, DownAfterMS: 2000, Limits: config.DefaultLimits}
	u.Process.Started, u.Redis, u.Sentinel = u.now.Add(-time.Hour), healthyRedis(a, primary), reports(a, primary)
	u.others.Redis = []topology.Redis{healthyRedis(b, primary), healthyRedis(c, primary)}
	u.others.Sentinels = []topology.Sentinel{reports(a, primary), reports(b, primary), reports(c, primary)}
	u.expect(ReportReady)
	return u
}

// tick decides once, with or without replies of the other pods.
func (u *unit) tick(replies *topology.Survey) Decision {
	u.now = u.now.Add(time.Millisecond)
	if u.Redis.Reply == topology.Replied {
		u.memory.stall.repliedAt = u.now // A test that advances the clock leaves out the ticks in between.
	}
	u.Peers, u.Primary = replies, replies
	d := Decide(&u.Snapshot, u.memory, u.now)
	u.memory = d.Memory
	return d
}

// expect decides, answers any query to other pods, and checks the actions.
func (u *unit) expect(want ...Kind) {
	u.Helper()
	d := u.tick(nil)
	if d.NeedsPeers || d.NeedsPrimary {
		u.others.Began, u.others.Ended = u.now, u.now
		d.Actions = append(d.Actions, u.tick(&u.others).Actions...)
	}
	var kinds []Kind
	for _, each := range d.Actions {
		if each.Kind != Log && !slices.Contains(kinds, each.Kind) {
			kinds = append(kinds, each.Kind)
		}
	}
	if !slices.Equal(kinds, want) {
		u.Fatalf("actions %q, want %q", kinds, want)
	}
}

func (u *unit) expectReasons(want Reasons) {
	u.Helper()
	if u.memory.Reasons != want {
		u.Fatalf("reasons %q, want %q", u.memory.Reasons, want)
	}
}

func TestIdleUnitNeitherActsNorQueriesOtherPods(t *testing.T) {
	for _, primary := range []string{a, b} {
		if d := healthyUnit(t, primary).tick(nil); len(d.Actions) > 0 || d.NeedsPeers || d.NeedsPrimary || d.Pause != time.Second {
			t.Errorf("with the primary %s: %+v", primary, d)
		}
	}
}

func TestFenceIsRaisedWithoutRepliesOfOtherPods(t *testing.T) {
	silent := []topology.KnownNode{{Host: b, Priority: 1, SilentMS: 1000}, {Host: c, Priority: 1, SilentMS: 1000}}
	for reason, cause := range map[Reasons]func(*unit){
		NoQuorum:         func(u *unit) { u.Quorum.IsWaiting = true },
		VolumeFails:      func(u *unit) { u.Redis.HasDiskError = true },
		ReadOnly:         func(u *unit) { u.Redis.StandbyEpoch = 1 },
		Partitioned:      func(u *unit) { u.Sentinel.Replicas, u.Sentinel.Others, u.Sentinel.DownAfterMS = silent, silent, 2000 },
		ExternalReplicas: func(u *unit) { u.Redis.Replicas = []topology.Replica{{Host: "10.0.0.1", Online: true}} },
	} {
		u := healthyUnit(t, a)
		cause(u)
		if !slices.ContainsFunc(u.tick(nil).Actions, func(a Action) bool { return a.Kind == SetGuard && a.Value == config.StartGuard }) {
			t.Errorf("no fence for %s", reason)
		}
		u.expectReasons(reason)
	}
}

func TestStalledLinksAreClosedAgainUntilTheyAreGone(t *testing.T) {
	u := healthyUnit(t, a)
	u.Sentinel.DownAfterMS = 2000
	u.Sentinel.Replicas = []topology.KnownNode{{Host: b, Priority: 1, SilentMS: 1000}, {Host: c, Priority: 1, SilentMS: 1000}}
	u.expect(CloseReplicaLinks)
	u.expect()
	u.Redis.Replicas[0].LagSeconds = 3
	u.expect(CloseReplicaLinks)
	u.Redis.Replicas = nil
	u.expect()
}

func TestIsolatedHandoverTargetIsFencedUnlessAReplicaHasAttached(t *testing.T) {
	for hasAttached, want := range map[bool]Reasons{false: Partitioned, true: 0} {
		u := healthyUnit(t, b)
		u.Redis, u.Sentinel = healthyRedis(a, a), reports(a, a)
		if u.Redis.Guard = 0; hasAttached {
			u.tick(nil)
		}
		unseen := []topology.KnownNode{{Host: b, Priority: 100, SilentMS: 1000}, {Host: c, Priority: 100, SilentMS: 1000}}
		u.Redis.Replicas, u.Sentinel.Replicas, u.Sentinel.Others, u.Sentinel.DownAfterMS = nil, unseen, unseen, 2000
		u.tick(nil)
		u.expectReasons(want)
	}
}

func TestFenceStaysUntilNoReasonIsLeft(t *testing.T) {
	u := healthyUnit(t, a)
	replicas := u.Redis.Replicas
	u.Redis.Guard, u.Redis.IsHandingOver, u.Redis.Replicas, u.Quorum.IsClosed = config.StartGuard, true, nil, true
	u.others.Sentinels = u.others.Sentinels[:1]
	for _, step := range []struct {
		reason Reasons
		end    func()
	}{
		{HandingOver, func() { u.Redis.IsHandingOver = false }},
		{Unconfirmed, func() {
			u.others.Sentinels = append(u.others.Sentinels, reports(b, a), reports(c, a, flags("failover_in_progress")))
		}},
		{FailingOver, func() { u.others.Sentinels[2] = reports(c, a) }},
		{NoQuorum, func() { u.Quorum.IsClosed = false }},
		{TooFewReplicas, func() { u.Redis.Replicas = replicas }},
	} {
		u.expect()
		u.expectReasons(step.reason)
		step.end()
	}
	u.expect(SetGuard)
}

func TestScaleDownDoesNotLowerTheGuardOfAReplacedPrimary(t *testing.T) {
	u := healthyUnit(t, a)
	u.Cluster.Peers, u.Cluster.Leaving, u.Cluster.MinReplicas = []string{a, b}, []string{c}, 0
	u.Redis.Replicas, u.Redis.GoodReplicas = nil, 0
	u.others.Redis[0].Priority, u.others.Redis[1].Priority = config.NotEligible, config.NotEligible
	u.others.Sentinels = []topology.Sentinel{reports(a, a), reports(c, c, epoch(1))}
	u.expect()
	u.others.Sentinels = u.others.Sentinels[:1]
	u.expect(SetGuard)
}

func TestScaleDownKeepsTheGuardUntilDepartingUnitsAnswerOrAreGone(t *testing.T) {
	for name, end := range map[string]func(*unit){
		"answer": func(u *unit) {
			u.others.Redis = []topology.Redis{{Host: b, Reply: topology.Refused}, healthyRedis(c, a)}
			u.expect()
			u.others.Redis[1].Priority = config.NotEligible
		},
		"gone": func(u *unit) { u.Cluster.Leaving = nil },
	} {
		t.Run(name, func(t *testing.T) {
			u := healthyUnit(t, a)
			u.Cluster.Peers, u.Cluster.Leaving, u.Cluster.MinReplicas = []string{a}, []string{b, c}, 0
			u.Redis.Replicas, u.Redis.GoodReplicas = nil, 0
			u.others.Redis, u.others.Sentinels = nil, u.others.Sentinels[:1]
			u.expect()
			end(u)
			u.expect(SetGuard)
		})
	}
}

func TestReplicaOfTwoUnitsWithdrawsAndStaysIneligible(t *testing.T) {
	u := healthyUnit(t, b)
	u.Cluster.Peers, u.Cluster.MinReplicas, u.Redis.Guard = []string{a, b}, 0, 0
	u.others.Redis[0].Guard = 0
	u.expect(SetPriority)
	u.Redis.Priority = config.NotEligible
	u.expect()
}

func TestPrimaryStepsDownOnceItsOwnSentinelHasReplacedIt(t *testing.T) {
	u := healthyUnit(t, a)
	u.others = topology.Survey{}
	// The Sentinel is renewed, and then hears of an earlier failover.
	for _, own := range []topology.Sentinel{reports(a, a, epoch(5)), reports(a, a), reports(a, b, epoch(4))} {
		u.Sentinel, u.others.Sentinels = own, []topology.Sentinel{own}
		u.expect()
	}
	u.Sentinel = reports(a, b, epoch(6))
	u.others.Sentinels = []topology.Sentinel{u.Sentinel, reports(c, a, epoch(7))}
	u.expect(SetGuard)
	u.Redis.Guard, u.others.Sentinels = config.StartGuard, u.others.Sentinels[:1]
	u.expect(StepDown)
}

func TestGuardCountsAStoppingReplicaUntilItWithdraws(t *testing.T) {
	for priority, want := range map[int][]Kind{config.Eligible: {SetGuard}, config.NotEligible: nil} {
		u := healthyUnit(t, a)
		u.Redis.Guard, u.Redis.Replicas, u.others.Redis = 0, u.Redis.Replicas[:1], u.others.Redis[:1]
		u.others.Redis[0].IsStopping, u.others.Redis[0].Priority = true, priority
		u.expect(want...)
	}
}

func TestLastUnitWithoutPersistenceWaitsAMinuteForSilentDepartingUnits(t *testing.T) {
	u := healthyUnit(t, a)
	u.Cluster.Peers, u.Cluster.Leaving, u.Cluster.Persistence = []string{a}, []string{b}, config.NoPersistence
	u.Process, u.Redis, u.Volume.Data = Process{}, topology.Redis{}, topology.NoData
	u.others = topology.Survey{Sentinels: []topology.Sentinel{reports(a, a)}}
	u.expect()
	u.now = u.now.Add(copyWait)
	u.expect(StartPrimary)
}

func TestPauseWithoutAFenceIsReportedAsHandover(t *testing.T) {
	u := healthyUnit(t, a)
	u.Redis.MaxLag, u.Redis.IsLocked = 0, true
	u.expect()
	u.expectReasons(HandingOver)
}

func TestReplicaOfAFencedPrimaryWaitsForItsOwnSentinel(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Priority, u.others.Redis[0].Guard, u.Sentinel = config.NotEligible, config.StartGuard, reports(a, c)
	u.expect()
	u.others.Redis[0].LacksVolume = true // It needs a successor.
	u.expect(SetPriority)
	u.Sentinel, u.others.Redis[0].LacksVolume = reports(a, b), false
	u.expect(SetPriority)
}

func TestRepliesFromBeforeAPromotionAreIgnored(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis = healthyRedis(a, a)
	if d := u.tick(&u.others); len(d.Actions) > 0 || !d.NeedsPeers {
		t.Errorf("%+v", d)
	}
	u.expect(StepDown)
}

func TestReplicaBecomesEligibleOnlyOnceThePrimaryCountsIt(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Priority, u.others.Redis[0].Guard = config.NotEligible, 0
	u.expect()
	u.others.Redis[0].Guard = 1
	u.expect(SetPriority)
}

func TestReplicaBecomesEligibleOnlyOnceThePrimaryStreamsToIt(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Priority, u.Redis.Stream = config.NotEligible, topology.Stream{HasBacklog: true, BacklogFrom: 70, Offset: 70}
	u.expect()
	u.Redis.Stream.Offset = 84
	u.expect(SetPriority)
}

func TestReplicaBecomesEligibleOnceItHasTheWritesThatQueuedUp(t *testing.T) {
	u := healthyUnit(t, b)
	own, primary := &u.Redis.Stream, &u.others.Redis[0].Stream
	for range 2 {
		u.Redis.Priority, primary.Offset = config.NotEligible, own.Offset+1000
		u.expect()
		own.Offset, primary.Offset = primary.Offset, primary.Offset+10
		u.expect(SetPriority)
		u.Redis.Priority = config.Eligible
		u.expect()
	}
}

func TestReplicaThatLoadsAFullSyncBecomesIneligible(t *testing.T) {
	u := healthyUnit(t, b)
	u.Redis.Link, u.Redis.Syncing, u.Redis.Loading = topology.LinkDown, true, true
	u.expect()
	u.now = u.now.Add(reconnectGrace)
	u.expect(SetPriority)
}

func TestStalledRestoreEndsWithTheOldData(t *testing.T) {
	for found, want := range map[Restore][]Kind{{}: nil, {HasOldData: true}: {EndTransfer}, {HasDroppedOldData: true}: {Stop}} {
		u := healthyUnit(t, a)
		u.Redis, u.Restore = healthyRedis(a, b), found
		u.Redis.Guard, u.Redis.PrimaryPort, u.Redis.Link, u.Redis.LinkNeverUp = config.StartGuard, config.BackupPort, topology.LinkDown, true
		u.expect()
		u.expectReasons(Restoring)
		u.now = u.now.Add(config.TransferTimeout)
		u.expect(want...)
	}
}

func TestFenceIsConfirmedToStandbyOnlyWhenStoredAndSpread(t *testing.T) {
	u := healthyUnit(t, a)
	u.Redis.IsFenceRequested = true
	u.expect(StoreEpoch, NotifyCharm, SetEpoch)
	u.Redis.StandbyEpoch, u.Redis.Guard = 1, config.StartGuard
	u.expect(StoreEpoch)
	u.Volume.StandbyEpoch = 1
	u.expect(SendEpoch)
	u.others.Redis[0].StandbyEpoch, u.others.Redis[1] = 1, topology.Redis{Host: c, Reply: topology.Stalled}
	u.expect()
	u.others.Redis[1] = healthyRedis(c, a)
	u.others.Redis[1].StandbyEpoch = 1
	u.expect(ConfirmFence)
}

func TestStandbyLetsItsReplicasSyncBeforeItJoinsTheSourceAgain(t *testing.T) {
	u := healthyUnit(t, a)
	u.Cluster.StandbyEpoch, u.Cluster.Source, u.Standby.IsAdmitted = 1, &config.Source{StandbyEpoch: 1}, true
	u.Volume.StandbyEpoch, u.Redis.StandbyEpoch, u.Redis.Guard = 1, 1, config.StartGuard
	u.expect(JoinSource)
	u.Redis.ReplicatesSource, u.Redis.Link = true, topology.LinkDown
	u.expect()
	u.now = u.now.Add(u.Cluster.Limits.LinkDownTimeout)
	u.expect(LeaveSource)
	u.Redis.ReplicatesSource = false
	u.expect()
	u.now = u.now.Add(rejoinDelay)
	u.expect(JoinSource)
}

func TestExecutorsNeedTheLatestEpochAndAvoidTilt(t *testing.T) {
	inTilt := func(s *topology.Sentinel) { s.IsInTilt = true }
	sentinels := []topology.Sentinel{reports(a, a, epoch(2), inTilt), reports(b, a, epoch(1)), reports(c, a, epoch(2)), reports(d, b, epoch(2))}
	if found := Executors(a, []string{a, b, c, d}, sentinels); !slices.Equal(found, []string{c, a}) {
		t.Error(found)
	}
}
