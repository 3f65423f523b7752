package control

import (
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// hold sets the size of the data in memory and of the AOF. The AOF takes the volume, but for the reserve.
func (u *unit) hold(dataMiB, aofMiB int) {
	u.Redis.DatasetMemory, u.Redis.AOFBytes = dataMiB*mib, aofMiB*mib
	u.Volume.FileBytes, u.Volume.FreeBytes = int64(aofMiB)*mib, int64(1008-aofMiB)*mib
}

// noteMeasurement makes the present data known to take that much on disk.
func (u *unit) noteMeasurement(diskMiB int64) {
	u.memory.volume.rewrite.sample = sample{diskMiB * mib, int64(u.Redis.DatasetMemory), u.Volume.FileBytes, 0}
}

// withData returns a unit whose data is known not to compress.
func withData(t *testing.T, primary string, dataMiB, aofMiB int) *unit {
	u := withFree(t, primary, 0)
	u.hold(dataMiB, aofMiB)
	u.noteMeasurement(int64(dataMiB))
	return u
}

func (u *unit) expectStop(want bool) {
	u.Helper()
	if u.memory.StopsGrowth() != want {
		u.Fatalf("growth is stopped: %t", !want)
	}
}

func TestGrowthStopsBelowAFifthOnlyIfNoRewriteFits(t *testing.T) {
	for name, each := range map[string]struct {
		dataMiB, aofMiB int
		stops           bool
		want            []Kind
	}{
		"a fifth is free": {800, 803, false, nil},
		"less is free":    {800, 804, true, nil},
		"it is full":      {800, 990, false, []Kind{SetGuard, NotifyCharm}},
		"a rewrite fits":  {100, 850, false, []Kind{RewriteAOF}},
		"it only just is": {120, 850, true, []Kind{RewriteAOF}},
	} {
		t.Run(name, func(t *testing.T) {
			u := withData(t, a, each.dataMiB, each.aofMiB)
			u.expect(each.want...)
			u.expectStop(each.stops)
		})
	}
}

func TestSpaceThatARewriteTakesDoesNotStopGrowth(t *testing.T) {
	u := withData(t, a, 400, 500)
	u.expect(RewriteAOF)
	u.Redis.AOFRewriting, u.Volume.FreeBytes, u.Volume.RewrittenBytes = true, 108*mib, 400*mib
	u.expect()
	u.Redis.AOFRewriting, u.Redis.AOFBytes, u.Volume.FileBytes = false, 400*mib, 400*mib
	u.expect()
	u.expectStop(false)
}

func TestDataIsMeasuredOnlyIfThatDecidesWhetherARewriteFits(t *testing.T) {
	u := withFree(t, a, 0)
	u.hold(450, 450)
	u.expect()
	u.hold(500, 500)
	u.expect(MeasureData)
	u.expect()
	u.Volume.MeasuredBytes = 50 * mib
	u.expect()
	u.Volume.MeasuredBytes = 0
	u.hold(650, 650)
	u.expect(RewriteAOF)

	// The new base file is a sample too. Deleted data may have been what compressed.
	u.hold(650, 65)
	u.Volume.BaseBytes = 65 * mib
	u.expect()
	u.now = u.now.Add(time.Minute)
	u.hold(650, 700)
	u.expect(RewriteAOF)
	u.hold(400, 700)
	u.now = u.now.Add(rewriteGrace)
	u.expect(MeasureData)
}

func TestFailedMeasurementIsRepeatedLaterEachTime(t *testing.T) {
	u := withFree(t, a, 0)
	u.hold(500, 500)
	for _, pause := range []time.Duration{5, 10, 20, 40} {
		u.expect(MeasureData)
		u.Volume.HasFailedMeasurement = true
		u.expect()
		u.Volume.HasFailedMeasurement, u.now = false, u.now.Add((pause-1)*time.Second)
		u.expect()
		u.now = u.now.Add(time.Second)
	}
}

func TestFailedMeasurementDoesNotHoldBackARewriteThatTheSampleAllows(t *testing.T) {
	u := withData(t, a, 900, 700)
	u.noteMeasurement(200)
	u.hold(600, 700)
	u.expect(MeasureData)
	u.Volume.HasFailedMeasurement = true
	u.expect(RewriteAOF)
}

func TestDataThatCompressesIsSlowedBeforeItOutgrowsItsRewrite(t *testing.T) {
	u := withData(t, a, 500, 125)
	u.noteMeasurement(125)
	u.hold(900, 525)
	u.expect(MeasureData)
	u.Redis.Saving = true
	u.hold(1000, 625)
	u.expect()
	u.hold(1050, 675)
	u.expect(SlowWrites)

	// What was added during the measurement counts in full, so it takes another.
	u = withData(t, a, 1000, 610)
	u.noteMeasurement(250)
	u.hold(1070, 680)
	u.expect(SlowWrites, MeasureData)
}

func TestDataThatReplacesDeletedDataCountsAsIfItDidNotCompress(t *testing.T) {
	u := withData(t, a, 400, 100)
	u.noteMeasurement(100)
	u.hold(0, 110)
	u.expect()
	u.hold(500, 610)
	u.expect(MeasureData)
}

func TestFailedRewriteDiscardsTheSample(t *testing.T) {
	u := withData(t, a, 600, 700)
	u.noteMeasurement(100)
	u.expect(RewriteAOF)
	u.Redis.LastAOFRewrite, u.now = topology.WriteFailed, u.now.Add(rewriteGrace)
	u.expect(MeasureData)
}

func TestRedisStartsItsOwnRewritesOnlyWithRoomToSpare(t *testing.T) {
	for dataMiB, isAllowed := range map[int]bool{0: true, 290: true, 300: false, 460: false} {
		if u := withData(t, a, dataMiB, dataMiB); u.tick(nil).Memory.AllowsAutoRewrites() != isAllowed {
			t.Errorf("with %d MiB: %t", dataMiB, !isAllowed)
		}
	}
}

func TestWritesAreSlowedOnceTheyTakeTheRoomOfTheRewrite(t *testing.T) {
	u := withData(t, a, 300, 400)
	u.expect(RewriteAOF)
	u.Redis.AOFRewriting = true
	u.hold(300, 600)
	u.expect()
	u.hold(300, 620)
	u.expect(SlowWrites)
}

func TestRewriteThatBarelyFitsDoesNotMakeTheVolumeFull(t *testing.T) {
	for name, each := range map[string]struct {
		freeMiB int64
		after   time.Duration
		isFull  bool
	}{
		"one request too many":       {31, 0, false},
		"far too many":               {15, 0, true},
		"the space has not returned": {31, rewriteGrace, true},
	} {
		u := withData(t, a, 300, 400)
		u.expect(RewriteAOF)
		u.Volume.FreeBytes, u.now = each.freeMiB<<20, u.now.Add(each.after)
		if isFull := u.tick(nil).Memory.LacksVolume(); isFull != each.isFull {
			t.Errorf("%s: full is %v", name, isFull)
		}
	}
}

func TestWritesAreSlowedForARewriteThatRedisHasBegun(t *testing.T) {
	u := withData(t, a, 200, 400)
	u.Redis.AOFRewriting = true
	u.expect()
	u.hold(200, 720)
	u.expect(SlowWrites)
}

func TestWritesAreSlowedBeforeTheyTakeTheRoomOfARewriteThatWaits(t *testing.T) {
	for name, each := range map[string]struct {
		primary         string
		dataMiB, aofMiB int
		isSlowed        bool
	}{
		"there is room":        {a, 300, 600, false},
		"it is running out":    {a, 300, 620, true},
		"it is too late":       {a, 300, 700, false},
		"the data is growing":  {a, 470, 470, false},
		"it is one of several": {b, 300, 620, false},
	} {
		u := withData(t, each.primary, each.dataMiB, each.aofMiB)
		if u.Redis.Saving = true; u.decides(SlowWrites) != each.isSlowed {
			t.Errorf("%s: %t", name, !each.isSlowed)
		}
	}
	u := withData(t, a, 300, 620)
	u.expect(RewriteAOF)
	u.expect(SlowWrites) // until the next try
}

func TestOnlyOverwritesAreSlowedDuringAMeasurement(t *testing.T) {
	u := withFree(t, a, 0)
	u.hold(500, 500)
	u.expect(MeasureData)
	u.Redis.Saving = true
	u.hold(600, 600)
	u.expect()
	u.hold(600, 620)
	u.expect(SlowWrites)
}

func TestSpaceOfTheOldAOFIsAwaitedBeforeAMeasurement(t *testing.T) {
	u := withData(t, a, 500, 500)
	u.noteMeasurement(300)
	u.Redis.AOFRewriting = true
	u.expect()
	u.hold(500, 650)
	u.Redis.AOFRewriting, u.Volume.FreeBytes = false, 100*mib
	u.expect()
}

func TestPrimaryHandsOverBeforeGrowthStopsToAReplicaWithRoom(t *testing.T) {
	u := withData(t, a, 460, 780)
	u.Sentinel = reports(a, a, withReplica(b, config.Eligible), withReplica(c, config.Eligible))
	u.Sentinel.DownAfterMS, u.others.Redis[0].IsShortOfRoom = 2000, true
	u.expect()
	u.hold(460, 790)
	u.others.Redis[1].IsShortOfRoom = true
	u.expect()
	u.others.Redis[1].IsShortOfRoom, u.now = false, u.now.Add(time.Second)
	u.others.Began, u.others.Ended = u.now, u.now
	if found := u.tick(&u.others).Actions; len(found) != 1 || found[0].Kind != HandOver || !slices.Equal(found[0].Hosts, []string{c}) {
		t.Errorf("actions %v", found)
	}
}

func TestPrimaryOfTwoUnitsHandsOverForRoomAlthoughItsReplicaIsNotEligible(t *testing.T) {
	u := withData(t, a, 460, 790)
	u.Cluster.Peers, u.Cluster.MinReplicas, u.Redis.Guard, u.others.Redis = []string{a, b}, 0, 0, u.others.Redis[:1]
	u.Sentinel = reports(a, a, withReplica(b, config.NotEligible))
	u.Sentinel.DownAfterMS, u.others.Redis[0].Priority = 2000, config.NotEligible
	if !u.decides(HandOver) {
		t.Error("growth stops beside a replica with room")
	}
}

func TestReplicaReplacesItsAOFBeforeGrowthStopsIfThatGainsEnough(t *testing.T) {
	for dataMiB, isReplaced := range map[int]bool{200: false, 460: true, 600: false} {
		if withData(t, b, dataMiB, 700).decides(ReplaceAOF) != isReplaced {
			t.Errorf("with %d MiB: %t", dataMiB, !isReplaced)
		}
	}
}

func TestReplicaWhoseDataFitsOnlyCompressedReplacesItsAOF(t *testing.T) {
	u := withFree(t, b, 0)
	u.hold(1000, 800)
	u.Redis.AOFEnabled, u.Redis.Priority = false, config.NotEligible
	u.expect(MeasureData)
	if u.Volume.MeasuredBytes = 800 * mib; !u.decides(ReplaceAOF) {
		t.Error("the AOF is not replaced")
	}
}

func TestReplicaWithoutALinkStartsNoRewriteThatMayNotFit(t *testing.T) {
	u := withFree(t, b, 0)
	u.hold(1000, 800)
	u.Redis.AOFEnabled, u.Redis.Priority, u.Redis.Link = false, config.NotEligible, topology.LinkDown
	if first, next := u.decides(Log), u.decides(Log); !first || next {
		t.Errorf("the wait is logged at first: %t, and again: %t", first, next)
	}
	if u.decides(EnableAOF) || u.decides(Stop) {
		t.Error("the replica does not wait for its link")
	}
	if u.hold(100, 800); !u.decides(EnableAOF) {
		t.Error("a rewrite that fits does not start")
	}
	if u.hold(1000, 0); !u.decides(EnableAOF) {
		t.Error("the volume stays without a copy, although the data may compress")
	}
}

func TestReplicaClaimsNoRoomJustAfterARewrite(t *testing.T) {
	u := withData(t, b, 780, 0)
	u.Redis.AOFRewriting = true
	u.tick(nil)
	u.hold(780, 780)
	u.noteMeasurement(780)
	u.Redis.AOFRewriting = false
	if u.tick(nil); !u.memory.IsShortOfRoom() {
		t.Error("the primary would hand over to a replica that has no more room")
	}
}

func TestPrimaryAwaitsTheSpaceOfItsOldAOFBeforeItHandsOver(t *testing.T) {
	u := withData(t, a, 460, 790)
	u.Sentinel = reports(a, a, withReplica(b, config.Eligible), withReplica(c, config.Eligible))
	u.Sentinel.DownAfterMS, u.memory.volume.rewrite.rewritingAt = 2000, u.now
	if u.decides(HandOver) {
		t.Error("it hands over at once")
	}
	if u.now = u.now.Add(rewriteGrace); !u.decides(HandOver) {
		t.Error("it does not hand over")
	}
}

func TestScheduledRewriteDoesNotDelayAHandoverForRoom(t *testing.T) {
	u := withData(t, a, 460, 790)
	u.Sentinel = reports(a, a, withReplica(b, config.Eligible), withReplica(c, config.Eligible))
	u.Sentinel.DownAfterMS, u.Redis.AOFRewriteDue = 2000, true
	if !u.decides(HandOver) {
		t.Error("it does not hand over")
	}
}
