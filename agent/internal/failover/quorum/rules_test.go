package quorum

import (
	"strings"
	"testing"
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
