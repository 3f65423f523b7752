package topology

import "testing"

func TestOnlyASourceWithEveryWriteOfTheStandbyIsAdmitted(t *testing.T) {
	forked := func(at int64) Info {
		return Info{Stream: Stream{History: "new", Offset: 9000, Former: "old", FormerUntil: at}}
	}
	same, other := Info{Stream: Stream{History: "old"}}, Info{RunID: "confirmed", Keys: 9000, Stream: Stream{History: "new"}}
	linked := Info{Role: RolePrimary, FollowsSource: true, HasKeys: true, Stream: Stream{History: "old", Offset: 100}}
	master := Info{Role: RolePrimary, HasKeys: true, Stream: Stream{History: "own", Offset: 500, Former: "old", FormerUntil: 100}}
	restarted := Info{Role: RolePrimary, HasKeys: true, Stream: Stream{History: "own"}}
	movedOn, dropped := linked, linked
	movedOn.Stream, dropped.HasKeys = Stream{History: "later", Offset: 200, Former: "old", FormerUntil: 100}, false
	for name, each := range map[string]struct {
		source, primary Info
		known           string
		tail            Span
		isAdmitted      bool
	}{
		"the same stream":                       {same, restarted, "old", Span{}, true},
		"a failover after the last byte":        {forked(100), linked, "old", Span{}, true},
		"the same, for a primary without link":  {forked(100), master, "old", Span{}, true},
		"an old dump or a stale replica":        {forked(99), linked, "old", Span{}, false},
		"an old dump, without link":             {forked(99), master, "old", Span{}, false},
		"it lacks only PINGs":                   {forked(80), linked, "old", Span{"old", 80, 100}, true},
		"it lacks a write too":                  {forked(79), linked, "old", Span{"old", 80, 100}, false},
		"another pod has relayed more":          {forked(80), linked, "old", Span{"old", 80, 99}, false},
		"the tail of another stream":            {forked(80), linked, "old", Span{"older", 80, 100}, false},
		"both have restarted":                   {forked(8000), restarted, "old", Span{}, false},
		"the primary from before a failover":    {same, movedOn, "old", Span{}, false},
		"confirmed for the first sync":          {other, restarted, "", Span{}, true},
		"confirmed, and changed since":          {other, restarted, "old", Span{}, false},
		"not confirmed":                         {same, restarted, "", Span{}, false},
		"nothing to lose":                       {other, Info{Role: RolePrimary}, "old", Span{}, true},
		"only functions to lose":                {other, Info{Role: RolePrimary, Libraries: 1}, "old", Span{}, false},
		"the data was dropped only from memory": {other, dropped, "old", Span{}, false},
	} {
		lineage := Lineage{History: each.known}
		if err := lineage.Admit(each.source, each.primary, each.tail, "confirmed"); (err == nil) != each.isAdmitted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheSourceMayFailOverDuringAFullSync(t *testing.T) {
	lineage, restarted := Lineage{History: "old"}, Info{Role: RolePrimary, HasKeys: true, Stream: Stream{History: "own"}}
	admits := func(stream Stream) bool { return lineage.Admit(Info{Stream: stream}, restarted, Span{}, "") == nil }
	if !admits(Stream{History: "old", Offset: 100}) || !admits(Stream{History: "old", Offset: 900}) {
		t.Fatal("the same stream is refused")
	}
	if admits(Stream{History: "new", Former: "old", FormerUntil: 99}) || !admits(Stream{History: "new", Former: "old", FormerUntil: 100}) {
		t.Error("the offset of the first admission does not decide")
	}
	restarted.Stream.History = "another process"
	if admits(Stream{History: "new", Former: "old", FormerUntil: 100}) {
		t.Error("the admission has outlived the data that it was for")
	}
}

func TestThePositionOutlivesTheReplicationIDsOfOneProcess(t *testing.T) {
	primary := Info{RunID: "first", Role: RolePrimary, FollowsSource: true, HasKeys: true, Stream: Stream{History: "old", Offset: 100}}
	var lineage Lineage
	lineage.Observe(primary, Span{})
	primary.FollowsSource, primary.Stream = false, Stream{History: "own", Offset: 500, Former: "own before", FormerUntil: 300}
	admits := func(at int64) bool {
		unused := lineage
		return unused.Admit(Info{Stream: Stream{History: "new", Former: "old", FormerUntil: at}}, primary, Span{}, "") == nil
	}
	if admits(99) || !admits(100) {
		t.Error("the last offset does not decide")
	}
	if primary.RunID = "second"; admits(100) {
		t.Error("another process may have got more")
	}
	if !lineage.IsAheadOf(Info{Stream: Stream{History: "old", Offset: 99}}) || lineage.IsAheadOf(Info{Stream: Stream{History: "old", Offset: 100}}) {
		t.Error("the last offset does not tell a server that lags")
	}
}
