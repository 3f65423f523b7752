package topology

import (
	"slices"
	"testing"
)

func TestOnlineReplicasAreUnitsOrOutsiders(t *testing.T) {
	info := ParseInfo("connected_slaves:4\r\n" +
		"slave0:ip=" + b + ",port=6379,state=online,offset=9,lag=0\r\n" +
		"slave1:ip=fd00::7,port=7000,state=online,offset=9,lag=0\r\n" +
		"slave2:ip=" + c + ",port=6379,state=wait_bgsave,offset=0,lag=0\r\n" +
		"slave3:ip=10.1.0.7,port=65536,state=send_bulk,offset=0,lag=0\r\n")
	if found := info.OnlineUnits(threeUnits); !slices.Equal(found, []string{b}) {
		t.Error(found)
	}
	if found := info.Outsiders(threeUnits); !slices.Equal(found, []string{"[fd00::7]:7000"}) {
		t.Error(found)
	}
	if !info.IsBeingDumped() {
		t.Error("the dump is not found")
	}
}

func TestProgress(t *testing.T) {
	for text, want := range map[string]Progress{
		"":                         ProgressUnknown,
		"loading:1\r\nrole:master": Loads,
		"loading:0\r\nrole:master": HasData,
		"loading:0\r\nrole:slave\r\nmaster_link_status:up":                                HasData,
		"loading:0\r\nrole:slave\r\nmaster_link_status:down\r\nmaster_sync_in_progress:0": Waits,
		"loading:0\r\nrole:slave\r\nmaster_link_status:down\r\nmaster_sync_in_progress:1": Copies,
	} {
		if found := ParseInfo(text).Progress(); found != want {
			t.Errorf("%q: %d, want %d", text, found, want)
		}
	}
}

func TestNoReplyIsNoClaim(t *testing.T) {
	var info Info
	if info.IsPrimary() || info.IsReplica() || info.IsEligible() || info.Follows("") || info.AcceptsWrites(0) || info.HasCompleteAOF() {
		t.Error("a predicate is true for the zero Info")
	}
	if _, hasChosen := (Sentinel{}).Chosen(); hasChosen {
		t.Error("the zero Sentinel has a primary")
	}
}
