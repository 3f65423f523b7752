package hostsync

import (
	"testing"
	"time"
)

func TestOwnNameIsStaleWhileWaitingCanHelp(t *testing.T) {
	own := []string{"10.1.0.2", "fd00::2"}
	for _, each := range []struct {
		name      string
		addresses []string
		uptime    time.Duration
		answers   []answer
		want      bool
	}{
		{"either own address", own, 0, []answer{"10.1.0.2", "fd00::2"}, false},
		{"one server has the former address", own, 0, []answer{"10.1.0.2", "10.1.0.1"}, true},
		{"denied", own, staleTime - time.Second, []answer{nxdomain}, true},
		{"denied for longer than any cache", own, staleTime, []answer{nxdomain}, false},
		{"DNS is down", own, 0, []answer{noAnswer}, false},
		{"own address unknown", nil, 0, []answer{"10.1.0.2"}, false},
	} {
		if found := isStale(each.addresses, each.uptime, func() []answer { return each.answers }); found != each.want {
			t.Errorf("%s: %v", each.name, found)
		}
	}
}
