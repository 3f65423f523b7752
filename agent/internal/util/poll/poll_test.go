package poll

import (
	"testing"
	"time"
)

func TestWaitEndsWithTheTimeOrTheChannel(t *testing.T) {
	done := make(chan struct{})
	if !Wait(done, time.Millisecond) || !Wait(nil, time.Millisecond) || IsClosed(done) {
		t.Error("an open channel counts as closed")
	}
	close(done)
	if Wait(done, time.Hour) || !IsClosed(done) {
		t.Error("a closed channel counts as open")
	}
}

func TestSignalsAreCoalesced(t *testing.T) {
	wake := make(Signal, 1)
	wake.Send()
	wake.Send()
	if Wait(wake, time.Hour) || !Wait(wake, time.Millisecond) {
		t.Error("two signals did not wake the loop exactly once")
	}
}
