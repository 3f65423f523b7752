package quorum

import (
	"strings"
	"testing"

	"pod-agent/internal/failover/position"
)

// Unit removal is tested here because the exhaustive search in model_test.go does not cover it.
func TestMajorityShrinksOnlyIfTooFewMembersRemain(t *testing.T) {
	for _, each := range []struct {
		members, existing, answering string
		IsMajority                   bool
	}{
		{"a b c d e", "a b c d", "a b c", true},
		{"a b c d e", "a b c d", "a b", false},
		{"a b c d e", "a b c", "a b", false},
		{"a b c d e", "a b", "a b", true},
		{"a b c d e", "a b", "a", false},
		{"a b c d e", "a b f", "a f", false},
		{"a b c d", "a b c", "a b", false},
		{"a b c", "a b c d e", "a d e", false},
	} {
		var votes Votes
		for host := range strings.FieldsSeq(each.answering) {
			votes = append(votes, Vote{Host: host})
		}
		if votes.IsMajority(strings.Fields(each.members), strings.Fields(each.existing)) != each.IsMajority {
			t.Errorf("%+v", each)
		}
	}
}

func TestHandoverNeedsVotesOfTargetAndMajority(t *testing.T) {
	hosts := []string{"a", "b", "c"}
	record := Record{Joined: Generation{2, "a", hosts}}
	at := func(host string, offset int64) Vote {
		return VoteOf(host, record, Progress{HasJoined: true, ReplID: "id", Offset: offset}, true, position.Claim{})
	}
	for name, each := range map[string]struct {
		votes Votes
		want  bool
	}{
		"the target lags":             {Votes{at("a", 90), at("b", 70)}, true},
		"the primary is silent":       {Votes{at("b", 70), at("c", 80)}, true},
		"only the target answers":     {Votes{at("b", 70)}, false},
		"the target is silent":        {Votes{at("a", 90), at("c", 80)}, false},
		"the other voter restarted":   {Votes{at("b", 70), VoteOf("c", record, Progress{}, true, position.Claim{})}, false},
		"the other voter has no vote": {Votes{at("b", 70), VoteOf("c", Record{}, Progress{}, true, position.Claim{})}, false},
	} {
		if found := each.votes.ProveOnceSynced("b", hosts); found != each.want {
			t.Errorf("%s: %t", name, found)
		}
	}
}

func TestLaterPromiseNeedsMajorityOfItsMembers(t *testing.T) {
	before, after := []string{"a", "b", "c"}, []string{"a", "b", "c", "d", "e"}
	joined := Record{Joined: Generation{1, "a", before}}
	promised := Record{Joined: joined.Joined, Promised: []Generation{{2, "c", after}}}
	if votes := (Votes{VoteOf("a", joined, Progress{}, true, position.Claim{}), VoteOf("b", promised, Progress{}, true, position.Claim{})}); votes.Prove("a", after) {
		t.Error("two of five members prove the primary")
	}
}

func TestRecordRefusesEarlierGenerations(t *testing.T) {
	members := []string{"a", "b", "c"}
	record := Record{Joined: Generation{1, "a", members}, Promised: []Generation{{3, "b", members}}}
	if _, err := record.Promise(Generation{3, "c", members}); err == nil {
		t.Error("one generation is promised twice")
	}
	if _, err := record.Join(Generation{2, "c", members}); err == nil {
		t.Error("an earlier generation is joined")
	}
}

func TestReplicaBelowItsFloorHasNothing(t *testing.T) {
	record := Record{Joined: Generation{1, "a", []string{"a", "b", "c"}}}
	if vote := VoteOf("b", record, Progress{HasJoined: true, ReplID: "id", Floor: 9, Offset: 5}, true, position.Claim{}); vote.Has != (Position{}) {
		t.Errorf("it has %v", vote.Has)
	}
}
