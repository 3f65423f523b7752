package volume

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pod-agent/internal/formats/resp"
)

func TestUnknownCommandIsLocatedByTheServersList(t *testing.T) {
	known := []string{"set", "xgroup", "xgroup|create", "JSON.SET"}
	// The value of the first command looks like an unknown command.
	good := resp.Encode("SET", "a", resp.Encode("SXT")+strings.Repeat("x", 10_000)) + "#TS:1\r\n" +
		resp.Encode("XGROUP", "CREATE", "a", "b", "0") + resp.Encode("json.set", "a", "$", "1")
	for tail, isUnknown := range map[string]bool{
		resp.Encode("SXT", "a", "b") + good:       true,
		resp.Encode("XGROUP", "CREATX", "a", "b"): true,
		"":                            false,
		"*2\r\n$3\r\nSET\r\n$99\r\na": false,
		"\x00\x00\x00\n":              false,
	} {
		path, wanted := filepath.Join(t.TempDir(), "aof"), 0
		if err := os.WriteFile(path, []byte(good+tail), 0o600); err != nil {
			t.Fatal(err)
		} else if isUnknown {
			wanted = len(tail)
		}
		if bytes, err := bytesFromCommand(path, notAmong(known)); bytes != int64(wanted) || err != nil {
			t.Errorf("%.30q: got %d, %v; wanted %d", tail, bytes, err, wanted)
		}
	}
}

func TestCommandThatTheLogNamesIsLocatedBehindUnlistedOnes(t *testing.T) {
	path, tail := filepath.Join(t.TempDir(), "aof"), resp.Encode("S\xffT", "a", "b")
	if err := os.WriteFile(path, []byte(resp.Encode("BITCONVERT", "a")+resp.Encode("SET", "a", "b")+tail), 0o600); err != nil {
		t.Fatal(err)
	}
	if bytes, err := bytesFromUnknown(path, "S\uFFFDT", nil); bytes != int64(len(tail)) || err != nil {
		t.Errorf("got %d, %v; wanted %d", bytes, err, len(tail))
	}
}
