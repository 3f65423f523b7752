package topology

import (
	"errors"
	"strings"
	"testing"
)

func TestAPrimaryThatFollowsASourceIsNoMaster(t *testing.T) {
	info := ParseInfo("role:slave\nmaster_host:127.0.0.1\nmaster_port:6381\nmaster_link_status:down\n")
	if !info.IsPrimary() || info.IsReplica() || info.IsMaster() || info.AcceptsWrites(0) || info.Progress() != Waits {
		t.Errorf("%+v", info)
	}
	if outside := ParseInfo("role:slave\nmaster_host:10.0.0.9\nmaster_port:6381\n"); outside.IsPrimary() {
		t.Error("an outside Redis on the port of the relay counts as the relay")
	}
}

func TestCheckFit(t *testing.T) {
	source := ParseInfo("used_memory:1000\nused_memory_dataset:800\nmodule:name=ReJSON,ver=1\nmodule:name=lua,ver=1\ndb3:keys=2\n")
	modules := []string{"search", "ReJSON"}
	for cause, own := range map[string]Capacity{
		"":               {0, 1600, 4, modules},
		"memory":         {899, 1600, 4, modules},
		"volume":         {900, 1599, 4, modules},
		"databases to 4": {900, 1600, 3, modules},
		"(ReJSON)":       {900, 1600, 4, nil},
	} {
		if err := CheckFit(source, own); (err == nil) != (cause == "") || err != nil && !strings.Contains(err.Error(), cause) {
			t.Errorf("%q: %v", cause, err)
		}
	}
}

func TestCheckLineage(t *testing.T) {
	own, fresh, failedOver := Stream{History: "own"}, Stream{History: "new"}, Stream{History: "new", Former: "old"}
	primary, known := Info{Stream: own, Keys: 100}, Lineage{History: "old", RunID: "first"}
	emptied := Lineage{History: "old", RunID: "first", IsEmptied: true}
	for name, each := range map[string]struct {
		source    Info
		known     Lineage
		isRefused bool
	}{
		"flushed while the link was down": {Info{RunID: "first", Stream: fresh}, known, false},
		"failed over":                     {Info{RunID: "second", Stream: failedOver}, known, false},
		"has the primary's history":       {Info{RunID: "second", Stream: own}, Lineage{}, false},
		"restarted with its data":         {Info{RunID: "second", Stream: fresh, Keys: 90}, known, false},
		"restarted with fewer":            {Info{RunID: "second", Stream: fresh, Keys: 89}, known, true},
		"restarted, and nothing is known": {Info{RunID: "second", Stream: fresh}, Lineage{}, true},
		"emptied and filled again":        {Info{RunID: "second", Stream: fresh, Keys: 500}, emptied, true},
		"emptied, then failed over":       {Info{RunID: "third", Stream: failedOver}, emptied, false},
		"emptied and confirmed":           {Info{RunID: "confirmed", Stream: fresh}, emptied, false},
	} {
		if err := CheckLineage(each.source, primary, each.known, "confirmed"); errors.Is(err, ErrEmptied) != each.isRefused {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAHeldSentinelReportsOnlySilenceAsDown(t *testing.T) {
	for _, each := range []struct {
		quorum, silentMS string
		isDown           bool
	}{{"1002", "100", false}, {"1002", "2000", true}, {"2", "100", true}} {
		primary := []any{"ip", "a", "flags", "s_down,master", "down-after-milliseconds", "2000"}
		primary = append(primary, "quorum", each.quorum, "last-ok-ping-reply", each.silentMS)
		s, err := ParseSentinel("a", []any{"a", "6379"}, primary, nil)
		if err != nil || s.Quorum != 2 || s.ReportsDown() != each.isDown {
			t.Errorf("%+v: %+v, %v", each, s, err)
		}
	}
}
