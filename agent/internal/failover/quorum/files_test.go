package quorum

import (
	"testing"

	"pod-agent/internal/failover/position"
)

func TestCrashedReplicaReplacesOnlyADamagedPrimaryThatWroteNoMore(t *testing.T) {
	members := []string{"a", "b", "c"}
	record := Record{Joined: Generation{5, "a", members}}
	crashed := position.Data{ReplID: "x", Offset: 1000, Source: "a", Stamp: 7}
	ahead := position.Data{ReplID: "x", Offset: 9000, Source: "a", Stamp: 9, WrittenTo: 9000}
	for name, test := range map[string]struct {
		trust position.Trust
		third position.Data
		want  string
	}{
		"a damaged file":     {position.Short, position.Data{}, "b"},
		"a snapshot":         {position.Cached, ahead, ""},
		"a damaged snapshot": {position.Short, ahead, ""},
	} {
		file := position.File{Trust: test.trust, ReplID: "x", Offset: 1000, Reach: 1000, Stamp: 7, IsLast: true}
		votes := Votes{
			VoteOf("a", record, Progress{}, test.trust != position.Short, position.Claim{Host: "a", File: file}),
			VoteOf("b", record, Progress{}, true, position.Claim{Host: "b", Data: crashed}),
			VoteOf("c", record, Progress{}, true, position.Claim{Host: "c", Data: test.third}),
		}
		if got, _ := votes.WithComparedFiles().Successor(members); got != test.want {
			t.Errorf("%s: the successor is %q", name, got)
		}
	}
}
