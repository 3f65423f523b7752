package topology

import "testing"

func TestAdmitRejectsSourceThatLacksWritesOfStandby(t *testing.T) {
	forked := func(at int64) Info {
		return Info{Stream: Stream{ReplID: "new", Offset: 9000, FormerReplID: "old", FormerUntil: at}}
	}
	same, other := Info{Stream: Stream{ReplID: "old"}}, Info{RunID: "confirmed", Keys: 9000, Stream: Stream{ReplID: "new"}}
	linked := Info{Role: RolePrimary, ReplicatesSource: true, HasKeys: true, Stream: Stream{ReplID: "old", Offset: 100}}
	master := Info{Role: RolePrimary, HasKeys: true, Stream: Stream{ReplID: "own", Offset: 500, FormerReplID: "old", FormerUntil: 100}}
	restarted := Info{Role: RolePrimary, HasKeys: true, Stream: Stream{ReplID: "own"}}
	movedOn, dropped := linked, linked
	movedOn.Stream, dropped.HasKeys = Stream{ReplID: "later", Offset: 200, FormerReplID: "old", FormerUntil: 100}, false
	for name, each := range map[string]struct {
		source, primary Info
		known           string
		tail            Span
		isAdmitted      bool
	}{
		"the same stream":                       {same, restarted, "old", Span{}, true},
		"a failover after the last byte":        {forked(100), linked, "old", Span{}, true},
		"failover, standby detached":            {forked(100), master, "old", Span{}, true},
		"an old dump or a stale replica":        {forked(99), linked, "old", Span{}, false},
		"old dump, standby detached":            {forked(99), master, "old", Span{}, false},
		"source lacks only PINGs":               {forked(80), linked, "old", Span{"old", 80, 100}, true},
		"source lacks a write":                  {forked(79), linked, "old", Span{"old", 80, 100}, false},
		"another pod has relayed more":          {forked(80), linked, "old", Span{"old", 80, 99}, false},
		"the tail of another stream":            {forked(80), linked, "old", Span{"older", 80, 100}, false},
		"both have restarted":                   {forked(8000), restarted, "old", Span{}, false},
		"the primary from before a failover":    {same, movedOn, "old", Span{}, false},
		"confirmed for the first sync":          {other, restarted, "", Span{}, true},
		"confirmed, and changed since":          {other, restarted, "old", Span{}, false},
		"not confirmed":                         {same, restarted, "", Span{}, false},
		"empty standby":                         {other, Info{Role: RolePrimary}, "old", Span{}, true},
		"standby has only functions":            {other, Info{Role: RolePrimary, Libraries: 1}, "old", Span{}, false},
		"the data was dropped only from memory": {other, dropped, "old", Span{}, false},
	} {
		lineage := Lineage{ReplID: each.known}
		if err := lineage.Admit(each.source, each.primary, each.tail, "confirmed"); (err == nil) != each.isAdmitted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAdmitAllowsSourceFailoverDuringFullSync(t *testing.T) {
	lineage, restarted := Lineage{ReplID: "old"}, Info{Role: RolePrimary, HasKeys: true, Stream: Stream{ReplID: "own"}}
	admits := func(stream Stream) bool { return lineage.Admit(Info{Stream: stream}, restarted, Span{}, "") == nil }
	if !admits(Stream{ReplID: "old", Offset: 100}) || !admits(Stream{ReplID: "old", Offset: 900}) {
		t.Fatal("the same stream is refused")
	}
	if admits(Stream{ReplID: "new", FormerReplID: "old", FormerUntil: 99}) || !admits(Stream{ReplID: "new", FormerReplID: "old", FormerUntil: 100}) {
		t.Error("Admit ignores the offset of the first admission")
	}
	restarted.Stream.ReplID = "another process"
	if admits(Stream{ReplID: "new", FormerReplID: "old", FormerUntil: 100}) {
		t.Error("the admission is still valid after a restart")
	}
}

func TestLineageSurvivesReplIDChangesUntilRestart(t *testing.T) {
	primary := Info{RunID: "first", Role: RolePrimary, ReplicatesSource: true, HasKeys: true, Stream: Stream{ReplID: "old", Offset: 100}}
	var lineage Lineage
	lineage.Observe(primary, Span{})
	primary.ReplicatesSource, primary.Stream = false, Stream{ReplID: "own", Offset: 500, FormerReplID: "own before", FormerUntil: 300}
	admits := func(at int64) bool {
		unused := lineage
		return unused.Admit(Info{Stream: Stream{ReplID: "new", FormerReplID: "old", FormerUntil: at}}, primary, Span{}, "") == nil
	}
	if admits(99) || !admits(100) {
		t.Error("Admit ignores the last observed offset")
	}
	if primary.RunID = "second"; admits(100) {
		t.Error("Admit trusts the offset of a previous process")
	}
	if !lineage.IsAheadOf(Info{Stream: Stream{ReplID: "old", Offset: 99}}) || lineage.IsAheadOf(Info{Stream: Stream{ReplID: "old", Offset: 100}}) {
		t.Error("IsAheadOf ignores the last observed offset")
	}
}
