// Package hostsync keeps the peer entries in /etc/hosts in sync with the addresses of their pods.
//
// Every peer always has an entry, so that Sentinel and Redis never wait for DNS. Both block while they resolve a name. Resolving
// an unknown name can take seconds, because each search domain is tried. Such a stall puts Sentinel in TILT mode, which prevents
// failover.
//
// The cluster DNS may cache an address for 30 s, so the Kubernetes API is asked about each peer whose address is in doubt. A new
// address is applied within a second or two. After several seconds without an address, the peer gets an unreachable ("blackhole")
// one. Its old address may now belong to another pod, and Redis must not send its password there. If neither the API nor DNS is
// available, the last known address is kept.
package hostsync

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"pod-agent/internal/config"
)

const (
	// Prefix of the placeholder addresses for peers that do not resolve. They are multicast addresses, so the kernel refuses
	// connections at once, on any network. Each peer gets a different address, because Sentinel distinguishes peers by address.
	blackhole = "239.255."
	// Consecutive answers without an address, about one a second, after which a peer gets a blackhole address.
	maxDenials = 3
	// Extra denials tolerated after an address change, because the servers of the cluster DNS may disagree.
	graceDenials = 3
	// How long DNS may still return a replaced address: a cache of 30 s, and the time that the change takes to reach it. After
	// that the address is believed again, because Kubernetes may give it to a later pod of the same name.
	staleTime = 40 * time.Second
)

// answer is the result of a lookup: an address, or one of the constants below.
type answer string

const (
	noAnswer answer = ""
	nxdomain answer = "no such name"
)

func (a answer) isAddress() bool { return a != noAnswer && a != nxdomain }

func (a answer) isIPv6() bool { return strings.Contains(string(a), ":") }

// entry is what is known about the address of a peer.
type entry struct {
	address    string
	denials    int // count of consecutive nxdomain answers; reset to -graceDenials when the address changes
	lastAnswer answer
	latest     answer               // the last address that was believed, until the API denies it; DNS may deny it in error
	latestAt   time.Time            // when latest was first believed
	replaced   map[answer]time.Time // addresses that the peer no longer has, and when that was learned
}

// observation is the input of one decision.
type observation struct {
	at           time.Time
	ownHost      string
	ownAddresses []string
	peers        []string
	dns          map[string]answer   // for the peers and ownHost
	listed       map[string][]string // addresses from the Kubernetes API, for those peers that it was asked about, if it answered
}

// doubtedPeers returns the peers to ask the Kubernetes API about: those that the local Sentinel does not hear, and those for
// which DNS contradicts the entry. So a healthy application sends no requests.
func doubtedPeers(before map[string]entry, seen observation, heard []string) []string {
	return slices.DeleteFunc(slices.Clone(seen.peers), func(host string) bool {
		found, address := seen.dns[host], before[host].address
		isKnown := address != "" && !isBlackhole(address)
		return isKnown && slices.Contains(heard, host) && (found == noAnswer || found == answer(address))
	})
}

// decideNames computes the new /etc/hosts entries.
//
// Kubernetes reuses addresses, so two pods may briefly seem to have the same address. Only one of them keeps the address. The
// local pod has priority, followed by the peer whose answer changed most recently. With a shared address, Sentinel could count
// one peer's vote twice, or count itself as a peer.
func decideNames(before map[string]entry, seen observation) map[string]entry {
	// Trust NXDOMAIN only if some other name resolves. A DNS server that has just started returns NXDOMAIN for every name.
	isServing := slices.ContainsFunc(slices.Collect(maps.Values(seen.dns)), answer.isAddress)
	names, answers, owner := map[string]entry{}, map[string]answer{}, map[string]string{}
	rank := func(host string) int {
		switch name := before[host]; {
		case name.lastAnswer != answers[host]:
			return 2
		case name.address == string(answers[host]):
			return 1
		}
		return 0
	}
	for _, host := range seen.peers {
		listed := seen.listedAnswer(host, before[host])
		name, result := before[host].choose(listed, seen.dns[host], seen.at)
		names[host], answers[host] = name.apply(result, isServing || listed != noAnswer), result
		if at := string(result); result.isAddress() && (owner[at] == "" || rank(host) > rank(owner[at])) {
			owner[at] = host
		}
	}
	for _, address := range seen.ownAddresses {
		owner[address] = seen.ownHost
	}
	for host, name := range names {
		other, isOwned := owner[name.address]
		if name.address == "" || name.denials >= maxDenials || isOwned && other != host {
			number := config.PodOrdinal(host)
			name.address = fmt.Sprintf("%s%d.%d", blackhole, number/256%256, number%256)
			names[host] = name
		}
	}
	return names
}

// listedAnswer returns the answer of the Kubernetes API for a peer. Of a dual-stack pod it takes the address in the family that
// DNS uses, which need not be the pod's first.
func (o observation) listedAnswer(host string, name entry) answer {
	addresses, isListed := o.listed[host]
	if !isListed {
		return noAnswer
	} else if len(addresses) == 0 {
		return nxdomain
	}
	for _, sample := range []answer{o.dns[host], o.dns[o.ownHost], name.latest} {
		for _, address := range addresses {
			if sample.isAddress() && sample.isIPv6() == answer(address).isIPv6() {
				return answer(address)
			}
		}
	}
	return answer(addresses[0])
}

// choose returns the answer to believe, and the entry with what the two answers show to be replaced. The API outranks DNS.
func (e entry) choose(listed, dns answer, now time.Time) (entry, answer) {
	replaced := map[answer]time.Time{}
	for address, at := range e.replaced {
		if now.Sub(at) < staleTime {
			replaced[address] = at
		}
	}
	result := dns
	if _, isReplaced := replaced[dns]; listed != noAnswer {
		replaced[e.latest], replaced[dns] = now, now
		result = listed
	} else if isReplaced {
		result = e.lastAnswer
	} else if dns.isAddress() && now.Sub(e.latestAt) >= staleTime {
		// Of two addresses from DNS, the first is known to be the older one only if it has outlasted the caches.
		replaced[e.latest] = now
	}
	maps.DeleteFunc(replaced, func(address answer, _ time.Time) bool { return address == result || !address.isAddress() })
	e.replaced = replaced
	if result != e.latest && (result.isAddress() || listed == nxdomain) {
		e.latest, e.latestAt = result, now
	}
	return e, result
}

// apply returns the entry after an answer.
func (e entry) apply(result answer, isDenialTrusted bool) entry {
	switch {
	case result == nxdomain:
		if isDenialTrusted && e.denials < maxDenials {
			e.denials++
		}
		e.lastAnswer = nxdomain
	case result.isAddress():
		if result != e.lastAnswer {
			e.denials = -graceDenials
		} else {
			e.denials = min(e.denials+1, 0)
		}
		e.address, e.lastAnswer = string(result), result
	}
	return e
}
