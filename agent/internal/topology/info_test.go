package topology

import (
	"slices"
	"testing"

	"pod-agent/internal/config"
)

const a, b, c = "host-0", "host-1", "host-2"

var threeUnits = &config.Cluster{Host: a, Peers: []string{a, b, c}}

func TestInfoSeparatesUnitsFromExternalReplicas(t *testing.T) {
	info := ParseInfo("connected_slaves:4\r\n" +
		"slave0:ip=" + b + ",port=6379,state=online,offset=9,lag=0\r\n" +
		"slave1:ip=fd00::7,port=7000,state=online,offset=9,lag=0\r\n" +
		"slave2:ip=" + c + ",port=6379,state=wait_bgsave,offset=0,lag=0\r\n" +
		"slave3:ip=10.1.0.7,port=65536,state=send_bulk,offset=0,lag=0\r\n")
	if found := info.OnlineUnits(threeUnits); !slices.Equal(found, []string{b}) {
		t.Error(found)
	}
	if found := info.ExternalReplicas(threeUnits); !slices.Equal(found, []string{"[fd00::7]:7000"}) {
		t.Error(found)
	}
	if !info.IsBeingDumped() {
		t.Error("the dump is not found")
	}
}

func TestSyncState(t *testing.T) {
	for text, want := range map[string]SyncState{
		"":                         SyncUnknown,
		"loading:1\r\nrole:master": Loading,
		"loading:0\r\nrole:master": HasData,
		"loading:0\r\nrole:slave\r\nmaster_link_status:up":                                HasData,
		"loading:0\r\nrole:slave\r\nmaster_link_status:down\r\nmaster_sync_in_progress:0": Disconnected,
		"loading:0\r\nrole:slave\r\nmaster_link_status:down\r\nmaster_sync_in_progress:1": Syncing,
	} {
		if found := ParseInfo(text).SyncState(); found != want {
			t.Errorf("%q: %d, want %d", text, found, want)
		}
	}
}

func TestZeroValuesHaveNoRole(t *testing.T) {
	var info Info
	if info.IsPrimary() || info.IsReplica() || info.IsEligible() || info.IsInSyncWith("") || info.AcceptsWrites(0) || info.HasCompleteAOF() {
		t.Error("a predicate is true for the zero Info")
	}
	if _, hasChosen := (Sentinel{}).Chosen(); hasChosen {
		t.Error("the zero Sentinel has a primary")
	}
}
