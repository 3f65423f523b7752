package config

import (
	"testing"
)

func TestIsUnit(t *testing.T) {
	cluster := Cluster{Host: "cache-1.cache-endpoints.shop.svc.cluster.local"}
	for host, want := range map[string]bool{
		"cache-1.cache-endpoints.shop.svc.cluster.local":  true,
		"cache-12.cache-endpoints.shop.svc.cluster.local": true,
		"cache-1.cache-endpoints.forum.svc.cluster.local": false,
		"queue-1.queue-endpoints.shop.svc.cluster.local":  false,
		"10.1.0.7": false,
		"fd00::7":  false,
		"":         false,
	} {
		if cluster.IsUnit(host) != want {
			t.Errorf("%q: want %t", host, want)
		}
	}
}

func TestServiceHostIgnoresMasterName(t *testing.T) {
	cluster := Cluster{App: "cache", MasterName: "primary", Host: "cache-1.cache-endpoints.shop.svc.cluster.local"}
	if host, exists := cluster.ServiceHost(); !exists || host != "cache.shop.svc.cluster.local" {
		t.Error(host)
	}
}
