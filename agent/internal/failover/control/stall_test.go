package control

import (
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func TestSentinelTimerFollowsTheStateOfThePrimary(t *testing.T) {
	for name, each := range map[string]struct {
		silentMS, timerMS int
		isBusy            bool
		want              int
	}{
		"it answers":                        {0, 18_000, false, 2000},
		"a PING is under way":               {100, 2000, true, 2000},
		"it is busy":                        {300, 2000, true, 18_000},
		"it is dead":                        {300, 2000, false, 2000},
		"it was busy, and has died":         {7000, 18_000, false, 9000},
		"it stays dead":                     {8000, 9000, false, 9000},
		"it has not answered since a start": {3000, 10_000, false, 10_000},
		"it is busy beyond the limit":       {19_000, 18_000, true, 18_000},
		"a third unit has joined meanwhile": {60_000, int(forever.Milliseconds()), false, 20_000},
	} {
		cluster := &config.Cluster{MinReplicas: 1, DownAfterMS: 2000, Limits: config.DefaultLimits}
		seen := topology.Sentinel{SilentMS: each.silentMS, DownAfterMS: each.timerMS}
		if found := TimerMS(cluster, seen, func() bool { return each.isBusy }); found != each.want {
			t.Errorf("%s: %d ms, want %d", name, found, each.want)
		}
	}
}

func (u *unit) stallFor(d time.Duration) {
	u.Redis = topology.Redis{Host: a, Reply: topology.Stalled}
	u.expect()
	u.now = u.now.Add(d)
}

func TestPrimaryIsKilledBeyondTheStallLimitOnlyIfItCanBeReplaced(t *testing.T) {
	situations{
		"a replica is eligible": {unchanged, []Kind{KillStalled}},
		"down-after is longer":  {func(u *unit) { u.Cluster.DownAfterMS = 20_000 }, nil},
		"there are two units":   {func(u *unit) { u.Cluster.MinReplicas = 0 }, nil},
		"no replica answers":    {func(u *unit) { u.others.Redis = nil }, nil},
		"no replica is eligible": {func(u *unit) {
			u.others.Redis[0].Priority, u.others.Redis[1].Priority = config.NotEligible, config.NotEligible
		}, nil},
	}.check(t, a, func(u *unit) { u.stallFor(16 * time.Second) })
}

func TestPrimaryIsKilledWithinTheStallLimitOnlyIfItIsBeingReplaced(t *testing.T) {
	situations{
		"it is only busy":       {unchanged, nil},
		"a Sentinel fails over": {func(u *unit) { inFailover(&u.others.Sentinels[1]) }, []Kind{KillStalled}},
	}.check(t, a, func(u *unit) { u.stallFor(15 * time.Second) })
}

func TestOneTimeoutAfterAFrozenPodKillsNothing(t *testing.T) {
	u := healthyUnit(t, a)
	u.now, u.Redis = u.now.Add(time.Minute), topology.Redis{Host: a, Reply: topology.Stalled}
	u.others.Began, u.others.Ended = u.now, u.now
	if d := u.tick(&u.others); len(d.Actions) > 0 {
		t.Errorf("actions %v", d.Actions)
	}
}

func TestStalledReplicaIsKilledOnlyAsAReplacedPrimary(t *testing.T) {
	u := healthyUnit(t, b)
	u.stallFor(time.Minute)
	u.expect()
	u.Process.Started = u.now
	u.sentinelsName(a, epoch(1))
	u.expect()
	u.sentinelsName(b, epoch(2))
	u.expect(KillStalled)
}
