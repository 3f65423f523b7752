package topology

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pod-agent/internal/config"
)

const a, b, c, d = "host-0", "host-1", "host-2", "host-3"

func reports(host, primary string, change ...func(*Sentinel)) Sentinel {
	found := Sentinel{Host: host, Advertised: primary, Recorded: primary, Flags: []Flag{"master"}}
	for _, each := range change {
		each(&found)
	}
	return found
}

func flags(words ...Flag) func(*Sentinel)    { return func(s *Sentinel) { s.Flags = words } }
func epoch(number int) func(*Sentinel)       { return func(s *Sentinel) { s.Epoch = number } }
func advertises(host string) func(*Sentinel) { return func(s *Sentinel) { s.Advertised = host } }
func withReplica(host string, priority int, flags ...Flag) func(*Sentinel) {
	return func(s *Sentinel) {
		s.Replicas = append(s.Replicas, KnownNode{Host: host, Priority: priority, Flags: append(flags, "slave")})
	}
}

func TestDecide(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	all := []Sentinel{reports(a, a), reports(b, a), reports(c, a)}
	missed := []Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100))}
	able := append(slices.Clone(all[:2]), reports(c, a, withReplica(c, 100)))
	const (
		back      = "primary: named by a majority, with its data"
		guarded   = "guarded primary: named by a majority, with its data"
		begins    = "primary: the first in this application"
		empty     = "wait: this node is empty and must not be primary"
		broken    = "wait: the append-only file of this node is damaged"
		nobody    = "wait: no majority of the Sentinels names a primary"
		noticed   = "wait: the Sentinels have noticed the absence of this node"
		switching = "wait: a failover from this node is under way"
		yielded   = "wait: a replica is about to replace this node"
		later     = "wait: a Sentinel knows of a later failover"
		asks      = "ask [host-1 host-2]"
		follows   = "follow [host-1]"
	)
	alone, volatile := []string{a}, &config.Cluster{Persistence: config.NoPersistence}
	lately, again := 3999*time.Millisecond, 4*time.Second
	for name, test := range map[string]struct {
		sentinels []Sentinel
		facts     Facts
		peers     []string
		wanted    string
	}{
		// Cases with and without a Sentinel majority.
		"nobody answers":              {nil, Facts{}, nil, nobody},
		"a minority names it":         {all[:1], Facts{}, nil, nobody},
		"half of four is no majority": {all[:2], Facts{}, []string{a, b, c, d}, nobody},
		"they disagree":               {[]Sentinel{reports(a, a), reports(b, b), reports(c, c)}, Facts{}, nil, nobody},
		"two of three name it":        {all[:2], Facts{}, nil, guarded},
		"two of three name another":   {[]Sentinel{reports(a, a), reports(b, b), reports(c, b)}, Facts{}, nil, follows},
		"another is named, and it is empty": {
			[]Sentinel{reports(b, b), reports(c, b)}, Facts{Data: NoData}, nil, follows},
		"what they give out counts, not what they record": {
			[]Sentinel{reports(b, a, failingOver, advertises(b)), reports(c, a, advertises(b))}, Facts{}, nil, follows},
		"one has just promoted it": {
			[]Sentinel{reports(a, b, failingOver, advertises(a), epoch(1)), reports(b, b), reports(c, b)}, Facts{}, nil, later},
		// The node has its data.
		"alone, it has nobody to wait for": {all[:1], Facts{}, alone, back},
		"alone, with a snapshot":           {all[:1], Facts{Data: Snapshot}, alone, guarded},
		"with a snapshot":                  {all, Facts{Data: Snapshot}, nil, guarded},
		"the permit is for the empty":      {all, Facts{MayStartEmpty: true}, nil, guarded},
		// A failover from the node is imminent or in progress.
		"one fails over from it":         {append(slices.Clone(all[:2]), reports(c, a, failingOver)), Facts{}, nil, switching},
		"one of a unit that leaves does": {append(slices.Clone(all), reports(d, a, failingOver)), Facts{}, nil, switching},
		"one fails over from another": {
			[]Sentinel{reports(a, b), reports(b, b, failingOver), reports(c, b)}, Facts{}, nil, follows},
		"one has missed it":          {missed, Facts{}, nil, noticed},
		"one has missed it for long": {missed, Facts{DownFor: again}, nil, noticed},
		"for too long":               {missed, Facts{DownFor: again + 1}, nil, guarded},
		"with nobody eligible":       {[]Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 0))}, Facts{}, nil, guarded},
		"with nobody up": {
			[]Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100, "s_down"))}, Facts{}, nil, guarded},
		"with nobody reached": {
			[]Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100, "disconnected"))}, Facts{}, nil, guarded},
		"another is taken for down": {[]Sentinel{reports(a, b, down), reports(b, b), reports(c, b)}, Facts{}, nil, follows},
		"missed, and one fails over already": {
			[]Sentinel{reports(a, a), reports(b, a, down), reports(c, a, flags("s_down", "master", "failover_in_progress"))},
			Facts{DownFor: time.Hour}, nil, switching},
		// The node has no usable data, or should be replaced by a replica.
		"empty":               {all, Facts{Data: NoData}, nil, asks},
		"empty, asked lately": {all, Facts{Data: NoData, SinceRequest: lately}, nil, empty},
		"empty, asked before": {all, Facts{Data: NoData, SinceRequest: again}, nil, asks},
		"empty, and missed":   {missed[:2], Facts{Data: NoData, DownFor: time.Hour}, nil, empty},
		"empty, one has lost its state": {
			[]Sentinel{reports(a, a, epoch(3)), reports(b, a), reports(c, a, epoch(3))}, Facts{Data: NoData}, nil, "ask [host-2]"},
		"empty, only its own knows the latest": {
			[]Sentinel{reports(a, a, epoch(3)), reports(b, a), reports(c, a)}, Facts{Data: NoData}, nil, empty},
		"empty and alone":           {all[:1], Facts{Data: NoData}, alone, empty},
		"empty without persistence": {all, Facts{Data: NoData, Cluster: volatile}, nil, asks},
		"empty without persistence, and alone": {
			all[:1], Facts{Data: NoData, Cluster: volatile}, alone, "primary: alone, and without persistence"},
		"the same, and one leaves": {
			[]Sentinel{reports(a, a), reports(d, a)}, Facts{Data: NoData, Cluster: volatile}, alone, empty},
		"damaged":                       {all, Facts{Data: Damaged}, nil, asks},
		"damaged, asked lately":         {all, Facts{Data: Damaged, SinceRequest: lately}, nil, broken},
		"damaged and alone":             {all[:1], Facts{Data: Damaged}, alone, broken},
		"damaged, and the first of all": {all[:1], Facts{Data: Damaged, MayStartEmpty: true}, alone, broken},
		"damaged, and another leads": {
			[]Sentinel{reports(a, b), reports(b, b), reports(c, b)}, Facts{Data: Damaged}, nil, follows},
		"foreign":               {all, Facts{Data: Foreign}, nil, asks},
		"foreign, asked lately": {all, Facts{Data: Foreign, SinceRequest: lately}, nil, "refuse"},
		"foreign and alone":     {all[:1], Facts{Data: Foreign}, alone, "refuse"},
		"foreign, and another leads": {
			[]Sentinel{reports(a, b), reports(b, b), reports(c, b)}, Facts{Data: Foreign}, nil, follows},
		"foreign, and nobody answers": {nil, Facts{Data: Foreign}, nil, nobody},
		"damaged, and nobody answers": {nil, Facts{Data: Damaged}, nil, nobody},
		"the first of all":            {nil, Facts{Data: NoData, MayStartEmpty: true}, nil, begins},
		"the first of all, and named": {all, Facts{Data: NoData, MayStartEmpty: true}, nil, begins},
		"a permit, and another is named": {
			[]Sentinel{reports(a, b), reports(b, b)}, Facts{Data: NoData, MayStartEmpty: true}, nil, follows},
		"yields":                        {able, Facts{ShouldYield: true}, nil, asks},
		"yields, asked lately":          {able, Facts{ShouldYield: true, SinceRequest: lately}, nil, yielded},
		"yields, in vain":               {able, Facts{ShouldYield: true, SinceRequest: again}, nil, guarded},
		"yields, with nobody eligible":  {all, Facts{ShouldYield: true}, nil, guarded},
		"yields, with a snapshot alone": {able, Facts{ShouldYield: true, Data: Snapshot}, nil, guarded},
		"yields, and is alone":          {all[:1], Facts{ShouldYield: true}, alone, back},
		"yields, and another leads": {
			[]Sentinel{reports(a, b), reports(b, b, withReplica(a, 100))}, Facts{ShouldYield: true}, nil, follows},
		"one that leaves has no voice":  {[]Sentinel{reports(a, a), reports(d, a)}, Facts{}, nil, nobody},
		"one that leaves names another": {append(slices.Clone(all), reports(d, d)), Facts{}, nil, guarded},
		"one that leaves knows more":    {append(slices.Clone(all), reports(d, d, epoch(1))), Facts{}, nil, later},
		"one that leaves knows as much": {
			[]Sentinel{reports(a, a, epoch(1)), reports(b, a), reports(d, d, epoch(1))}, Facts{}, nil, guarded},
		"it knows more, and another is named": {
			[]Sentinel{reports(a, b), reports(b, b), reports(d, d, epoch(10))}, Facts{}, nil, later},
		"both have moved on, the leaver further": {
			[]Sentinel{reports(a, a, epoch(9)), reports(b, a, epoch(9)), reports(d, d, epoch(10))}, Facts{}, nil, later},
	} {
		t.Run(name, func(t *testing.T) {
			facts := test.facts
			cluster := config.Cluster{}
			if facts.Cluster != nil {
				cluster = *facts.Cluster
			}
			cluster.Host, cluster.Peers, cluster.Limits = a, []string{a, b, c}, config.DefaultLimits
			if test.peers != nil {
				cluster.Peers = test.peers
			}
			if facts.Data == "" {
				facts.Data = AOF
			}
			facts.Cluster, facts.Sentinels = &cluster, test.sentinels
			if found := describe(Decide(facts)); found != test.wanted {
				t.Errorf("%s, not %s", found, test.wanted)
			}
		})
	}
}

func describe(decision Decision) string {
	switch decision.Action {
	case ToWait:
		return "wait: " + decision.Reason
	case ToBePrimary:
		return "primary: " + decision.Reason
	case ToBeGuardedPrimary:
		return "guarded primary: " + decision.Reason
	case ToFollow:
		return fmt.Sprint("follow ", decision.Hosts)
	case ToAskFailover:
		return fmt.Sprint("ask ", decision.Hosts)
	}
	return "refuse"
}
