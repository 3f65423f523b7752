package topology

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func second(n int64) time.Time { return time.Unix(1e9+n, 0) }

func copyAt(replID string, offset, seconds int64) Candidate {
	return Candidate{Stream: Stream{ReplID: replID, Offset: offset}, CurrentAt: second(seconds)}
}

func TestRankDoesNotDependOnInputOrder(t *testing.T) {
	failedOver := Candidate{Stream: Stream{ReplID: "b", Offset: 20, FormerReplID: "a", FormerUntil: 10}, CurrentAt: second(5)}
	full, empty := copyAt("a", 9, 9), copyAt("a", 9, 9)
	full.LacksVolume, empty.HasLostData = true, true
	for name, test := range map[string]struct {
		bestFirst []Candidate
		reason    string // of the second
	}{
		"offsets overrule clocks":      {[]Candidate{copyAt("a", 2, 1), copyAt("a", 1, 9)}, "offset"},
		"offsets across a failover":    {[]Candidate{failedOver, copyAt("a", 10, 9)}, "offset"},
		"diverged in a failover":       {[]Candidate{failedOver, copyAt("a", 99, 4)}, "older"},
		"unrelated histories":          {[]Candidate{copyAt("a", 0, 2), copyAt("b", 99, 1)}, "older"},
		"clocks and offsets in a ring": {[]Candidate{copyAt("a", 2, 1), copyAt("a", 1, 9), copyAt("b", 0, 5)}, "offset"},
		"lost data comes last":         {[]Candidate{copyAt("a", 1, 1), empty}, "lost"},
		"room decides for equal data":  {[]Candidate{copyAt("a", 9, 1), full}, "volume"},
		"data comes before room":       {[]Candidate{full, copyAt("a", 8, 9)}, "offset"},
		"same version":                 {[]Candidate{{}, {OtherVersion: true}}, "version"},
	} {
		for i := range test.bestFirst {
			test.bestFirst[i].Host = string(rune('0' + i))
		}
		for range 2 {
			if found := Rank(test.bestFirst); !slices.IsSorted(Hosts(found)) || !strings.Contains(found[1].Reason, test.reason) {
				t.Errorf("%s: %v, because %s", name, Hosts(found), found[1].Reason)
			}
			slices.Reverse(test.bestFirst)
		}
	}
}
