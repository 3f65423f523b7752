package control

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

var threeUnits = &config.Cluster{Host: a, Peers: []string{a, b, c}}

func pongAge(ageMS int) func(*topology.Sentinel) {
	return func(s *topology.Sentinel) { s.PongAgeMS = ageMS }
}

func TestAcceptanceOfRestartedPrimary(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		third []topology.Sentinel
		want  acceptance
	}{
		"alone":                        {nil, unreached},
		"a majority":                   {[]topology.Sentinel{reports(b, a)}, accepted},
		"last reply predates restart":  {[]topology.Sentinel{reports(b, a, pongAge(1000))}, unreached},
		"departing unit has no vote":   {[]topology.Sentinel{reports(d, a)}, unreached},
		"minority reports sdown":       {[]topology.Sentinel{reports(b, a), reports(c, a, down)}, reportedDown},
		"failover in progress":         {[]topology.Sentinel{reports(b, a), reports(c, a, failingOver)}, contested},
		"failover by a departing unit": {[]topology.Sentinel{reports(b, a), reports(d, a, failingOver)}, contested},
		"other primary, newer epoch":   {[]topology.Sentinel{reports(b, a), reports(c, b, epoch(1))}, contested},
		"other primary, older epoch":   {[]topology.Sentinel{reports(b, a, epoch(2)), reports(c, b, epoch(1))}, accepted},
		"majority reports sdown":       {[]topology.Sentinel{reports(b, a, down), reports(c, a, down)}, unreached},
	} {
		if found := acceptanceOf(threeUnits, append(test.third, reports(a, a)), 1000); found != test.want {
			t.Errorf("%s: %d, want %d", name, found, test.want)
		}
	}
}

func TestSuccessor(t *testing.T) {
	later, failingOver := epoch(1), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		sentinels []topology.Sentinel
		want      string
	}{
		"still the primary":          {[]topology.Sentinel{reports(a, a), reports(b, a), reports(c, a)}, ""},
		"majority has newer primary": {[]topology.Sentinel{reports(a, a), reports(b, b, later), reports(c, b, later)}, b},
		"majority has older primary": {[]topology.Sentinel{reports(a, b), reports(b, b), reports(c, a, later)}, ""},
		"a failover is under way":    {[]topology.Sentinel{reports(b, b, later), reports(c, b, later, failingOver)}, ""},
		"no majority":                {[]topology.Sentinel{reports(b, b, later)}, ""},
	} {
		if found, isReplaced := successor(threeUnits, test.sentinels); found != test.want || isReplaced != (found != "") {
			t.Errorf("%s: %q, want %q", name, found, test.want)
		}
	}
}

func TestIsPartitioned(t *testing.T) {
	heard := func(host string) topology.KnownNode {
		return topology.KnownNode{Host: host, Priority: config.Eligible, SilentMS: 999}
	}
	silent := func(host string) topology.KnownNode {
		return topology.KnownNode{Host: host, Priority: config.Eligible, SilentMS: 1000}
	}
	withdrawn := func(host string) topology.KnownNode { return topology.KnownNode{Host: host, SilentMS: 1000} }
	known := topology.ParseKnownNodes([]any{
		[]any{"last-ping-sent", "0"},
		[]any{"last-ping-sent", "1000"},
		[]any{"flags", "s_down,sentinel,disconnected", "last-ping-sent", "0", "last-ok-ping-reply", "2000"},
	})
	here, away, down := known[0], known[1], known[2]
	three, two := &config.Cluster{Peers: []string{a, b, c}, MinReplicas: 1}, &config.Cluster{Peers: []string{a, b}}
	for name, test := range map[string]struct {
		cluster   *config.Cluster
		replicas  []topology.KnownNode
		sentinels []topology.KnownNode
		want      bool
	}{
		"all peers unreachable":            {three, []topology.KnownNode{silent(b), silent(c)}, []topology.KnownNode{away, away}, true},
		"only Sentinels unreachable":       {three, []topology.KnownNode{heard(b), heard(c)}, []topology.KnownNode{away, away}, false},
		"only replicas unreachable":        {three, []topology.KnownNode{silent(b), silent(c)}, []topology.KnownNode{here, here}, false},
		"one replica replies":              {three, []topology.KnownNode{heard(b), silent(c)}, []topology.KnownNode{away, away}, false},
		"one Sentinel replies":             {three, []topology.KnownNode{silent(b), silent(c)}, []topology.KnownNode{here, away}, false},
		"only a departing unit replies":    {three, []topology.KnownNode{silent(b), silent(c), heard(d)}, []topology.KnownNode{away, away, here}, true},
		"one replica ineligible, one lost": {three, []topology.KnownNode{withdrawn(b), silent(c)}, []topology.KnownNode{away, away}, true},
		"all replicas ineligible":          {three, []topology.KnownNode{withdrawn(b), withdrawn(c)}, []topology.KnownNode{away, away}, false},
		"only a removed unit is eligible":  {three, []topology.KnownNode{withdrawn(b), withdrawn(c), silent(d)}, []topology.KnownNode{away, away}, false},
		"scaling up with one unit lost":    {three, []topology.KnownNode{silent(b)}, []topology.KnownNode{away}, false},
		"a Sentinel cannot be dialled":     {three, []topology.KnownNode{silent(b), silent(c)}, []topology.KnownNode{away, down}, true},
		"peers have not started":           {three, nil, nil, false},
		"scaling down to one":              {&config.Cluster{Peers: []string{a}, Leaving: []string{b, c}}, []topology.KnownNode{silent(b), silent(c)}, []topology.KnownNode{away, away}, true},
		"one of two is no majority":        {two, []topology.KnownNode{silent(b)}, []topology.KnownNode{away}, false},
	} {
		now := tick{Snapshot: &Snapshot{Cluster: test.cluster, Redis: topology.Redis{Guard: 1}}}
		if found := now.isPartitioned(topology.Sentinel{Replicas: test.replicas, Quorum: 2, Others: test.sentinels}, 1000); found != test.want {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestIsLeftBehind(t *testing.T) {
	replica := func(silentSeconds, offset int) topology.Info {
		return topology.Info{
			Role: topology.RoleReplica, PrimaryHost: "p", Link: topology.LinkUp, Priority: config.Eligible,
			SilentSeconds: silentSeconds, Offset: offset, Stream: topology.Stream{ReplID: "a"},
		}
	}
	for name, each := range map[string]struct {
		own, other topology.Info
		want       bool
	}{
		"partitioned alone":        {replica(3, 10), replica(0, 20), true},
		"the primary is gone":      {replica(3, 10), replica(3, 20), false},
		"one PING is late":         {replica(2, 10), replica(0, 20), false},
		"the other is not ahead":   {replica(3, 10), replica(0, 10), false},
		"the other is unreachable": {replica(3, 10), topology.Info{}, false},
	} {
		if got := isLeftBehind(each.own, each.other); got != each.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
