package promotion

import (
	"strings"
	"testing"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

var now = time.Unix(1e9, 0)

// lostPrimary returns two equal, eligible replicas of a. The service of b started weeks ago, and that of c an hour ago.
func lostPrimary() (Request, *topology.Survey) {
	hosts, peers := []string{"b", "c"}, &topology.Survey{}
	for _, host := range hosts {
		peers.Redis = append(peers.Redis, topology.Redis{Host: host, Reply: topology.Replied, Info: topology.Info{
			Role: topology.RoleReplica, HasKeys: true, Priority: config.Eligible, SilentSeconds: 60,
			Stream: topology.Stream{ReplID: "x", Offset: 9}, ReplicaOffset: 9,
		}})
		known := []topology.KnownNode{{Host: "b", Priority: config.Eligible, Offset: 9}, {Host: "c", Priority: config.Eligible, Offset: 9}}
		peers.Sentinels = append(peers.Sentinels, topology.Sentinel{
			Host: host, Advertised: "a", Epoch: 1, Replicas: known, DownAfterMS: 10_000,
		})
	}
	return Request{"a", hosts, hosts, hosts, map[string]float64{"b": 1e9 - 2e6, "c": 1e9 - 3600}}, peers
}

func restart(r *topology.Redis) {
	r.Stream, r.ReplicaOffset, r.LinkNeverUp, r.SilentSeconds = topology.Stream{ReplID: r.Host}, 1, true, 0
}

// restartEmpty gives a replica no keys, and an AOF that was just written.
func restartEmpty(r *topology.Redis, commandBytes int) {
	restart(r)
	r.HasKeys, r.WrittenAt, r.AOFEnabled, r.AOFBaseBytes, r.AOFBytes = false, now, true, 89, 89+commandBytes
}

func outcome(r Request, peers *topology.Survey) string {
	found, err := choose(r, peers, now)
	if err != nil {
		return err.Error()
	} else if rivals := found.peers.Rivals(found.ranking); len(rivals) > 0 {
		return "withdraw " + rivals[0].Host
	}
	sentinel, err := found.readySentinel(r.Primary)
	if err != nil {
		return err.Error()
	}
	return found.ranking[0].Host + " by " + sentinel
}

func TestChoiceOfUnitAndSentinel(t *testing.T) {
	type survey = *topology.Survey
	lead := func(p survey, seenBy ...int) {
		p.Redis[0].Stream.Offset, p.Redis[0].ReplicaOffset = 10, 10
		for _, i := range seenBy {
			p.Sentinels[i].Replicas[0].Offset = 10
		}
	}
	for name, test := range map[string]struct {
		change func(p survey)
		want   string
	}{
		"tie":                           {func(survey) {}, "b by b"},
		"higher offset":                 {func(p survey) { p.Redis[1].Stream.Offset++ }, "c by c"},
		"full volume":                   {func(p survey) { p.Redis[0].LacksVolume = true }, "c by c"},
		"restarted, write time unknown": {func(p survey) { restart(&p.Redis[1]) }, "b by b"},
		"both restarted, times unknown": {func(p survey) { restart(&p.Redis[0]); restart(&p.Redis[1]) }, "withdraw b"},
		"restarted with newer data":     {func(p survey) { restart(&p.Redis[1]); p.Redis[1].WrittenAt = now }, "withdraw b"},
		"drained queue":                 {func(p survey) { restart(&p.Redis[0]); p.Redis[1].HasKeys = false }, "c by c"},
		"dropped for a full sync":       {func(p survey) { p.Redis[0].HasKeys, p.Redis[0].ReplicaOffset = false, 1 }, "c by c"},
		"drained, then restarted":       {func(p survey) { restartEmpty(&p.Redis[1], 500) }, "withdraw b"},
		"restarted on a new volume":     {func(p survey) { restartEmpty(&p.Redis[1], 0) }, "b by b"},
		"TILT":                          {func(p survey) { p.Sentinels[0].IsInTilt = true }, "b by c"},
		"old epoch":                     {func(p survey) { p.Sentinels[0].Epoch = 0 }, "b by c"},
		"permission not seen":           {func(p survey) { p.Sentinels[0].Replicas[0].Priority = 0 }, "b by c"},
		"withdrawal not seen":           {func(p survey) { p.Redis[1].Priority = 0 }, "no Sentinel is ready"},
		"lead not seen":                 {func(p survey) { lead(p) }, "no Sentinel is ready"},
		"lead seen by one":              {func(p survey) { lead(p, 1) }, "b by c"},
		"lead seen only in TILT":        {func(p survey) { lead(p, 1); p.Sentinels[1].IsInTilt = true }, "no Sentinel is ready"},
		"lead seen, all in TILT":        {func(p survey) { lead(p, 1); p.Sentinels[0].IsInTilt, p.Sentinels[1].IsInTilt = true, true }, "b by c"},
		"lead with a link":              {func(p survey) { lead(p); p.Redis[0].Link = topology.LinkUp }, "b by b"},
		"later failover":                {func(p survey) { p.Sentinels[1].Epoch, p.Sentinels[1].Advertised = 2, "c" }, "latest config epoch"},
		"failing over":                  {func(p survey) { p.Sentinels[1].Flags = []topology.Flag{"failover_in_progress"} }, "under way"},
		"primary answers":               {func(p survey) { p.Sentinels[1].Recorded, p.Sentinels[1].Flags = "a", []topology.Flag{"master"} }, "a answers"},
		"silent":                        {func(p survey) { p.Redis = p.Redis[:1] }, "c does not answer"},
		"loading":                       {func(p survey) { p.Redis[1].Loading = true }, "loading"},
		"primary is back":               {func(p survey) { p.Redis[1].Host, p.Redis[1].Role = "a", topology.RolePrimary }, "primary again"},
	} {
		request, peers := lostPrimary()
		test.change(peers)
		if found := outcome(request, peers); !strings.Contains(found, test.want) {
			t.Errorf("%s: %s, want %s", name, found, test.want)
		}
	}
}

func TestBestCandidateWhoseLinkBrokeLongAgo(t *testing.T) {
	for name, test := range map[string]struct {
		change func(best, other *topology.Redis)
		resets bool
	}{
		"the other has restarted":  {func(_, r *topology.Redis) { restart(r); r.ReplicaOffset = 99 }, true},
		"the other is empty":       {func(_, r *topology.Redis) { restart(r); r.HasKeys = false }, false},
		"the other is refused too": {func(_, r *topology.Redis) { r.SilentSeconds = 600 }, false},
		"broke with the primary":   {func(best, r *topology.Redis) { restart(r); best.SilentSeconds = 300 }, false},
	} {
		request, peers := lostPrimary()
		peers.Sentinels[0].PongAgeMS, peers.Sentinels[1].PongAgeMS, peers.Redis[0].SilentSeconds = 300_000, 300_000, 600
		test.change(&peers.Redis[0], &peers.Redis[1])
		if found, err := choose(request, peers, now); err != nil || (found.peers.MayRefuse(found.ranking[0].Host) && found.acceptsOlderData()) != test.resets || len(found.peers.Rivals(found.ranking)) > 0 {
			t.Errorf("%s: %v, %v", name, found.ranking, err)
		}
	}
}
