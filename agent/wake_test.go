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
	// first makes a request with no notice pending.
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
	// A minute without requests resets the delay.
	now = now.Add(61 * time.Second)
	expect(first(&often, "later"), 2*time.Second)

	// With back-to-back hooks, the delay is the duration of the last hook.
	for took, wanted := range map[int]int{1: 2, 9: 9, 20: 15, 40: 2} {
		busy := Waker{lastNotice: now.Add(-time.Duration(took) * time.Second)}
		expect(first(&busy, "again"), time.Duration(wanted)*time.Second)
		expect(first(&busy, "later"), 2*time.Second)
	}

	// A burst of requests yields one notice, and "soon" joins a pending notice.
	var burst Waker
	expect(take(&burst, "soon"), time.Second)
	now = now.Add(500 * time.Millisecond)
	expect(take(&burst, "soon"), 500*time.Millisecond)
	expect(take(&burst, "now"), 0)
	waiting := Waker{due: now.Add(20 * time.Second)}
	expect(take(&waiting, "soon"), 20*time.Second)
	// A "later" request does not postpone a pending notice.
	expect(take(&waiting, "later"), 2*time.Second)
	expect(take(&burst, "later"), 0)
}
