package topology

import (
	"testing"

	"pod-agent/internal/config"
)

var threeUnits = &config.Cluster{Host: a, Peers: []string{a, b, c}}

func pongAge(ageMS int) func(*Sentinel) { return func(s *Sentinel) { s.PongAgeMS = ageMS } }

func TestAcceptanceOfRestartedPrimary(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		third []Sentinel
		want  Acceptance
	}{
		"alone":                        {nil, Unreached},
		"a majority":                   {[]Sentinel{reports(b, a)}, Accepted},
		"last reply predates restart":  {[]Sentinel{reports(b, a, pongAge(1000))}, Unreached},
		"departing unit has no vote":   {[]Sentinel{reports(d, a)}, Unreached},
		"minority reports sdown":       {[]Sentinel{reports(b, a), reports(c, a, down)}, ReportedDown},
		"failover in progress":         {[]Sentinel{reports(b, a), reports(c, a, failingOver)}, Contested},
		"failover by a departing unit": {[]Sentinel{reports(b, a), reports(d, a, failingOver)}, Contested},
		"other primary, newer epoch":   {[]Sentinel{reports(b, a), reports(c, b, epoch(1))}, Contested},
		"other primary, older epoch":   {[]Sentinel{reports(b, a, epoch(2)), reports(c, b, epoch(1))}, Accepted},
		"majority reports sdown":       {[]Sentinel{reports(b, a, down), reports(c, a, down)}, Unreached},
	} {
		if found := AcceptanceOf(threeUnits, append(test.third, reports(a, a)), 1000); found != test.want {
			t.Errorf("%s: %d, want %d", name, found, test.want)
		}
	}
}

func TestSuccessor(t *testing.T) {
	later, failingOver := epoch(1), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		sentinels []Sentinel
		want      string
	}{
		"still the primary":          {[]Sentinel{reports(a, a), reports(b, a), reports(c, a)}, ""},
		"majority has newer primary": {[]Sentinel{reports(a, a), reports(b, b, later), reports(c, b, later)}, b},
		"majority has older primary": {[]Sentinel{reports(a, b), reports(b, b), reports(c, a, later)}, ""},
		"a failover is under way":    {[]Sentinel{reports(b, b, later), reports(c, b, later, failingOver)}, ""},
		"no majority":                {[]Sentinel{reports(b, b, later)}, ""},
	} {
		if found, isReplaced := Successor(threeUnits, test.sentinels); found != test.want || isReplaced != (found != "") {
			t.Errorf("%s: %q, want %q", name, found, test.want)
		}
	}
}

func TestIsPartitioned(t *testing.T) {
	heard := func(host string) KnownNode { return KnownNode{Host: host, Priority: config.Eligible, SilentMS: 999} }
	silent := func(host string) KnownNode { return KnownNode{Host: host, Priority: config.Eligible, SilentMS: 1000} }
	withdrawn := func(host string) KnownNode { return KnownNode{Host: host, SilentMS: 1000} }
	known := ParseKnownNodes([]any{
		[]any{"last-ping-sent", "0"},
		[]any{"last-ping-sent", "1000"},
		[]any{"flags", "s_down,sentinel,disconnected", "last-ping-sent", "0", "last-ok-ping-reply", "2000"},
	})
	here, away, down := known[0], known[1], known[2]
	three, two := &config.Cluster{Peers: []string{a, b, c}, MinReplicas: 1}, &config.Cluster{Peers: []string{a, b}}
	for name, test := range map[string]struct {
		cluster   *config.Cluster
		replicas  []KnownNode
		sentinels []KnownNode
		want      bool
	}{
		"all peers unreachable":            {three, []KnownNode{silent(b), silent(c)}, []KnownNode{away, away}, true},
		"only Sentinels unreachable":       {three, []KnownNode{heard(b), heard(c)}, []KnownNode{away, away}, false},
		"only replicas unreachable":        {three, []KnownNode{silent(b), silent(c)}, []KnownNode{here, here}, false},
		"one replica replies":              {three, []KnownNode{heard(b), silent(c)}, []KnownNode{away, away}, false},
		"one Sentinel replies":             {three, []KnownNode{silent(b), silent(c)}, []KnownNode{here, away}, false},
		"only a departing unit replies":    {three, []KnownNode{silent(b), silent(c), heard(d)}, []KnownNode{away, away, here}, true},
		"one replica ineligible, one lost": {three, []KnownNode{withdrawn(b), silent(c)}, []KnownNode{away, away}, true},
		"all replicas ineligible":          {three, []KnownNode{withdrawn(b), withdrawn(c)}, []KnownNode{away, away}, false},
		"only a removed unit is eligible":  {three, []KnownNode{withdrawn(b), withdrawn(c), silent(d)}, []KnownNode{away, away}, false},
		"scaling up with one unit lost":    {three, []KnownNode{silent(b)}, []KnownNode{away}, false},
		"a Sentinel cannot be dialled":     {three, []KnownNode{silent(b), silent(c)}, []KnownNode{away, down}, true},
		"peers have not started":           {three, nil, nil, false},
		"one of two is no majority":        {two, []KnownNode{silent(b)}, []KnownNode{away}, false},
	} {
		if found := IsPartitioned(test.cluster, Sentinel{Replicas: test.replicas, Quorum: 2}, test.sentinels, 1000); found != test.want {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestNeededReplicas(t *testing.T) {
	for name, test := range map[string]struct {
		found  Eligibilities
		inSync []string
		want   int
	}{
		"both could be promoted":        {Eligibilities{Promotable, Promotable}, nil, 2},
		"one may be partitioned":        {Eligibilities{MaybePromotable, Unpromotable}, nil, 1},
		"none could be promoted":        {Eligibilities{Unpromotable, Unpromotable}, nil, 0},
		"one is in sync but ineligible": {Eligibilities{Unpromotable, Unpromotable}, []string{c}, 1},
	} {
		if found := NeededReplicas([]string{b, c}, test.found, test.inSync); found != test.want {
			t.Errorf("%s: %d, want %d", name, found, test.want)
		}
	}
}
