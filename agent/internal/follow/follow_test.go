package follow

import (
	"testing"
	"time"
)

func TestIsNotNewer(t *testing.T) {
	for theirs, wanted := range map[string]bool{
		"Redis 6.2.14": true, "Redis 7.2.99": true, "Redis 7.4.0": false, "Redis 10.0.0": false, "Valkey 7.2.0": false, "": false,
	} {
		if isNotNewer(theirs, "Redis 7.2.4") != wanted {
			t.Errorf("%q: not %t", theirs, wanted)
		}
	}
}

func TestTheLagIsTheAgeOfTheLastSampleThatWasReached(t *testing.T) {
	var meter lagMeter
	for second, each := range []struct{ source, follower, inSync int }{{10, 10, 0}, {20, 15, -1}, {30, 25, 1}, {40, 40, 3}} {
		inSync, isReached := meter.note(sample{each.source, time.Unix(int64(second), 0)}, each.follower)
		if isReached != (each.inSync >= 0) || isReached && inSync.Unix() != int64(each.inSync) {
			t.Errorf("second %d: %v, %t", second, inSync, isReached)
		}
	}
}

func TestAProblemLosesTheArgumentsOfARefusedCommand(t *testing.T) {
	problem := "it refuses (ERR unknown command 'AUTH', with args beginning with: 'user' 'secret' ): see"
	if got := quotedArguments.ReplaceAllString(problem, ""); got != "it refuses (ERR unknown command 'AUTH' ): see" {
		t.Error(got)
	}
}
