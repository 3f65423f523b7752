package supervisor

import "testing"

func TestMemoryIsSpareOnlyWellBelowLimitAndNode(t *testing.T) {
	for _, each := range []struct {
		peak, limit, available int64
		want                   bool
	}{{800, 1000, 5000, true}, {900, 1000, 5000, false}, {900, 0, 5000, true}, {900, 5000, 1000, false}, {900, 0, 0, true}} {
		if got := hasMemoryToSpare(each.peak, each.limit, each.available); got != each.want {
			t.Errorf("%+v: %v", each, got)
		}
	}
}
