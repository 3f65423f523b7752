package replication

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestCopyUntilStopsAtMarker(t *testing.T) {
	marker := strings.Repeat("0123456789", 4)
	// The data contains the first bytes of the marker. copyUntil must not mistake them for the whole marker.
	data := strings.Repeat("some data 0123456789 ", 30_000)
	sources := map[string]io.Reader{
		"at once":      strings.NewReader(data + marker),
		"byte by byte": iotest.OneByteReader(strings.NewReader(data[:500] + marker)),
		"half reads":   iotest.HalfReader(strings.NewReader(data + marker)),
	}
	for name, source := range sources {
		var copied bytes.Buffer
		if err := copyUntil(&copied, source, []byte(marker)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if !strings.HasPrefix(data, copied.String()) || copied.Len() != len(data) && copied.Len() != 500 {
			t.Errorf("%s: %d bytes", name, copied.Len())
		}
	}
}

func TestCopyUntilFailsOnEarlyEOF(t *testing.T) {
	err := copyUntil(io.Discard, strings.NewReader("half of the data"), []byte("marker"))
	if err != io.ErrUnexpectedEOF {
		t.Error(err)
	}
}
