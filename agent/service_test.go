package main

import "testing"

func TestTheServiceIsNamedByTheApplicationWhateverSentinelCallsThePrimary(t *testing.T) {
	cluster := Cluster{App: "cache", MasterName: "primary", Host: "cache-1.cache-endpoints.shop.svc.cluster.local"}
	if host := cluster.serviceHost(); host != "cache.shop.svc.cluster.local" {
		t.Error(host)
	}
}
