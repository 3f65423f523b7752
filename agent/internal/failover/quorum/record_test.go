package quorum

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestGoldenRecordsRoundTrip(t *testing.T) {
	paths, err := filepath.Glob("../../../../tests/golden/*/failover-quorum.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no golden data: %v", err)
	}
	line := regexp.MustCompile(`quorum\.json: '(.*)'`)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		found := line.FindAllSubmatch(text, -1)
		if err != nil || len(found) == 0 {
			t.Fatalf("%s has no record: %v", path, err)
		}
		for _, each := range found {
			var stored storedRecord
			if err := json.Unmarshal(each[1], &stored); err != nil || stored.Record.IsBlank() {
				t.Fatalf("%s is read as %+v: %v", each[1], stored, err)
			}
			if again, err := json.Marshal(stored); err != nil || string(again) != string(each[1]) {
				t.Errorf("%s is written as %s: %v", each[1], again, err)
			}
		}
	}
}
