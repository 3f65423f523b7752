package hostsync

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	own, peer, other = "app-0.app", "app-1.app", "app-2.app"

	ownIP, otherIP, oldIP, newIP, newIPv6 = "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "fd00::4"

	hole = blackhole + "0.1"
	// For the API: it does not answer, or is not asked; it lists the pod without an address, or not at all.
	down, gone = "", "none"
)

// phase is a number of passes, a second apart, with the same answers for the peer, and its address after the last one.
type phase struct {
	passes int
	api    string
	dns    answer
	want   string
}

func TestAddressOfPeerFollowsAPIThenDNS(t *testing.T) {
	settled, moved, lagging := phase{60, down, oldIP, oldIP}, phase{1, down, newIP, newIP}, phase{1, down, oldIP, newIP}
	for name, phases := range map[string][]phase{
		"the API outranks a cached address": {settled, {1, newIP, oldIP, newIP}, {60, newIP, oldIP, newIP}},
		"the API outranks a cached denial":  {{30, newIP, nxdomain, newIP}},
		"the API needs no DNS":              {{1, newIP, noAnswer, newIP}, {6, gone, noAnswer, hole}},
		"a pod without an address":          {settled, {2, gone, oldIP, oldIP}, {1, gone, oldIP, hole}, {1, newIP, oldIP, newIP}},
		"a new peer without an address":     {{1, gone, oldIP, hole}},
		"the API returns to an address":     {settled, {3, gone, oldIP, hole}, {1, oldIP, oldIP, oldIP}, {9, down, oldIP, oldIP}},
		"the API lists this pod's address":  {{1, ownIP, ownIP, hole}},
		"the API lists a reused address":    {settled, {1, otherIP, oldIP, otherIP}},

		"DNS alone":                           {settled, moved},
		"neither answers":                     {settled, {60, down, noAnswer, oldIP}},
		"DNS lags behind the API":             {settled, {1, newIP, noAnswer, newIP}, {35, down, oldIP, newIP}},
		"DNS lags in a new pod":               {{1, newIP, oldIP, newIP}, {35, down, oldIP, newIP}},
		"DNS still has a deleted pod":         {settled, {1, gone, oldIP, oldIP}, {2, down, oldIP, hole}, {1, down, newIP, newIP}},
		"DNS servers alternate":               {settled, moved, lagging, moved, {30, down, oldIP, newIP}},
		"DNS servers alternate after denials": {settled, {3, down, nxdomain, hole}, moved, lagging},
		"DNS denies in error":                 {settled, {3, down, nxdomain, hole}, {1, down, oldIP, oldIP}},
		"the order of addresses is unknown":   {{1, down, newIP, newIP}, {1, down, oldIP, oldIP}, {1, down, newIP, newIP}},
		"a replaced address comes back":       {settled, moved, {39, down, oldIP, newIP}, {1, down, oldIP, oldIP}},
		"a deleted pod's address comes back":  {settled, {3, gone, oldIP, hole}, {39, down, oldIP, hole}, {1, down, oldIP, oldIP}},

		"IPv6 only":                    {{1, newIPv6, noAnswer, newIPv6}},
		"dual stack, DNS has IPv4":     {{1, newIPv6 + " " + newIP, oldIP, newIP}},
		"dual stack, DNS has IPv6":     {{1, newIP + " " + newIPv6, "fd00::3", newIPv6}},
		"dual stack, DNS has own name": {{1, newIPv6 + " " + newIP, nxdomain, newIP}},
		"dual stack, DNS has failed":   {settled, {1, newIPv6 + " " + newIP, noAnswer, newIP}},
		"dual stack without DNS":       {{1, newIPv6 + " " + newIP, noAnswer, newIPv6}},
	} {
		var names map[string]entry
		seen := observation{at: time.Unix(1e9, 0), ownHost: own, ownAddresses: []string{ownIP}, peers: []string{peer, other}}
		for i, each := range phases {
			seen.dns = map[string]answer{own: ownIP, peer: each.dns, other: otherIP}
			if each.dns == noAnswer {
				seen.dns = nil
			}
			if seen.listed = nil; each.api != down {
				seen.listed = map[string][]string{peer: strings.Fields(strings.TrimPrefix(each.api, gone))}
			}
			for range each.passes {
				seen.at = seen.at.Add(time.Second)
				names = decideNames(names, seen)
			}
			if got := names[peer].address; got != each.want || got == names[other].address {
				t.Errorf("%s, phase %d: %s beside %s, want %s", name, i, got, names[other].address, each.want)
			}
		}
	}
}

func TestAPIIsAskedOnlyAboutDoubtedPeers(t *testing.T) {
	for name, each := range map[string]struct {
		address       string
		dns           answer
		isHeard, want bool
	}{
		"healthy":                 {oldIP, oldIP, true, false},
		"DNS is down":             {oldIP, noAnswer, true, false},
		"silent":                  {oldIP, oldIP, false, true},
		"DNS has another address": {oldIP, newIP, true, true},
		"DNS denies the name":     {oldIP, nxdomain, true, true},
		"no entry yet":            {"", noAnswer, true, true},
		"without an address":      {hole, noAnswer, true, true},
	} {
		before := map[string]entry{peer: {address: each.address}, other: {address: otherIP}}
		seen := observation{peers: []string{peer, other}, dns: map[string]answer{peer: each.dns, other: otherIP}}
		heard := []string{other}
		if each.isHeard {
			heard = append(heard, peer)
		}
		if got := doubtedPeers(before, seen, heard); slices.Contains(got, peer) != each.want || slices.Contains(got, other) {
			t.Errorf("%s: %v", name, got)
		}
	}
}
