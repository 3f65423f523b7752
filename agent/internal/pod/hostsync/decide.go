// Package hostsync keeps the peer entries in /etc/hosts in sync with the cluster DNS.
//
// Sentinel and Redis block while they resolve a name. The resolver also tries an unknown name in the node's search domains, which
// can take seconds. Sentinel then enters TILT mode and does not fail over. So every peer always has an entry.
//
// A new address is applied within a second or two. After several seconds of NXDOMAIN, the entry gets a blackhole address, because
// the old address may now belong to another pod, which must not receive the password. If DNS is unavailable, the last known
// address is kept.
package hostsync

import (
	"fmt"

	"pod-agent/internal/config"
)

const (
	// Prefix of the placeholder addresses for peers that do not resolve. They are multicast addresses, so the kernel refuses
	// connections at once, on any network. Each peer gets its own, because Sentinel distinguishes peers by address.
	blackhole = "239.255."
	// Consecutive NXDOMAIN answers, about one a second, after which a peer gets a blackhole address.
	maxDenials = 3
	// Extra NXDOMAIN answers tolerated after an address change. The cluster DNS caches answers for 5 s, so its servers may
	// disagree.
	graceDenials = 3
)

// answer is the result of a DNS lookup: an address, or one of the constants below.
type answer string

const (
	noAnswer answer = ""
	nxdomain answer = "no such name"
)

func (a answer) isAddress() bool { return a != noAnswer && a != nxdomain }

// entry is the DNS state of a peer.
type entry struct {
	address    string
	denials    int // consecutive NXDOMAIN answers; starts below 0 after an address change, to tolerate more
	lastAnswer answer
}

// decideNames returns the new /etc/hosts entries, in which no two hosts share an address. A Sentinel that reaches one node under
// two names counts its vote twice, and may count itself as a peer. Kubernetes reuses addresses, so DNS may briefly return the
// same one for two pods. That address is then assigned to this pod if it is its own, or else to the peer that got it last.
func decideNames(ownHost string, ownAddresses, hosts []string, before map[string]entry,
	answers map[string]answer) map[string]entry {
	// Trust NXDOMAIN only if some other name resolves, because a DNS server that has just started returns it for every name.
	isServing := false
	owner := map[string]string{}
	rank := func(host string) int {
		switch name := before[host]; {
		case name.lastAnswer != answers[host]:
			return 2
		case name.address == string(answers[host]):
			return 1
		}
		return 0
	}
	for _, result := range answers {
		isServing = isServing || result.isAddress()
	}
	for _, host := range hosts {
		if at := string(answers[host]); answers[host].isAddress() && (owner[at] == "" || rank(host) > rank(owner[at])) {
			owner[at] = host
		}
	}
	for _, address := range ownAddresses {
		owner[address] = ownHost
	}
	names := map[string]entry{}
	for _, host := range hosts {
		name := before[host]
		switch result := answers[host]; {
		case result == nxdomain:
			if isServing && name.denials < maxDenials {
				name.denials++
			}
			name.lastAnswer = nxdomain
		case result.isAddress():
			if result != name.lastAnswer {
				name.denials = -graceDenials
			} else {
				name.denials = min(name.denials+1, 0)
			}
			name.address, name.lastAnswer = string(result), result
		}
		other, isOwned := owner[name.address]
		if name.address == "" || name.denials >= maxDenials || isOwned && other != host {
			number := config.PodOrdinal(host)
			name.address = fmt.Sprintf("%s%d.%d", blackhole, number/256%256, number%256)
		}
		names[host] = name
	}
	return names
}
