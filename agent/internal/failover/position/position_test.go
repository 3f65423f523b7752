package position

import (
	"testing"

	"pod-agent/internal/pod/volume"
	"pod-agent/internal/topology"
)

const thisBoot = "boot 1"

// stored is the position of a primary, whose AOF had 5,000 bytes at offset 1,000.
var stored = Position{Data: Data{ReplID: "x", Offset: 1000}, AOF: volume.Extent{Base: "1", Bytes: 5000}, Stamp: 7, IsPrimary: true, Boot: thisBoot}

func primaryAt(p Position, bytes, damagedBytes int64, boot string) (claim Claim) {
	claim.Host = "primary"
	claim.File, claim.Data = p.claim(volume.Extent{Base: "1", Bytes: bytes}, damagedBytes, boot)
	return claim
}

func TestReplicaOutranksOnlyAFileThatMayLackItsWrites(t *testing.T) {
	exited := stored
	exited.Boot = ""
	durable := stored
	durable.IsDurable = true
	woken := Data{ReplID: "x", Offset: 901_100, Source: "primary", Stamp: 7, WrittenTo: 901_100, IdleBytes: 900_000}
	// It has 300 bytes of writes after that position, and 200 of Sentinel.
	running := Data{ReplID: "x", Offset: 1500, Source: "primary", Stamp: 7, WrittenTo: 1500, Needs: 1300 - selectBytes}
	crashed := Data{ReplID: "x", Offset: 1500, Source: "primary", Stamp: 7}
	idle := Data{ReplID: "x", Offset: 90_000, Source: "primary", Stamp: 7, WrittenTo: 1000, Needs: 1000 - selectBytes}
	later, other := Data{ReplID: "y", Source: "primary", Stamp: 8}, Data{ReplID: "y", Offset: 9000, Source: "third", Stamp: 8, WrittenTo: 9000}
	for name, test := range map[string]struct {
		primary Claim
		replica Data
		want    bool
	}{
		"a crash":                             {primaryAt(stored, 5300, 0, thisBoot), running, false},
		"a power cut":                         {primaryAt(stored, 5100, 0, "boot 2"), running, true},
		"a power cut that may have kept all":  {primaryAt(stored, 5300, 0, "boot 2"), running, true},
		"a power cut beside a lagging one":    {primaryAt(stored, 5600, 0, "boot 2"), running, false},
		"a power cut after an idle hour":      {primaryAt(stored, 9000, 0, "boot 2"), woken, false},
		"the same, and it has lost the write": {primaryAt(stored, 5000, 0, "boot 2"), woken, true},
		"a power cut with an fsync for each":  {primaryAt(durable, 5300, 0, "boot 2"), running, false},
		"a power cut without writes":          {primaryAt(stored, 5000, 0, "boot 2"), idle, false},
		"a power cut of both":                 {primaryAt(stored, 5100, 0, "boot 2"), crashed, false},
		"a recent snapshot":                   {primaryAt(stored, 5100, 0, thisBoot), running, true},
		"an older snapshot":                   {primaryAt(stored, 5100, 0, thisBoot), later, true},
		"a clean exit":                        {primaryAt(exited, 5300, 0, "boot 2"), running, false},
		"a snapshot after a clean exit":       {primaryAt(exited, 5300, 0, "boot 2"), later, true},
		"another history":                     {primaryAt(stored, 5000, 0, "boot 2"), other, false},
		"a damaged block":                     {primaryAt(exited, 5300, 900, thisBoot), crashed, true},
		"a damaged tail beyond the replica":   {primaryAt(exited, 9000, 100, thisBoot), crashed, false},
		"a truncated file":                    {primaryAt(exited, 4000, 0, thisBoot), crashed, true},
		"an unreadable file":                  {primaryAt(exited, 5000, 5000, thisBoot), Data{ReplID: "x"}, true},
		"the same damage on both":             {primaryAt(stored, 5000, 100, thisBoot), primaryAt(stored, 5000, 100, thisBoot).Data, false},
		"a volume that has no position":       {Claim{Host: "primary"}, later, false},
		"a replica without a position or run": {primaryAt(stored, 5000, 5000, thisBoot), Data{}, false},
	} {
		if got := (Claim{Host: "replica", Data: test.replica}).Outranks(test.primary); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestExtentCountsWhatInfoOmits(t *testing.T) {
	before, after := volume.Extent{Base: "1", Bytes: 500, BaseBytes: 89}, volume.Extent{Base: "1", Bytes: 700, BaseBytes: 89}
	for _, info := range []topology.Info{{AOFBytes: 511}, {AOFBytes: 600, AOFBaseBytes: 89}, {AOFBytes: 550, AOFBufferBytes: 50, AOFBaseBytes: 89}} {
		if got := extentAt(&info, before, after); got.Bytes != 600 {
			t.Errorf("%d bytes, of which %d are the base: %d", info.AOFBytes, info.AOFBaseBytes, got.Bytes)
		}
	}
}

func replicaInfo(offset int64, aofBytes int) *topology.Info {
	return &topology.Info{
		Role: topology.RoleReplica, Link: topology.LinkUp, PrimaryHost: "primary", AOFEnabled: true, AOFBytes: aofBytes,
		Stream: topology.Stream{ReplID: "x", Offset: offset, HasBacklog: true},
	}
}

func TestSentinelsMessagesAreNoWrites(t *testing.T) {
	idle := primaryAt(stored, 5000, 0, thisBoot)
	idle.Data.Offset = 1400
	s := stream{}.after(replicaInfo(1200, 700), true).hear(idle).after(replicaInfo(50_000, 700), true)
	if !s.isSettled || s.Stamp != stored.Stamp || s.WrittenTo != 1000 {
		t.Errorf("while idle: %+v", s)
	}
	s = s.after(replicaInfo(50_100, 800), true)
	if s.isSettled || s.WrittenTo != 50_100 || s.IdleBytes != 49_000 || s.Needs != 1100-selectBytes {
		t.Errorf("after a write: %+v", s)
	}
}

func TestLaggingReplicaShowsOnlyAPositionThatItHasReached(t *testing.T) {
	first := primaryAt(stored, 5100, 0, thisBoot)
	second := first
	second.File.Offset, second.File.Reach, second.File.Stamp, second.Data.Offset = 2000, 2000, 8, 2000
	s := stream{}.after(replicaInfo(500, 700), true).hear(first)
	if s.Stamp != 0 {
		t.Errorf("behind both: %+v", s)
	}
	if s = s.after(replicaInfo(1500, 1700), true).hear(second); s.Stamp != 7 {
		t.Errorf("between both: %+v", s)
	}
}

func TestReplicaLearnsNothingFromTheFileOfARestartedPrimary(t *testing.T) {
	s := stream{}.after(replicaInfo(9000, 700), true)
	s.Stamp = 9
	for _, bytes := range []int64{5000, 5300} {
		if heard := s.hear(primaryAt(stored, bytes, 0, thisBoot)); heard != s {
			t.Errorf("a file of %d bytes: %+v", bytes, heard)
		}
	}
}

func TestPromotedReplicaShowsItsFormerHistoryUntilItIsElected(t *testing.T) {
	promoted := replicaInfo(900, 800)
	promoted.Role, promoted.Link = topology.RolePrimary, ""
	promoted.Stream.ReplID, promoted.Stream.FormerReplID, promoted.Stream.FormerUntil = "y", "x", 600
	s := stream{}.after(replicaInfo(500, 700), true).after(promoted, true)
	if s.ReplID != "x" || s.WrittenTo != 600 {
		t.Errorf("before the election: %+v", s)
	}
	if s = s.after(promoted, false); s.ReplID != "y" || s.Source != "" {
		t.Errorf("after it: %+v", s)
	}
}
