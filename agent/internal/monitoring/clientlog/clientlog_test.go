package clientlog

import (
	"testing"
	"time"
)

func entry(count int64, user string) any {
	return []any{"count", count, "reason", "auth", "object", "AUTH", "username", user, "client-info", "id=1 addr=a:1 cmd=auth"}
}

func TestEachDenialIsCountedOnce(t *testing.T) {
	var d ACLLogReader
	for step, each := range []struct {
		entries []any
		want    int
	}{
		{[]any{entry(2, "a")}, 2},
		{[]any{entry(2, "a")}, 0},
		{[]any{entry(1, "b"), entry(5, "a")}, 4},
		// User "a" is denied again over a minute later, so Redis adds a new ACL LOG entry instead of updating the old one.
		{[]any{entry(1, "a"), entry(1, "b"), entry(5, "a")}, 1},
		// The operator runs ACL LOG RESET.
		{nil, 0},
		{[]any{entry(3, "a")}, 3},
	} {
		found := 0
		for _, denial := range d.newDenials(each.entries) {
			found += denial.count
		}
		if found != each.want {
			t.Errorf("step %d: %d denials, want %d", step, found, each.want)
		}
	}
}

func TestOnlyMissingReplicationUsersCountAsFencedReplicas(t *testing.T) {
	users := []any{"replication", "replication/1/5"}
	for user, want := range map[string]bool{
		"replication/fenced": true, "replication/1/4": true, "replication/1/5": false, "replication": false, "other": false,
	} {
		if found := parseDenial(entry(1, user)).isFencedReplica(users); found != want {
			t.Errorf("%s: %t", user, found)
		}
	}
}

func TestRateLimitResetsEachMinute(t *testing.T) {
	var l rateLimiter
	start := time.Now()
	for minute := range 2 {
		allowed := 0
		for second := range 60 {
			l.advance(start.Add(time.Duration(60*minute+second)*time.Second), "test")
			if l.allows(2) {
				allowed++
			}
		}
		if allowed != linesPerMinute || l.omitted != 2*(60-linesPerMinute) {
			t.Errorf("minute %d: %d lines, %d events left out", minute, allowed, l.omitted)
		}
	}
}
