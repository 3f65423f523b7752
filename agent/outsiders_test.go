package main

import (
	"slices"
	"testing"
)

func TestIsUnit(t *testing.T) {
	cluster := Cluster{Host: "cache-1.cache-endpoints.shop.svc.cluster.local"}
	for host, wanted := range map[string]bool{
		"cache-1.cache-endpoints.shop.svc.cluster.local":  true,
		"cache-12.cache-endpoints.shop.svc.cluster.local": true,
		"cache-1.cache-endpoints.forum.svc.cluster.local": false,
		"queue-1.queue-endpoints.shop.svc.cluster.local":  false,
		"10.1.0.7": false,
		"fd00::7":  false,
		"":         false,
	} {
		if cluster.isUnit(host) != wanted {
			t.Errorf("%q: not %t", host, wanted)
		}
	}
}

func TestOnlineReplicasAreUnitsOrOutsiders(t *testing.T) {
	info := parseInfo("connected_slaves:4\r\n" +
		"slave0:ip=" + b + ",port=6379,state=online,offset=9,lag=0\r\n" +
		"slave1:ip=fd00::7,port=7000,state=online,offset=9,lag=0\r\n" +
		"slave2:ip=" + c + ",port=6379,state=wait_bgsave,offset=0,lag=0\r\n" +
		"slave3:ip=10.1.0.7,port=65536,state=send_bulk,offset=0,lag=0\r\n")
	if found := threeUnits.onlineUnits(info); !slices.Equal(found, []string{b}) {
		t.Error(found)
	}
	if found := threeUnits.outsiders(info); !slices.Equal(found, []string{"[fd00::7]:7000"}) {
		t.Error(found)
	}
}
