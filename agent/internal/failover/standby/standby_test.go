package standby

import (
	"errors"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

func TestLagMeterReturnsTimeOfLatestReplicatedOffset(t *testing.T) {
	var meter lagMeter
	for second, each := range []struct{ source, standby, inSync int }{{10, 10, 0}, {20, 15, -1}, {30, 25, 1}, {40, 40, 3}} {
		inSync, isReached := meter.add(sample{each.source, time.Unix(int64(second), 0)}, each.standby)
		if isReached != (each.inSync >= 0) || isReached && inSync.Unix() != int64(each.inSync) {
			t.Errorf("second %d: %v, %t", second, inSync, isReached)
		}
	}
}

func TestErrorsOmitCommandArguments(t *testing.T) {
	problem := "it refuses (ERR unknown command 'AUTH', with args beginning with: 'user' 'secret' ): see"
	if got := quotedArguments.ReplaceAllString(problem, ""); got != "it refuses (ERR unknown command 'AUTH' ): see" {
		t.Error(got)
	}
}

func TestStandbyCountsTowardsMinReplicasUnlessSourceIsSingleUnit(t *testing.T) {
	const guard, replica = "min_slaves_good_slaves:0\n", "connected_slaves:1\nslave0:ip=b,port=6379,state=online\n"
	const standby = "connected_slaves:1\nslave0:ip=b,port=70044,state=online\n"
	source, wasAlone := &config.Source{User: config.StandbyUser}, false
	for step, each := range []struct {
		info   string
		counts bool
	}{{guard, true}, {"", false}, {guard + standby, false}, {guard, false}, {guard + replica, true}, {guard, true}} {
		primary := topology.ParseInfo("role:master\n" + each.info)
		if wouldCountStandby(source, primary, wasAlone) != each.counts {
			t.Errorf("step %d: want %t", step, each.counts)
		}
		wasAlone = isAlone(primary, wasAlone)
	}
}

func TestLinkOutlastsMissedPollsButNotALostSource(t *testing.T) {
	primary, silent := topology.Info{Role: topology.RolePrimary}, explain(errors.New("i/o timeout"))
	l := link{sender: primary, reachedAt: time.Unix(0, 0)}
	for _, each := range []struct {
		second     int64
		err        error
		isOutdated bool
	}{
		{4, silent, false}, {8, silent, false}, {9, nil, false}, {13, silent, false}, {19, silent, true},
		{20, nil, false}, {21, transientError{errShuttingDown}, true},
	} {
		if l.isOutdated(&config.Source{}, primary, each.err, false, time.Unix(each.second, 0)) != each.isOutdated {
			t.Errorf("second %d: want %t", each.second, each.isOutdated)
		}
	}
}
