package replay

import (
	"io"
	"strings"
	"testing"

	"pod-agent/internal/formats/resp"
)

func TestHPExpireAtIsInsertedOnlyBeforeHPersist(t *testing.T) {
	persist := resp.Encode("hpersist", "seats", "FIELDS", "2", "a", "b")
	extension := resp.Encode("HPEXPIREAT", "seats", farFutureMS, "XX", "FIELDS", "2", "a", "b")
	set := resp.Encode("SET", "HPERSIST", persist)

	stream := strings.NewReader(persist + set + persist)
	changed, err := makeTimeIndependent(io.NewSectionReader(stream, 0, stream.Size()), func(resp.Command) {})
	if err != nil {
		t.Fatal(err)
	}

	if found, err := io.ReadAll(changed); string(found) != extension+persist+set+extension+persist || err != nil {
		t.Errorf("%q, %v", found, err)
	}
}
