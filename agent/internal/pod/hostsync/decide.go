// Package hostsync keeps the peer entries in /etc/hosts in sync with the cluster DNS.
//
// Every peer always has an entry, so that Sentinel and Redis never wait for DNS. Both block while they resolve a name. Resolving
// an unknown name can take seconds, because each search domain is tried. Such a stall puts Sentinel in TILT mode, which prevents
// failover.
//
// A new address is applied within a second or two. After several seconds of NXDOMAIN, the peer gets an unreachable ("blackhole")
// address. Its old address may now belong to another pod, and Redis must not send its password there. If DNS is unavailable,
// the last known address is kept.
package hostsync

import (
	"fmt"

	"pod-agent/internal/config"
)

const (
	// Prefix of the placeholder addresses for peers that do not resolve. They are multicast addresses, so the kernel refuses
	// connections at once, on any network. Each peer gets a different address, because Sentinel distinguishes peers by address.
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
	denials    int // count of consecutive NXDOMAIN answers; reset to -graceDenials when the address changes
	lastAnswer answer
}

// decideNames computes the new /etc/hosts entries from the DNS answers.
//
// Kubernetes reuses addresses, so DNS may briefly return the same address for two pods. Only one of them keeps the address. The
// local pod has priority, followed by the peer whose DNS answer changed most recently. With a shared address, Sentinel could
// count one peer's vote twice, or count itself as a peer.
func decideNames(ownHost string, ownAddresses, hosts []string, before map[string]entry,
	answers map[string]answer) map[string]entry {
	// Trust NXDOMAIN only if some other name resolves. A DNS server that has just started returns NXDOMAIN for every name.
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
