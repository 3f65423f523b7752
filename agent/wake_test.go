package main

import (
	"testing"
	"time"
)

func TestWakerSchedule(t *testing.T) {
	now := time.Now()
	take := func(w *Waker, words ...string) time.Duration {
		w.schedule(words, now)
		return w.due.Sub(now)
	}
	// A notice was given before.
	first := func(w *Waker, words ...string) time.Duration {
		w.due = time.Time{}
		return take(w, words...)
	}
	expect := func(found, wanted time.Duration) {
		t.Helper()
		if found != wanted {
			t.Errorf("after %v, not %v", found, wanted)
		}
	}
	var often Waker
	for range 15 {
		expect(first(&often, "later"), 2*time.Second)
	}
	expect(first(&often, "later"), 30*time.Second)
	// A quiet minute begins anew.
	now = now.Add(61 * time.Second)
	expect(first(&often, "later"), 2*time.Second)

	// Where one hook follows the other, as long as it took is left to others.
	for took, wanted := range map[int]int{1: 2, 9: 9, 20: 15, 40: 2} {
		busy := Waker{lastNotice: now.Add(-time.Duration(took) * time.Second)}
		expect(first(&busy, "again"), time.Duration(wanted)*time.Second)
		expect(first(&busy, "later"), 2*time.Second)
	}

	// What happens in a burst is told once, and so is what happens before a notice that is due.
	var burst Waker
	expect(take(&burst, "soon"), time.Second)
	now = now.Add(500 * time.Millisecond)
	expect(take(&burst, "soon"), 500*time.Millisecond)
	expect(take(&burst, "now"), 0)
	waiting := Waker{due: now.Add(20 * time.Second)}
	expect(take(&waiting, "soon"), 20*time.Second)
	// Nor does a hook that asks for one later put off what is due.
	expect(take(&waiting, "later"), 2*time.Second)
	expect(take(&burst, "later"), 0)
}
