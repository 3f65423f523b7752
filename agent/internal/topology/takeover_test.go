package topology

import (
	"cmp"
	"encoding/json"
	"os"
	"testing"

	"pod-agent/internal/config"
)

// The charm's tests use the same cases.
func TestEvaluateTarget(t *testing.T) {
	var contract struct {
		Source, Host string
		Cases        []struct {
			Name    string
			Units   int // 3 if absent
			Replica *struct {
				Role, Primary      string
				LinkUp             bool `json:"link_up"`
				Priority           int
				Stopping           bool
				Rewriting, Routine bool
				LacksVolume        bool `json:"lacks_volume"`
			}
			Sentinels []struct {
				Host, Primary string
				Flags         []Flag
				Epoch         int
			}
			Verdict Verdict
		}
	}
	text, err := os.ReadFile("../../../tests/contract/take_over.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &contract); err != nil {
		t.Fatal(err)
	}
	if len(contract.Cases) == 0 {
		t.Fatal("no cases")
	}
	for _, test := range contract.Cases {
		info := Redis{Host: contract.Host}
		if r := test.Replica; r != nil {
			info.IsStopping, info.LacksVolume, info.IsRoutineRewrite = r.Stopping, r.LacksVolume, r.Routine
			info.Info = Info{
				AOFEnabled:   true,
				AOFRewriting: r.Rewriting,
				Role:         map[string]Role{"primary": RolePrimary, "replica": RoleReplica}[r.Role],
				PrimaryHost:  r.Primary,
				Link:         map[bool]Link{true: LinkUp, false: LinkDown}[r.LinkUp],
				Priority:     r.Priority,
			}
		}
		var sentinels []Sentinel
		for _, s := range test.Sentinels {
			sentinels = append(sentinels, reports(s.Host, s.Primary, flags(s.Flags...), epoch(s.Epoch)))
		}
		units := cmp.Or(test.Units, 3)
		cluster := &config.Cluster{Peers: make([]string, units), MinReplicas: (units - 1) / 2}
		if found := EvaluateTarget(cluster, info, contract.Source, sentinels); found != test.Verdict {
			t.Errorf("%s: %s, want %s", test.Name, found, test.Verdict)
		}
	}
}

func TestPromotesOnly(t *testing.T) {
	for name, test := range map[string]struct {
		sentinel Sentinel
		want     bool
	}{
		"the other is not eligible":    {reports(c, a, withReplica(b, 100), withReplica(c, 0)), true},
		"the other is down":            {reports(c, a, withReplica(b, 100), withReplica(c, 100, "s_down")), true},
		"both are eligible":            {reports(c, a, withReplica(b, 100), withReplica(c, 100)), false},
		"the target is not eligible":   {reports(c, a, withReplica(b, 0)), false},
		"the target is disconnected":   {reports(c, a, withReplica(b, 100, "disconnected")), false},
		"external replica ranks lower": {reports(c, a, withReplica(b, 1), withReplica("10.0.0.9", 100)), true},
		"external replica ranks equal": {reports(c, a, withReplica(b, 1), withReplica("10.0.0.9", 1)), false},
		"eligible unit ranks lower":    {reports(c, a, withReplica(b, 1), withReplica(c, 100)), false},
		"the target is unknown":        {reports(c, a), false},
	} {
		if found := PromotesOnly(threeUnits, test.sentinel, b); found != test.want {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func reports(host, primary string, change ...func(*Sentinel)) Sentinel {
	found := Sentinel{Host: host, Advertised: primary, Recorded: primary, Flags: []Flag{"master"}}
	for _, each := range change {
		each(&found)
	}
	return found
}

func flags(words ...Flag) func(*Sentinel) { return func(s *Sentinel) { s.Flags = words } }
func epoch(number int) func(*Sentinel)    { return func(s *Sentinel) { s.Epoch = number } }
func withReplica(host string, priority int, flags ...Flag) func(*Sentinel) {
	return func(s *Sentinel) {
		s.Replicas = append(s.Replicas, KnownNode{Host: host, Priority: priority, Flags: append(flags, "slave")})
	}
}
