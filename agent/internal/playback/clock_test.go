package playback

import (
	"bytes"
	"testing"

	"pod-agent/internal/resp"
)

func TestOnlyHPersistGetsAnExtensionBeforeIt(t *testing.T) {
	persist := resp.Encode("hpersist", "seats", "FIELDS", "2", "a", "b")
	extension := resp.Encode("HPEXPIREAT", "seats", farFutureMS, "XX", "FIELDS", "2", "a", "b")
	set := resp.Encode("SET", "HPERSIST", persist)

	parts, err := withoutClock([]byte(persist + set + persist))

	if found := string(bytes.Join(parts, nil)); found != extension+persist+set+extension+persist || err != nil {
		t.Errorf("%q, %v", found, err)
	}
}
