package quorum

import (
	"reflect"
	"testing"

	"pod-agent/internal/failover/position"
)

func TestCandidatesSayWhatEachUnitHasAndRisks(t *testing.T) {
	hosts := []string{"a", "b", "c", "d"}
	record := Record{Joined: Generation{2, "a", hosts}}
	votes := Votes{
		VoteOf("a", record, Progress{}, true, position.Claim{}),
		VoteOf("b", record, Progress{HasJoined: true, ReplID: "id", Offset: 70}, true, position.Claim{}),
		VoteOf("c", record, Progress{}, true, position.Claim{}),
		VoteOf("d", Record{}, Progress{}, true, position.Claim{}),
	}
	for i, want := range []Candidate{
		{"a", 2, Everything, 0, []string{"d"}},
		{"b", 2, UpToOffset, 70, []string{"a", "c", "d"}},
		{"c", 2, Unknown, 0, []string{"a", "b", "d"}},
		{"d", 0, Unknown, 0, []string{"a", "b", "c"}},
	} {
		if found := votes.describe(votes[i], hosts); !reflect.DeepEqual(found, want) {
			t.Errorf("%+v, want %+v", found, want)
		}
	}
}
