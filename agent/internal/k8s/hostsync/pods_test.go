package hostsync

import (
	"testing"
	"time"
)

func TestLateReplyDoesNotOutrankNewerAnswerOfDNS(t *testing.T) {
	pods := podLister{pending: make(chan listing, 1), dns: map[string]answer{peer: nxdomain, other: oldIP}}
	pods.pending <- listing{addresses: map[string][]string{peer: nil, other: {otherIP}}}
	seen := observation{at: time.Unix(1e9, 0), ownHost: own, peers: []string{peer, other}}
	seen.dns = map[string]answer{own: ownIP, peer: newIP, other: oldIP}
	for pods.pending != nil {
		seen.listed = pods.list(t.Context(), "app", seen.peers, seen.dns)
	}
	var names map[string]entry
	for pass := range 30 {
		names = decideNames(names, seen)
		if names[peer].address != newIP || names[other].address != otherIP {
			t.Fatalf("pass %d: %s and %s", pass, names[peer].address, names[other].address)
		}
		seen.at, seen.listed = seen.at.Add(time.Second), nil // The API fails from now on.
	}
}
