package metrics

import "testing"

func TestConnectionsAreCountedByTheirLocalPort(t *testing.T) {
	const list = "id=1 addr=10.0.0.1:6384 laddr=10.0.0.2:6379 name=laddr=x:6384\n" +
		"id=2 addr=10.0.0.1:50000 laddr=10.0.0.2:6384 name=\n" +
		"id=3 addr=[fd00::1]:50000 laddr=[fd00::2]:6384 name=\n"
	if found := countOnPort(list, 6384); found != 2 {
		t.Errorf("%d connections", found)
	}
}
