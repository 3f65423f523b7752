package main

import (
	"maps"
	"testing"
)

var three = &Cluster{Host: a, Peers: []string{a, b, c}}

func pong(ageMS int) func(*Sentinel) { return func(s *Sentinel) { s.PongAgeMS = ageMS } }

func TestTheStandingOfAPrimaryThatCameBack(t *testing.T) {
	down, moves := flags("s_down", "master"), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		third  []Sentinel
		wanted Standing
	}{
		"alone":                         {nil, unheard},
		"a majority":                    {[]Sentinel{says(b, a)}, accepted},
		"heard only before its start":   {[]Sentinel{says(b, a, pong(1000))}, unheard},
		"one that leaves has no voice":  {[]Sentinel{says(d, a)}, unheard},
		"one reports it as down":        {[]Sentinel{says(b, a), says(c, a, down)}, doubted},
		"one fails over":                {[]Sentinel{says(b, a), says(c, a, moves)}, contested},
		"one that leaves fails over":    {[]Sentinel{says(b, a), says(d, a, moves)}, contested},
		"one has a later primary":       {[]Sentinel{says(b, a), says(c, b, epoch(1))}, contested},
		"one has a primary from before": {[]Sentinel{says(b, a, epoch(2)), says(c, b, epoch(1))}, accepted},
		"most report it as down":        {[]Sentinel{says(b, a, down), says(c, a, down)}, unheard},
	} {
		if found := three.standing(append(test.third, says(a, a)), 1000); found != test.wanted {
			t.Errorf("%s: %d, not %d", name, found, test.wanted)
		}
	}
}

func TestWhoHasReplacedAPrimary(t *testing.T) {
	later, moves := epoch(1), flags("master", "failover_in_progress")
	for name, test := range map[string]struct {
		sentinels []Sentinel
		wanted    string
	}{
		"all name it":                 {[]Sentinel{says(a, a), says(b, a), says(c, a)}, ""},
		"most name a later one":       {[]Sentinel{says(a, a), says(b, b, later), says(c, b, later)}, b},
		"most name the one before it": {[]Sentinel{says(a, b), says(b, b), says(c, a, later)}, ""},
		"a failover is under way":     {[]Sentinel{says(b, b, later), says(c, b, later, moves)}, ""},
		"no majority":                 {[]Sentinel{says(b, b, later)}, ""},
	} {
		if found := three.successor(test.sentinels); found != test.wanted {
			t.Errorf("%s: %q, not %q", name, found, test.wanted)
		}
	}
}

func TestHowManyReplicasAPrimaryNeeds(t *testing.T) {
	for name, test := range map[string]struct {
		found  []fitness
		inSync []string
		wanted int
	}{
		"both could be promoted":      {[]fitness{fit, fit}, nil, 2},
		"one may be behind a cut":     {[]fitness{unknown, unfit}, nil, 1},
		"none could be promoted":      {[]fitness{unfit, unfit}, nil, 0},
		"one is in sync, but not fit": {[]fitness{unfit, unfit}, []string{c}, 1},
	} {
		if found := neededReplicas([]string{b, c}, test.found, test.inSync); found != test.wanted {
			t.Errorf("%s: %d, not %d", name, found, test.wanted)
		}
	}
}

func TestWhoCanTakeOver(t *testing.T) {
	calm := []Sentinel{says(a, a), says(b, a)}
	for name, test := range map[string]struct {
		change    Info
		sentinels []Sentinel
		wanted    bool
	}{
		"in sync":                         {nil, calm, true},
		"link down":                       {Info{"master_link_status": "down"}, calm, false},
		"follows another":                 {Info{"master_host": c}, calm, false},
		"not eligible":                    {Info{"slave_priority": "0"}, calm, false},
		"its Sentinel is silent":          {nil, calm[:1], false},
		"its Sentinel misses the primary": {nil, []Sentinel{says(b, a, flags("s_down", "master"))}, false},
		"its Sentinel has an old epoch":   {nil, []Sentinel{says(a, a, epoch(1)), says(b, a)}, false},
	} {
		info := Info{"role": "slave", "master_host": a, "master_link_status": "up", "slave_priority": "100"}
		maps.Copy(info, test.change)
		if found := canTakeOver(b, info, a, test.sentinels); found != test.wanted {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestWhetherASentinelPromotesOnlyTheTarget(t *testing.T) {
	for name, test := range map[string]struct {
		sentinel Sentinel
		wanted   bool
	}{
		"the other is not eligible":  {says(c, a, knows(b, 100), knows(c, 0)), true},
		"the other is down":          {says(c, a, knows(b, 100), knows(c, 100, "s_down")), true},
		"both are eligible":          {says(c, a, knows(b, 100), knows(c, 100)), false},
		"the target is not eligible": {says(c, a, knows(b, 0)), false},
		"the target is disconnected": {says(c, a, knows(b, 100, "disconnected")), false},
		"the target is unknown":      {says(c, a), false},
	} {
		if found := test.sentinel.promotesOnly(b); found != test.wanted {
			t.Errorf("%s: %t", name, found)
		}
	}
}
