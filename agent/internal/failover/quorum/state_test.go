package quorum

import (
	"testing"

	"pod-agent/internal/topology"
)

func TestOffsetFollowsTheStreamUntilTheUnitHasLeftItsGeneration(t *testing.T) {
	for name, later := range map[string]topology.Stream{
		"the stream grows": {ReplID: "x", Offset: 20, HasBacklog: true},
		"it is promoted":   {ReplID: "y", Offset: 30, HasBacklog: true, FormerReplID: "x", FormerUntil: 20},
	} {
		for hasLeft, want := range map[bool]int64{false: 20, true: 9} {
			p := Progress{ReplID: "x", Offset: 9, HasLeft: hasLeft}
			if p.Observe(topology.Info{Role: topology.RolePrimary, Stream: later}); p.Offset != want {
				t.Errorf("%s, has left %t: offset %d", name, hasLeft, p.Offset)
			}
		}
	}
}

func TestGenerationLacksMajorityOnlyIfMostOfItsMembersAreBlank(t *testing.T) {
	joined := Record{Joined: Generation{1, "a", []string{"a", "b", "c"}}}
	for name, test := range map[string]struct {
		votes Votes
		want  bool
	}{
		"only its primary":     {Votes{{Host: "a", Record: joined}, {Host: "b"}, {Host: "c"}}, true},
		"one member is silent": {Votes{{Host: "a", Record: joined}, {Host: "b"}}, false},
		"units that are new":   {Votes{{Host: "a", Record: joined}, {Host: "b"}, {Host: "d"}, {Host: "e"}}, false},
	} {
		if test.votes.LackMajority() != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

func TestBlankUnitIsNotAdmittedAfterALaterPromise(t *testing.T) {
	g := Generation{1, "a", []string{"a", "b", "c"}}
	votes := Votes{{Host: "a", Record: Record{Joined: g}}, {Host: "b", Record: Record{Joined: g}}, {Host: "c"}}
	if !votes.AdmitBlank(g, g.Members) {
		t.Error("it is refused before the promise")
	}
	if votes[1].Record.Promised = []Generation{{2, "b", g.Members}}; votes.AdmitBlank(g, g.Members) {
		t.Error("it is admitted after the promise")
	}
}
