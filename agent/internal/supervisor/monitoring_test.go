package supervisor

import (
	"testing"

	"pod-agent/internal/topology"
)

func TestNodeIsUnmonitoredOnlyIfSentinelSendsNoPing(t *testing.T) {
	for name, each := range map[string]struct {
		node topology.KnownNode
		want bool
	}{
		"healthy":                      {topology.KnownNode{ReplyAgeMS: 900}, false},
		"clock set back a little":      {topology.KnownNode{ReplyAgeMS: -3000}, false},
		"frozen node":                  {topology.KnownNode{ReplyAgeMS: 9000, SilentMS: 8600}, false},
		"dead node":                    {topology.KnownNode{ReplyAgeMS: 9000, Flags: []topology.Flag{"disconnected"}}, false},
		"clock set back":               {topology.KnownNode{ReplyAgeMS: -600_000}, true},
		"clock set back during a PING": {topology.KnownNode{ReplyAgeMS: 9000}, true},
	} {
		if got := isUnmonitored(each.node); got != each.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
