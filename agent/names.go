package main

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/miekg/dns"
)

// Sentinel and Redis look names up while all else waits. A name that is not there is then asked below the domains of the
// node as well, and when nobody answers, each look-up takes seconds: Sentinel thinks that time has stopped (TILT), and there is
// no failover for as long as that lasts. So no peer is without a line in /etc/hosts. What the DNS says of its name decides:
//
//	an address    it is followed, within a second or two;
//	no such name  after some seconds the line leads nowhere: whoever connects to a peer gives it a password, and the
//	              address may be a stranger's by now;
//	no answer     the last known address stays.

const (
	hostsFile = "/etc/hosts"
	hostsMark = "# redis-k8s"
	// A group: the kernel refuses to connect to one at once, whatever the network is. A peer has an address of its own also
	// where it leads nowhere, since Sentinel tells peers apart by it.
	blackhole = "239.255."
	// So often in a row, about once a second, a name must be denied.
	maxDenials = 3
	// So many more count for nothing where an address is new: the DNS of a cluster repeats for 5 s what it said, and of several
	// servers, one may still deny a peer that another has named already.
	graceDenials = 3
)

// HostEntry is what is kept of a peer.
type HostEntry struct {
	Address    string
	Denials    int    // in a row; below 0 some are still forgiven
	LastAnswer string // what the DNS said last: an address, denied, or "" for nothing yet
}

const denied = "no"

func keepNames(cluster *Cluster, _ []string) error {
	ownAddress := ""
	names := map[string]HostEntry{}
	text, _ := os.ReadFile(hostsFile)
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 {
		} else if strings.Contains(line, hostsMark) {
			names[words[1]] = HostEntry{Address: words[0], LastAnswer: words[0]}
		} else if slices.Contains(words[1:], cluster.Host) {
			ownAddress = words[0]
		}
	}
	// In case an earlier run was ended in the middle of followName.
	go cluster.resetReplTimeout()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	for isStopped := false; !isStopped || cluster.isRedisStopping(); {
		cluster = cluster.reload()
		before := names
		names = cluster.resolveNames(before, ownAddress)
		if err := writeHosts(names); err != nil {
			logf("names", "%v", err)
		}
		var changed []string
		for host, now := range names {
			if old, known := before[host]; known && old.Address != now.Address {
				changed = append(changed, host)
				// In the background: the other names are to be kept all the while.
				go cluster.reconnectToPrimary(host, now.Address, old.Address)
			} else if strings.HasPrefix(now.Address, blackhole) {
				changed = append(changed, host)
			}
		}
		cluster.dropStaleLinks(changed)
		select {
		case <-stopped:
			// The Redis of a pod that is stopped may stay for a while, and needs the names.
			isStopped = true
		case <-time.After(time.Second):
		}
	}
	return nil
}

// resolveNames asks the DNS for all peers, and for those that left for as long as Sentinel has not forgotten them.
func (c *Cluster) resolveNames(before map[string]HostEntry, ownAddress string) map[string]HostEntry {
	hosts := c.others(c.Host)
	for host := range before {
		if !slices.Contains(hosts, host) && host != c.Host && c.isMonitored(host) {
			hosts = append(hosts, host)
		}
	}
	answers := map[string]string{}
	all := append([]string{c.Host}, hosts...)
	for i, answer := range askAll(all, lookUp) {
		answers[all[i]] = answer
	}
	return decideNames(c.Host, ownAddress, hosts, before, answers)
}

// isMonitored returns whether the Sentinel of this pod still counts a node, or does not answer.
func (c *Cluster) isMonitored(host string) bool {
	answers, err := c.sentinel(c.Local).ask("SENTINEL REPLICAS "+c.MasterName, "SENTINEL SENTINELS "+c.MasterName)
	return err != nil || strings.Contains(fmt.Sprint(answers), host)
}

// decideNames returns what is kept from now on. Addresses are given out again, and for a while the DNS names the pod that had one
// before as well: it belongs to this pod, else to the last that came by it. A Sentinel that takes one peer for two counts its vote
// twice, and itself as a peer.
func decideNames(ownHost, ownAddress string, hosts []string, before map[string]HostEntry, answers map[string]string) map[string]HostEntry {
	// A server that has just started denies every name.
	isServing := false
	owner := map[string]string{}
	rank := func(host string) int {
		switch name := before[host]; {
		case name.LastAnswer != answers[host]:
			return 2
		case name.Address == answers[host]:
			return 1
		}
		return 0
	}
	for _, answer := range answers {
		isServing = isServing || answer != "" && answer != denied
	}
	for _, host := range hosts {
		if at := answers[host]; at != "" && at != denied && (owner[at] == "" || rank(host) > rank(owner[at])) {
			owner[at] = host
		}
	}
	if ownAddress != "" {
		owner[ownAddress] = ownHost
	}
	names := map[string]HostEntry{}
	for _, host := range hosts {
		name := before[host]
		switch answer := answers[host]; {
		case answer == denied:
			if isServing && name.Denials < maxDenials {
				name.Denials++
			}
			name.LastAnswer = denied
		case answer != "":
			if answer != name.LastAnswer {
				name.Denials = -graceDenials
			} else {
				name.Denials = min(name.Denials+1, 0)
			}
			name.Address, name.LastAnswer = answer, answer
		}
		other, isOwned := owner[name.Address]
		if name.Address == "" || name.Denials >= maxDenials || isOwned && other != host {
			number := podOrdinal(host)
			name.Address = fmt.Sprintf("%s%d.%d", blackhole, number/256%256, number%256)
		}
		names[host] = name
	}
	return names
}

// lookUp returns what the DNS says, never what stands in /etc/hosts: an address, denied, or nothing for no answer.
func lookUp(host string) string {
	if net.ParseIP(host) != nil {
		return host
	}
	conf, err := dns.ClientConfigFromFile("/etc/resolv.conf")
	if err != nil {
		return ""
	}
	for _, server := range conf.Servers {
		if answer := query(net.JoinHostPort(server, conf.Port), host); answer != "" {
			return answer
		}
	}
	return ""
}

func query(server, host string) string {
	client := dns.Client{Timeout: time.Second}
	for _, kind := range []uint16{dns.TypeA, dns.TypeAAAA} {
		answer, _, err := client.Exchange(new(dns.Msg).SetQuestion(dns.Fqdn(host), kind), server)
		if err != nil || answer.Rcode != dns.RcodeSuccess && answer.Rcode != dns.RcodeNameError {
			return ""
		}
		for _, record := range answer.Answer {
			switch record := record.(type) {
			case *dns.A:
				return record.A.String()
			case *dns.AAAA:
				return record.AAAA.String()
			}
		}
	}
	return denied
}

// writeHosts puts the names behind what others have in the file. Kubernetes mounts one into all containers of the pod, so it can't
// be replaced; and it is neither emptied nor cut, so that what others have there is there at every moment, and stays when the disk
// is full.
func writeHosts(names map[string]HostEntry) error {
	before, err := os.ReadFile(hostsFile)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(strings.Split(string(before), "\n"), func(line string) bool {
		return strings.Contains(line, hostsMark)
	})
	text := strings.TrimRight(strings.Join(others, "\n"), "\n") + "\n"
	if text == "\n" {
		// Kubernetes writes it anew with each start of a container, and empties it first.
		return nil
	}
	for _, host := range slices.Sorted(maps.Keys(names)) {
		text += fmt.Sprintf("%s %s %s\n", names[host].Address, host, hostsMark)
	}
	text += strings.Repeat("\n", max(0, len(before)-len(text)))
	if text == string(before) {
		return nil
	}
	file, err := os.OpenFile(hostsFile, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Close())
}

// reconnectToPrimary has the Redis of this pod find a primary that came back elsewhere: not before it gives up the address from before,
// which nobody answers for as long as repl-timeout. Nor may it go on knocking there when the name is gone.
func (c *Cluster) reconnectToPrimary(host, address, oldAddress string) {
	own := c.own()
	if own.info("replication")["master_host"] != host {
		return
	}
	if links := parseClients(own.text("CLIENT LIST TYPE master")); len(links) > 0 {
		linked, _, _ := net.SplitHostPort(links[0]["addr"])
		if linked != address && !strings.HasPrefix(address, blackhole) {
			own.ask("CLIENT KILL TYPE master")
		}
		return
	}
	if strings.HasPrefix(oldAddress, blackhole) {
		return // There is no connection that is still being made.
	}
	// No command ends one; only that time-out does.
	own.set("repl-timeout", 1)
	pollUntil(4*time.Second, 200*time.Millisecond, func() bool {
		info := own.info("replication")
		return info["master_sync_in_progress"] == "1" || info["master_link_status"] != "down"
	})
	c.resetReplTimeout()
}

// resetReplTimeout gives Redis the time-out of every other moment, as soon as it takes it.
func (c *Cluster) resetReplTimeout() {
	pollUntil(50*time.Second, 500*time.Millisecond, func() bool { return c.own().set("repl-timeout", c.ReplTimeout) })
}

// dropStaleLinks has Sentinel reconnect by name if it still gets replies from the former address of one of some hosts. It keeps
// a connection as long as anything replies there, also a node of another application that refuses its login.
func (c *Cluster) dropStaleLinks(hosts []string) {
	if len(hosts) == 0 {
		return
	}
	own := c.sentinel(c.Local)
	replies := func(node Info) bool {
		return slices.Contains(hosts, node["ip"]) && node.number("last-ping-reply") < 1500
	}
	// Sentinel closes its connections when the user for them is set.
	if slices.ContainsFunc(append(own.list("SENTINEL MASTERS"), own.list("SENTINEL REPLICAS "+c.MasterName)...), replies) {
		logf("names", "another Redis answers at the former address of a peer")
		own.ask(fmt.Sprintf("SENTINEL SET %s auth-user %s", c.MasterName, c.SentinelUser))
	}
	if slices.ContainsFunc(own.list("SENTINEL SENTINELS "+c.MasterName), replies) {
		logf("names", "another Sentinel answers at the former address of a peer")
		own.ask("SENTINEL CONFIG SET sentinel-user " + c.PeersUser)
	}
}
