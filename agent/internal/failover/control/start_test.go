package control

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

const a, b, c, d = "host-0", "host-1", "host-2", "host-3"

func reports(host, primary string, change ...func(*topology.Sentinel)) topology.Sentinel {
	found := topology.Sentinel{Host: host, Advertised: primary, Recorded: primary, Flags: []topology.Flag{"master"}}
	for _, each := range change {
		each(&found)
	}
	return found
}

func flags(words ...topology.Flag) func(*topology.Sentinel) {
	return func(s *topology.Sentinel) { s.Flags = words }
}
func epoch(number int) func(*topology.Sentinel) {
	return func(s *topology.Sentinel) { s.Epoch = number }
}
func advertises(host string) func(*topology.Sentinel) {
	return func(s *topology.Sentinel) { s.Advertised = host }
}
func withReplica(host string, priority int, flags ...topology.Flag) func(*topology.Sentinel) {
	return func(s *topology.Sentinel) {
		s.Replicas = append(s.Replicas, topology.KnownNode{Host: host, Priority: priority, Flags: append(flags, "slave")})
	}
}

func TestStartupRole(t *testing.T) {
	down, failingOver := flags("s_down", "master"), flags("master", "failover_in_progress")
	all := []topology.Sentinel{reports(a, a), reports(b, a), reports(c, a)}
	missed := []topology.Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100))}
	able := []topology.Sentinel{reports(a, a), reports(b, a, withReplica(c, 1)), reports(c, a, withReplica(c, 1))}
	unseen := append(slices.Clone(all[:2]), reports(c, a, withReplica(c, 100)))
	const (
		back       = "primary: named by a majority, with its data"
		guarded    = "guarded primary: named by a majority, with its data"
		begins     = "primary: the first in this application"
		empty      = "wait: this node is empty and must not be primary"
		broken     = "wait: the append-only file of this node is damaged"
		noMajority = "wait: no majority of the Sentinels names a primary"
		noticed    = "wait: the Sentinels have noticed the absence of this node"
		switching  = "wait: a failover from this node is under way"
		yielded    = "wait: a replica is about to replace this node"
		later      = "wait: a Sentinel knows of a later failover"
		asks       = "ask [host-1 host-2]"
		follows    = "follow [host-1]"
	)
	alone, volatile := []string{a}, &config.Cluster{Persistence: config.NoPersistence}
	lately, again := 3999*time.Millisecond, 4*time.Second
	for name, test := range map[string]struct {
		sentinels []topology.Sentinel
		facts     Facts
		peers     []string
		want      string
	}{
		// Cases with and without a Sentinel majority.
		"no Sentinel replies":              {nil, Facts{}, nil, noMajority},
		"minority advertises this node":    {all[:1], Facts{}, nil, noMajority},
		"half of four is no majority":      {all[:2], Facts{}, []string{a, b, c, d}, noMajority},
		"Sentinels disagree":               {[]topology.Sentinel{reports(a, a), reports(b, b), reports(c, c)}, Facts{}, nil, noMajority},
		"majority advertises this node":    {all[:2], Facts{}, nil, guarded},
		"majority advertises another node": {[]topology.Sentinel{reports(a, a), reports(b, b), reports(c, b)}, Facts{}, nil, follows},
		"empty, another node is primary": {
			[]topology.Sentinel{reports(b, b), reports(c, b)}, Facts{Data: topology.NoData}, nil, follows},
		"advertised primary overrides recorded one": {
			[]topology.Sentinel{reports(b, a, failingOver, advertises(b)), reports(c, a, advertises(b))}, Facts{}, nil, follows},
		"just promoted by one Sentinel": {
			[]topology.Sentinel{reports(a, b, failingOver, advertises(a), epoch(1)), reports(b, b), reports(c, b)}, Facts{}, nil, later},
		// The node has its data.
		"single unit":                   {all[:1], Facts{}, alone, back},
		"single unit with a snapshot":   {all[:1], Facts{Data: topology.Snapshot}, alone, guarded},
		"with a snapshot":               {all, Facts{Data: topology.Snapshot}, nil, guarded},
		"empty-start permit is ignored": {all, Facts{MayStartEmpty: true}, nil, guarded},
		// A failover from the node is imminent or in progress.
		"failover in progress":         {append(slices.Clone(all[:2]), reports(c, a, failingOver)), Facts{}, nil, switching},
		"failover by a departing unit": {append(slices.Clone(all), reports(d, a, failingOver)), Facts{}, nil, switching},
		"failover from another node": {
			[]topology.Sentinel{reports(a, b), reports(b, b, failingOver), reports(c, b)}, Facts{}, nil, follows},
		"sdown":                     {missed, Facts{}, nil, noticed},
		"sdown at the time limit":   {missed, Facts{DownFor: again}, nil, noticed},
		"sdown past the time limit": {missed, Facts{DownFor: again + 1}, nil, guarded},
		"sdown, replica ineligible": {[]topology.Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 0))}, Facts{}, nil, guarded},
		"sdown, replica down": {
			[]topology.Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100, "s_down"))}, Facts{}, nil, guarded},
		"sdown, replica disconnected": {
			[]topology.Sentinel{reports(a, a), reports(b, a, down, withReplica(c, 100, "disconnected"))}, Facts{}, nil, guarded},
		"another primary is sdown": {[]topology.Sentinel{reports(a, b, down), reports(b, b), reports(c, b)}, Facts{}, nil, follows},
		"sdown, failover in progress": {
			[]topology.Sentinel{reports(a, a), reports(b, a, down), reports(c, a, flags("s_down", "master", "failover_in_progress"))},
			Facts{DownFor: time.Hour}, nil, switching},
		// The node has no usable data, or should be replaced by a replica.
		"empty":                 {able, Facts{Data: topology.NoData}, nil, asks},
		"empty, recent request": {able, Facts{Data: topology.NoData, SinceRequest: lately}, nil, empty},
		"empty, old request":    {able, Facts{Data: topology.NoData, SinceRequest: again}, nil, asks},
		"empty, sdown":          {missed[:2], Facts{Data: topology.NoData, DownFor: time.Hour}, nil, empty},
		"empty, one Sentinel lost its state": {
			[]topology.Sentinel{reports(a, a, epoch(3)), reports(b, a, withReplica(c, 1)), reports(c, a, epoch(3), withReplica(c, 1))}, Facts{Data: topology.NoData}, nil, "ask [host-2]"},
		"empty, only local Sentinel is current": {
			[]topology.Sentinel{reports(a, a, epoch(3)), reports(b, a), able[2]}, Facts{Data: topology.NoData}, nil, empty},
		"empty, priority unseen":    {unseen, Facts{Data: topology.NoData}, nil, empty},
		"empty and alone":           {all[:1], Facts{Data: topology.NoData}, alone, empty},
		"empty without persistence": {able, Facts{Data: topology.NoData, Cluster: volatile}, nil, asks},
		"empty without persistence, and alone": {
			all[:1], Facts{Data: topology.NoData, Cluster: volatile}, alone, "primary: alone, and without persistence"},
		"empty without persistence, peer departing": {
			[]topology.Sentinel{reports(a, a), reports(d, a)}, Facts{Data: topology.NoData, Cluster: volatile}, alone, empty},
		"damaged":                 {able, Facts{Data: topology.Damaged}, nil, asks},
		"damaged, recent request": {able, Facts{Data: topology.Damaged, SinceRequest: lately}, nil, broken},
		"damaged and alone":       {all[:1], Facts{Data: topology.Damaged}, alone, broken},
		"damaged, bootstrap":      {all[:1], Facts{Data: topology.Damaged, MayStartEmpty: true}, alone, broken},
		"damaged, another node is primary": {
			[]topology.Sentinel{reports(a, b), reports(b, b), reports(c, b)}, Facts{Data: topology.Damaged}, nil, follows},
		"incompatible":                 {able, Facts{Data: topology.Incompatible}, nil, asks},
		"incompatible, recent request": {able, Facts{Data: topology.Incompatible, SinceRequest: lately}, nil, "refuse"},
		"incompatible, single unit":    {all[:1], Facts{Data: topology.Incompatible}, alone, "refuse"},
		"incompatible, another node is primary": {
			[]topology.Sentinel{reports(a, b), reports(b, b), reports(c, b)}, Facts{Data: topology.Incompatible}, nil, follows},
		"incompatible, no Sentinel replies": {nil, Facts{Data: topology.Incompatible}, nil, noMajority},
		"damaged, no Sentinel replies":      {nil, Facts{Data: topology.Damaged}, nil, noMajority},
		"bootstrap":                         {nil, Facts{Data: topology.NoData, MayStartEmpty: true}, nil, begins},
		"bootstrap, already advertised":     {all, Facts{Data: topology.NoData, MayStartEmpty: true}, nil, begins},
		"bootstrap, another node is primary": {
			[]topology.Sentinel{reports(a, b), reports(b, b)}, Facts{Data: topology.NoData, MayStartEmpty: true}, nil, follows},
		"yields":                        {able, Facts{ShouldYield: true}, nil, asks},
		"yields, recent request":        {able, Facts{ShouldYield: true, SinceRequest: lately}, nil, yielded},
		"yields, request had no effect": {able, Facts{ShouldYield: true, SinceRequest: again}, nil, guarded},
		"sdown after a request, with continuous backup":   {missed, Facts{Cluster: &config.Cluster{ContinuousBackup: true}, DownFor: 2 * again, SinceRequest: 3 * again}, nil, noticed},
		"sdown without a request, with continuous backup": {missed, Facts{Cluster: &config.Cluster{ContinuousBackup: true}, DownFor: 2 * again}, nil, guarded},
		"yields, no eligible replica":                     {all, Facts{ShouldYield: true}, nil, guarded},
		"yields, priority not seen yet":                   {unseen, Facts{ShouldYield: true}, nil, guarded},
		"yields, snapshot only":                           {able, Facts{ShouldYield: true, Data: topology.Snapshot}, nil, guarded},
		"yields, single unit":                             {all[:1], Facts{ShouldYield: true}, alone, back},
		"yields, another node is primary": {
			[]topology.Sentinel{reports(a, b), reports(b, b, withReplica(a, 100))}, Facts{ShouldYield: true}, nil, follows},
		"departing unit has no vote":     {[]topology.Sentinel{reports(a, a), reports(d, a)}, Facts{}, nil, noMajority},
		"departing unit disagrees":       {append(slices.Clone(all), reports(d, d)), Facts{}, nil, guarded},
		"departing unit has newer epoch": {append(slices.Clone(all), reports(d, d, epoch(1))), Facts{}, nil, later},
		"departing unit has same epoch": {
			[]topology.Sentinel{reports(a, a, epoch(1)), reports(b, a), reports(d, d, epoch(1))}, Facts{}, nil, guarded},
		"newer epoch overrides another primary": {
			[]topology.Sentinel{reports(a, b), reports(b, b), reports(d, d, epoch(10))}, Facts{}, nil, later},
		"epochs compare numerically": {
			[]topology.Sentinel{reports(a, a, epoch(9)), reports(b, a, epoch(9)), reports(d, d, epoch(10))}, Facts{}, nil, later},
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
				facts.Data = topology.AOF
			}
			if found := describe(decideStart(&cluster, facts, test.sentinels)); found != test.want {
				t.Errorf("%s, want %s", found, test.want)
			}
		})
	}
}

// Facts describe a unit whose Redis is not running.
type Facts struct {
	Cluster                    *config.Cluster
	Data                       topology.Data
	MayStartEmpty, ShouldYield bool
	DownFor, SinceRequest      time.Duration
}

func decideStart(cluster *config.Cluster, f Facts, sentinels []topology.Sentinel) Action {
	now, memory := time.Unix(1e9, 0), Memory{}
	memory.reportedDown.since = now.Add(-f.DownFor)
	if f.SinceRequest > 0 {
		memory.requestedAt = now.Add(-f.SinceRequest)
	}
	current := topology.Redis{Host: c, WrittenAt: now, Role: topology.RoleReplica, Priority: 1, HasKeys: true}
	return Decide(&Snapshot{
		Cluster:  cluster,
		Volume:   Volume{Data: f.Data, MayStartEmpty: f.MayStartEmpty, IsLarge: f.ShouldYield},
		Peers:    &topology.Survey{Began: now, Ended: now, Sentinels: sentinels, Redis: []topology.Redis{current}},
		Upstream: Upstream{AcceptsReplicas: true},
	}, memory, now).Actions[0]
}

func describe(action Action) string {
	switch action.Kind {
	case Log:
		return "wait: " + strings.TrimPrefix(action.Message, "guarded start: waiting: ")
	case StartPrimary:
		return "primary: " + strings.TrimPrefix(action.Message, "guarded start: primary, ")
	case StartFencedPrimary:
		return "guarded primary: " + strings.TrimPrefix(action.Message, "guarded start: primary, ")
	case StartReplica, Quarantine:
		return "follow [" + action.Host + "]"
	case RequestFailover:
		return fmt.Sprint("ask ", action.Hosts)
	case ReportUnreadable:
		return "refuse"
	}
	return string(action.Kind)
}

func TestOutrankedPrimaryWaitsOnlyBrieflyForAUnitThatDoesNotStart(t *testing.T) {
	var memory Memory
	for _, waited := range []time.Duration{0, comparisonWait} {
		now := time.Unix(1e9, 0).Add(waited)
		peers := &topology.Survey{Began: now, Ended: now, Redis: []topology.Redis{
			{Host: b, Reply: topology.Replied, Role: topology.RoleReplica, HasKeys: true}, {Host: c, Reply: topology.Refused},
		}}
		for _, host := range []string{a, b, c} {
			peers.Sentinels = append(peers.Sentinels, reports(host, a, withReplica(b, 0)))
		}
		volume := Volume{Data: topology.Damaged, Comparison: Comparison{Ahead: []string{b, c}}}
		d := Decide(&Snapshot{Cluster: &config.Cluster{Host: a, Peers: []string{a, b, c}}, Volume: volume, Peers: peers}, memory, now)
		isOffer := func(each Action) bool { return each.Kind == OfferReplica && each.Host == b }
		if memory = d.Memory; slices.ContainsFunc(d.Actions, isOffer) != (waited > 0) {
			t.Errorf("after %s: %v", waited, d.Actions)
		}
	}
}
