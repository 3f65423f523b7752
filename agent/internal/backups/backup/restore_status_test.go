package backup

import "testing"

func TestLegacyStatusIsParsed(t *testing.T) {
	const line, beganS = "2026-07-20T02:03:04Z my dump.rdb", 1784512984
	for text, want := range map[string]Status{
		line:                 {"my dump.rdb", beganS, Fetching, ""},
		line + "\nloads":     {"my dump.rdb", beganS, Loading, ""},
		line + "\nserves":    {"my dump.rdb", beganS, Restored, ""},
		line + "\nno memory": {"my dump.rdb", beganS, Failed, "no memory"},
	} {
		if found, isOld := parseOldStatus(text); found != want || !isOld {
			t.Errorf("%q: %+v", text, found)
		}
	}
	for _, text := range []string{"", `{"name": "a b", "phase": "loading"}`} {
		if _, isOld := parseOldStatus(text); isOld {
			t.Errorf("%q counts as old", text)
		}
	}
}
