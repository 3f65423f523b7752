package quorum

import "testing"

func TestAPromiseAfterAnExitDoesNotBringBackARemovedRecord(t *testing.T) {
	members := []string{"a", "b", "c"}
	for _, wasRemoved := range []bool{false, true} {
		u := &Unit{host: "a", record: Record{Joined: Generation{1, "a", members}}, isUnstored: wasRemoved}
		u.NoteExit()
		if _, err := u.record.Promise(Generation{2, "b", members}); (err != nil) != wasRemoved {
			t.Errorf("removed: %v; the promise returned %v", wasRemoved, err)
		}
	}
}
