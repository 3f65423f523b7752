package archiver

import (
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"pod-agent/internal/formats/segment"
)

// The charm's tests read the same segments.json, so both sides are checked against one format.
func TestFramesAndRequestsMatchCharm(t *testing.T) {
	var shared struct {
		Stream  []string
		From    segment.Position
		Frame   any
		Request Request `json:"next-order"`
	}
	text, err := os.ReadFile("../../../../tests/contract/segments.json")
	if err == nil {
		err = json.Unmarshal(text, &shared)
	}
	c := newSegmenter("t", shared.From)
	if err == nil {
		err = c.feed([]byte(commands(shared.Stream...)), 1050)
	}
	if err != nil {
		t.Fatal(err)
	}

	header := cut(t, c).Header
	header.Marks = nil

	var sent any
	if text, err = json.Marshal(header); err != nil || json.Unmarshal(text, &sent) != nil || !reflect.DeepEqual(sent, shared.Frame) {
		t.Errorf("%s, %v", text, err)
	}
	if want := (Request{"t", []segment.Position{header.To}}); !reflect.DeepEqual(shared.Request, want) {
		t.Errorf("%+v, want %+v", shared.Request, want)
	}
}
