package topology

import (
	"testing"

	"pod-agent/internal/config"
)

var threeUnits = &config.Cluster{Host: a, Peers: []string{a, b, c}}

func pongAge(ageMS int) func(*Sentinel) { return func(s *Sentinel) { s.PongAgeMS = ageMS } }

func TestStandingOfARestartedPrimary(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		third  []Sentinel
		wanted Standing
	}{
		"alone":                         {nil, Unreached},
		"a majority":                    {[]Sentinel{reports(b, a)}, Accepted},
		"heard only before its start":   {[]Sentinel{reports(b, a, pongAge(1000))}, Unreached},
		"one that leaves has no voice":  {[]Sentinel{reports(d, a)}, Unreached},
		"one reports it as down":        {[]Sentinel{reports(b, a), reports(c, a, down)}, ReportedDown},
		"one fails over":                {[]Sentinel{reports(b, a), reports(c, a, failingOver)}, Contested},
		"one that leaves fails over":    {[]Sentinel{reports(b, a), reports(d, a, failingOver)}, Contested},
		"one has a later primary":       {[]Sentinel{reports(b, a), reports(c, b, epoch(1))}, Contested},
		"one has a primary from before": {[]Sentinel{reports(b, a, epoch(2)), reports(c, b, epoch(1))}, Accepted},
		"most report it as down":        {[]Sentinel{reports(b, a, down), reports(c, a, down)}, Unreached},
	} {
		if found := StandingOf(threeUnits, append(test.third, reports(a, a)), 1000); found != test.wanted {
			t.Errorf("%s: %d, not %d", name, found, test.wanted)
		}
	}
}

func TestSuccessor(t *testing.T) {
	later, failingOver := epoch(1), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		sentinels []Sentinel
		wanted    string
	}{
		"all name it":                 {[]Sentinel{reports(a, a), reports(b, a), reports(c, a)}, ""},
		"most name a later one":       {[]Sentinel{reports(a, a), reports(b, b, later), reports(c, b, later)}, b},
		"most name the one before it": {[]Sentinel{reports(a, b), reports(b, b), reports(c, a, later)}, ""},
		"a failover is under way":     {[]Sentinel{reports(b, b, later), reports(c, b, later, failingOver)}, ""},
		"no majority":                 {[]Sentinel{reports(b, b, later)}, ""},
	} {
		if found, isReplaced := Successor(threeUnits, test.sentinels); found != test.wanted || isReplaced != (found != "") {
			t.Errorf("%s: %q, not %q", name, found, test.wanted)
		}
	}
}

func TestIsCutOff(t *testing.T) {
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
		wanted    bool
	}{
		"all are silent":                    {three, []KnownNode{silent(b), silent(c)}, []KnownNode{away, away}, true},
		"only the Sentinels are":            {three, []KnownNode{heard(b), heard(c)}, []KnownNode{away, away}, false},
		"only the replicas are":             {three, []KnownNode{silent(b), silent(c)}, []KnownNode{here, here}, false},
		"one replica replies":               {three, []KnownNode{heard(b), silent(c)}, []KnownNode{away, away}, false},
		"one Sentinel replies":              {three, []KnownNode{silent(b), silent(c)}, []KnownNode{here, away}, false},
		"only one that leaves replies":      {three, []KnownNode{silent(b), silent(c), heard(d)}, []KnownNode{away, away, here}, true},
		"one withdrew, and one is lost":     {three, []KnownNode{withdrawn(b), silent(c)}, []KnownNode{away, away}, true},
		"all withdrew":                      {three, []KnownNode{withdrawn(b), withdrawn(c)}, []KnownNode{away, away}, false},
		"only a removed one did not":        {three, []KnownNode{withdrawn(b), withdrawn(c), silent(d)}, []KnownNode{away, away}, false},
		"a third comes while one is lost":   {three, []KnownNode{silent(b)}, []KnownNode{away}, false},
		"a Sentinel cannot be dialled":      {three, []KnownNode{silent(b), silent(c)}, []KnownNode{away, down}, true},
		"the other units are still to come": {three, nil, nil, false},
		"one of two is no majority":         {two, []KnownNode{silent(b)}, []KnownNode{away}, false},
	} {
		if found := IsCutOff(test.cluster, Sentinel{Replicas: test.replicas, Quorum: 2}, test.sentinels, 1000); found != test.wanted {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestNeededReplicas(t *testing.T) {
	for name, test := range map[string]struct {
		found  Eligibilities
		inSync []string
		wanted int
	}{
		"both could be promoted":      {Eligibilities{Promotable, Promotable}, nil, 2},
		"one may be behind a cut":     {Eligibilities{MaybePromotable, Unpromotable}, nil, 1},
		"none could be promoted":      {Eligibilities{Unpromotable, Unpromotable}, nil, 0},
		"one is in sync, but not fit": {Eligibilities{Unpromotable, Unpromotable}, []string{c}, 1},
	} {
		if found := NeededReplicas([]string{b, c}, test.found, test.inSync); found != test.wanted {
			t.Errorf("%s: %d, not %d", name, found, test.wanted)
		}
	}
}
