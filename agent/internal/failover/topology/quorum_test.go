package topology

import (
	"testing"

	"pod-agent/internal/config"
)

func TestChangedReplIDIndicatesPromotion(t *testing.T) {
	replica := Info{Role: RoleReplica, Stream: Stream{ReplID: "a"}}
	if replica.MayBePrimaryOf("a") || !replica.MayBePrimaryOf("b") {
		t.Error("only another replication ID shows a promotion")
	}
	if !(Info{Role: RolePrimary, Stream: replica.Stream}).MayBePrimaryOf("a") {
		t.Error("a primary is the primary of its stream")
	}
}

func TestIsLeftBehind(t *testing.T) {
	replica := func(silentSeconds, offset int) Info {
		return Info{
			Role: RoleReplica, PrimaryHost: "p", Link: LinkUp, Priority: config.Eligible,
			SilentSeconds: silentSeconds, Offset: offset, Stream: Stream{ReplID: "a"},
		}
	}
	ineligible := replica(0, 20)
	ineligible.Priority = config.NotEligible
	for name, each := range map[string]struct {
		own, other Info
		want       bool
	}{
		"partitioned alone":        {replica(3, 10), replica(0, 20), true},
		"the primary is gone":      {replica(3, 10), replica(3, 20), false},
		"one PING is late":         {replica(2, 10), replica(0, 20), false},
		"the other is not ahead":   {replica(3, 10), replica(0, 10), false},
		"the other is ineligible":  {replica(3, 10), ineligible, false},
		"the other is unreachable": {replica(3, 10), Info{}, false},
	} {
		if got := IsLeftBehind(each.own, each.other); got != each.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
