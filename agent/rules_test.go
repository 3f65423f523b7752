package main

import (
	"encoding/json"
	"os"
	"strconv"
	"testing"
)

var threeUnits = &Cluster{Host: a, Peers: []string{a, b, c}}

func pongAge(ageMS int) func(*Sentinel) { return func(s *Sentinel) { s.PongAgeMS = ageMS } }

func TestStandingOfARestartedPrimary(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		third  []Sentinel
		wanted Standing
	}{
		"alone":                         {nil, unreached},
		"a majority":                    {[]Sentinel{reports(b, a)}, accepted},
		"heard only before its start":   {[]Sentinel{reports(b, a, pongAge(1000))}, unreached},
		"one that leaves has no voice":  {[]Sentinel{reports(d, a)}, unreached},
		"one reports it as down":        {[]Sentinel{reports(b, a), reports(c, a, down)}, reportedDown},
		"one fails over":                {[]Sentinel{reports(b, a), reports(c, a, failingOver)}, contested},
		"one that leaves fails over":    {[]Sentinel{reports(b, a), reports(d, a, failingOver)}, contested},
		"one has a later primary":       {[]Sentinel{reports(b, a), reports(c, b, epoch(1))}, contested},
		"one has a primary from before": {[]Sentinel{reports(b, a, epoch(2)), reports(c, b, epoch(1))}, accepted},
		"most report it as down":        {[]Sentinel{reports(b, a, down), reports(c, a, down)}, unreached},
	} {
		if found := threeUnits.standing(append(test.third, reports(a, a)), 1000); found != test.wanted {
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
		if found := threeUnits.successor(test.sentinels); found != test.wanted {
			t.Errorf("%s: %q, not %q", name, found, test.wanted)
		}
	}
}

func TestIsCutOff(t *testing.T) {
	heard := func(host string) KnownReplica { return KnownReplica{Host: host, Priority: eligible, SilentMS: 999} }
	silent := func(host string) KnownReplica { return KnownReplica{Host: host, Priority: eligible, SilentMS: 1000} }
	withdrawn := func(host string) KnownReplica { return KnownReplica{Host: host, SilentMS: 1000} }
	here, away := Info{"last-ping-sent": "0"}, Info{"last-ping-sent": "1000"}
	down := Info{"flags": "s_down,sentinel,disconnected", "last-ping-sent": "0", "last-ok-ping-reply": "2000"}
	three, two := &Cluster{Peers: []string{a, b, c}, MinReplicas: 1}, &Cluster{Peers: []string{a, b}}
	for name, test := range map[string]struct {
		cluster   *Cluster
		replicas  []KnownReplica
		sentinels []Info
		wanted    bool
	}{
		"all are silent":                    {three, []KnownReplica{silent(b), silent(c)}, []Info{away, away}, true},
		"only the Sentinels are":            {three, []KnownReplica{heard(b), heard(c)}, []Info{away, away}, false},
		"only the replicas are":             {three, []KnownReplica{silent(b), silent(c)}, []Info{here, here}, false},
		"one replica replies":               {three, []KnownReplica{heard(b), silent(c)}, []Info{away, away}, false},
		"one Sentinel replies":              {three, []KnownReplica{silent(b), silent(c)}, []Info{here, away}, false},
		"only one that leaves replies":      {three, []KnownReplica{silent(b), silent(c), heard(d)}, []Info{away, away, here}, true},
		"one withdrew, and one is lost":     {three, []KnownReplica{withdrawn(b), silent(c)}, []Info{away, away}, true},
		"all withdrew":                      {three, []KnownReplica{withdrawn(b), withdrawn(c)}, []Info{away, away}, false},
		"only a removed one did not":        {three, []KnownReplica{withdrawn(b), withdrawn(c), silent(d)}, []Info{away, away}, false},
		"a third comes while one is lost":   {three, []KnownReplica{silent(b)}, []Info{away}, false},
		"a Sentinel cannot be dialled":      {three, []KnownReplica{silent(b), silent(c)}, []Info{away, down}, true},
		"the other units are still to come": {three, nil, nil, false},
		"one of two is no majority":         {two, []KnownReplica{silent(b)}, []Info{away}, false},
	} {
		if found := test.cluster.isCutOff(Sentinel{Replicas: test.replicas, Quorum: 2}, test.sentinels, 1000); found != test.wanted {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestNeededReplicas(t *testing.T) {
	for name, test := range map[string]struct {
		found  []eligibility
		inSync []string
		wanted int
	}{
		"both could be promoted":      {[]eligibility{promotable, promotable}, nil, 2},
		"one may be behind a cut":     {[]eligibility{unknown, unpromotable}, nil, 1},
		"none could be promoted":      {[]eligibility{unpromotable, unpromotable}, nil, 0},
		"one is in sync, but not fit": {[]eligibility{unpromotable, unpromotable}, []string{c}, 1},
	} {
		if found := neededReplicas([]string{b, c}, test.found, test.inSync); found != test.wanted {
			t.Errorf("%s: %d, not %d", name, found, test.wanted)
		}
	}
}

// The charm is tested by the same cases.
func TestCanTakeOver(t *testing.T) {
	var contract struct {
		Source, Host string
		Cases        []struct {
			Name    string
			Replica *struct {
				Role, Primary string
				LinkUp        bool `json:"link_up"`
				Priority      int
				Stopping      bool
			}
			Sentinels []struct {
				Host, Primary string
				Flags         []string
				Epoch         int
			}
			Verdict string
		}
	}
	text, err := os.ReadFile("../tests/contract/take_over.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &contract); err != nil {
		t.Fatal(err)
	}
	for _, test := range contract.Cases {
		var info Info
		if r := test.Replica; r != nil {
			info = Info{
				"role":               map[string]string{"primary": "master", "replica": "slave"}[r.Role],
				"master_host":        r.Primary,
				"master_link_status": map[bool]string{true: "up", false: "down"}[r.LinkUp],
				"slave_priority":     strconv.Itoa(r.Priority),
			}
		}
		var sentinels []Sentinel
		for _, s := range test.Sentinels {
			sentinels = append(sentinels, reports(s.Host, s.Primary, flags(s.Flags...), epoch(s.Epoch)))
		}
		found := canTakeOver(contract.Host, info, contract.Source, sentinels) && !test.Replica.Stopping
		if found != (test.Verdict == "fit") {
			t.Errorf("%s: %t", test.Name, found)
		}
	}
}

func TestPromotesOnly(t *testing.T) {
	for name, test := range map[string]struct {
		sentinel Sentinel
		wanted   bool
	}{
		"the other is not eligible":  {reports(c, a, withReplica(b, 100), withReplica(c, 0)), true},
		"the other is down":          {reports(c, a, withReplica(b, 100), withReplica(c, 100, "s_down")), true},
		"both are eligible":          {reports(c, a, withReplica(b, 100), withReplica(c, 100)), false},
		"the target is not eligible": {reports(c, a, withReplica(b, 0)), false},
		"the target is disconnected": {reports(c, a, withReplica(b, 100, "disconnected")), false},
		"an outsider ranks after it": {reports(c, a, withReplica(b, 1), withReplica("10.0.0.9", 100)), true},
		"an outsider ranks with it":  {reports(c, a, withReplica(b, 1), withReplica("10.0.0.9", 1)), false},
		"a unit ranks after it":      {reports(c, a, withReplica(b, 1), withReplica(c, 100)), false},
		"the target is unknown":      {reports(c, a), false},
	} {
		if found := threeUnits.promotesOnly(test.sentinel, b); found != test.wanted {
			t.Errorf("%s: %t", name, found)
		}
	}
}
