package probe

import (
	"testing"

	"pod-agent/internal/config"
	"pod-agent/internal/k8s/service"
	"pod-agent/internal/topology"
)

func TestRefreshWaitsUntilPodHasJoined(t *testing.T) {
	const linked = "role:slave\nmaster_link_status:up\nslave_priority:"
	for _, each := range []struct {
		name, info string
		stage      service.Stage
		want       bool
	}{
		{"writing its first AOF", linked + "0", "synced", false},
		{"filling its backlog", linked + "1", "synced", false},
		{"ineligible during a handover", linked + "0", service.Joined, true},
		{"without a link", "role:slave\nmaster_link_status:down", service.Joined, false},
		{"not labelled yet, not eligible", linked + "0", "", false},
		{"not labelled yet, eligible", linked + "1", "", true},
		{"primary with an outdated label", "role:master", "no-data", true},
	} {
		if hasJoined(&config.Cluster{Peers: make([]string, 3)}, topology.ParseInfo(each.info), each.stage) != each.want {
			t.Errorf("%s: want %v", each.name, each.want)
		}
	}
}

func TestVolatilePolicyEvictsAnyKeyOnlyIfAllExpire(t *testing.T) {
	for info, want := range map[string]bool{
		"maxmemory_policy:allkeys-lfu\r\ndb0:keys=5,expires=0,avg_ttl=0\r\n":                                 true,
		"maxmemory_policy:noeviction\r\ndb0:keys=5,expires=5,avg_ttl=9\r\n":                                  false,
		"maxmemory_policy:volatile-lru\r\ndb0:keys=5,expires=5,avg_ttl=9\r\n":                                true,
		"maxmemory_policy:volatile-lru\r\ndb0:keys=5,expires=5,avg_ttl=9\r\ndb1:keys=55,expires=5,avg_ttl=9": false,
	} {
		if (Result{Info: topology.ParseInfo(info)}).EvictsAnyKey() != want {
			t.Errorf("%q: want %v", info, want)
		}
	}
}
