package segment

import (
	"bytes"
	"io"
	"reflect"
	"strings"
	"testing"

	"filippo.io/age"

	"pod-agent/internal/util/spool"
)

const set = "*3\r\n$3\r\nset\r\n$1\r\nk\r\n$4\r\n\r\n*1\r\n"

var example = Segment{
	Header{
		Timeline: "t",
		From:     Position{"a", 100, 1000},
		To:       Position{"b", 100 + 2*int64(len(set)), 1200},
		Marks:    []Mark{{100 + int64(len(set)), 1100}, {100 + 2*int64(len(set)), 1200}},
	},
	strings.NewReader(set + set),
}

func isExample(s Segment) bool {
	commands, err := io.ReadAll(s.Between(0, s.To.Offset))
	return err == nil && string(commands) == set+set && reflect.DeepEqual(s.Header, example.Header)
}

func newKeys(t *testing.T) []age.Identity {
	//lint:ignore SA1019 The backup-key option takes X25519 keys.
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	return []age.Identity{key}
}

func stored(t *testing.T, keys []age.Identity) []byte {
	var file bytes.Buffer
	if err := Write(&file, example, keys); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestReadRejectsTruncatedOrCorruptSegment(t *testing.T) {
	for _, keys := range [][]age.Identity{nil, newKeys(t)} {
		file := stored(t, keys)
		if read, err := Read(bytes.NewReader(file), keys, new(spool.Buffer)); err != nil || !isExample(read) {
			t.Fatalf("read %v, %v", read, err)
		}
		for i := range file {
			if _, err := Read(bytes.NewReader(file[:i]), keys, new(spool.Buffer)); err == nil {
				t.Errorf("the first %d bytes were read", i)
			}
			changed := bytes.Clone(file)
			changed[i] ^= 1
			if read, err := Read(bytes.NewReader(changed), keys, new(spool.Buffer)); err == nil && !isExample(read) {
				t.Errorf("a change of byte %d was not noticed", i)
			}
		}
	}
}

func TestDecryptionErrorMentionsBackupKeyOption(t *testing.T) {
	for _, keys := range [][]age.Identity{nil, newKeys(t)} {
		if _, err := Read(bytes.NewReader(stored(t, newKeys(t))), keys, new(spool.Buffer)); err == nil || !strings.Contains(err.Error(), "backup-key") {
			t.Errorf("got %v", err)
		}
	}
}

func TestOffsetAtReturnsLastRestorePointAtOrBeforeTime(t *testing.T) {
	for timeMS, want := range map[int64]string{1099: "", 1100: set, 1199: set, 5000: set + set} {
		if got, _ := io.ReadAll(example.Between(0, example.OffsetAt(timeMS))); string(got) != want {
			t.Errorf("at %d: %q", timeMS, got)
		}
	}
}
