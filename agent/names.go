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
	nowhere = "239.255."
	// So often in a row, about once a second, a name must be denied.
	enoughDenials = 3
	// So many more count for nothing where an address is new: the DNS of a cluster repeats for 5 s what it said, and of several
	// servers, one may still deny a peer that another has named already.
	forgivenDenials = 3
)

// Name is what is kept of a peer.
type Name struct {
	Address string
	Denials int    // in a row; below 0 some are still forgiven
	Said    string // what the DNS said last: an address, denied, or "" for nothing yet
}

const denied = "no"

func keepNames(cluster *Cluster, _ []string) error {
	own := ""
	names := map[string]Name{}
	text, _ := os.ReadFile(hostsFile)
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 {
		} else if strings.Contains(line, hostsMark) {
			names[words[1]] = Name{Address: words[0], Said: words[0]}
		} else if slices.Contains(words[1:], cluster.Host) {
			own = words[0]
		}
	}
	// In case an earlier run was ended in the middle of followName.
	go cluster.bePatient()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	for isStopped := false; !isStopped || cluster.staysOn(); {
		cluster = cluster.reload()
		before := names
		names = cluster.names(before, own)
		if err := writeHosts(names); err != nil {
			say("names", "%v", err)
		}
		var left []string
		for host, now := range names {
			if old, known := before[host]; known && old.Address != now.Address {
				left = append(left, host)
				// In the background: the other names are to be kept all the while.
				go cluster.followName(host, now.Address, old.Address)
			} else if strings.HasPrefix(now.Address, nowhere) {
				left = append(left, host)
			}
		}
		cluster.leaveStrangers(left)
		select {
		case <-stopped:
			// The Redis of a pod that is stopped may stay for a while, and needs the names.
			isStopped = true
		case <-time.After(time.Second):
		}
	}
	return nil
}

// names asks the DNS for all peers, and for those that left for as long as Sentinel has not forgotten them.
func (c *Cluster) names(before map[string]Name, own string) map[string]Name {
	hosts := c.others(c.Host)
	for host := range before {
		if !slices.Contains(hosts, host) && host != c.Host && c.isKnown(host) {
			hosts = append(hosts, host)
		}
	}
	said := map[string]string{}
	all := append([]string{c.Host}, hosts...)
	for i, answer := range askAll(all, lookUp) {
		said[all[i]] = answer
	}
	return decideNames(c.Host, own, hosts, before, said)
}

// isKnown returns whether the Sentinel of this pod still counts a node, or does not answer.
func (c *Cluster) isKnown(host string) bool {
	answers, err := c.sentinel(c.Local).ask("SENTINEL REPLICAS "+c.MasterName, "SENTINEL SENTINELS "+c.MasterName)
	return err != nil || strings.Contains(fmt.Sprint(answers), host)
}

// decideNames returns what is kept from now on. Addresses are given out again, and for a while the DNS names the pod that had one
// before as well: it belongs to this pod, else to the last that came by it. A Sentinel that takes one peer for two counts its vote
// twice, and itself as a peer.
func decideNames(own, here string, hosts []string, before map[string]Name, said map[string]string) map[string]Name {
	// A server that has just started denies every name.
	isServing := false
	owner := map[string]string{}
	claim := func(host string) int {
		switch name := before[host]; {
		case name.Said != said[host]:
			return 2
		case name.Address == said[host]:
			return 1
		}
		return 0
	}
	for _, answer := range said {
		isServing = isServing || answer != "" && answer != denied
	}
	for _, host := range hosts {
		if at := said[host]; at != "" && at != denied && (owner[at] == "" || claim(host) > claim(owner[at])) {
			owner[at] = host
		}
	}
	if here != "" {
		owner[here] = own
	}
	names := map[string]Name{}
	for _, host := range hosts {
		name := before[host]
		switch answer := said[host]; {
		case answer == denied:
			if isServing && name.Denials < enoughDenials {
				name.Denials++
			}
			name.Said = denied
		case answer != "":
			if answer != name.Said {
				name.Denials = -forgivenDenials
			} else {
				name.Denials = min(name.Denials+1, 0)
			}
			name.Address, name.Said = answer, answer
		}
		other, isOwned := owner[name.Address]
		if name.Address == "" || name.Denials >= enoughDenials || isOwned && other != host {
			number := hostNumber(host)
			name.Address = fmt.Sprintf("%s%d.%d", nowhere, number/256%256, number%256)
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
func writeHosts(names map[string]Name) error {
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

// followName has the Redis of this pod find a primary that came back elsewhere: not before it gives up the address from before,
// which nobody answers for as long as repl-timeout. Nor may it go on knocking there when the name is gone.
func (c *Cluster) followName(host, address, before string) {
	own := c.own()
	if own.info("replication")["master_host"] != host {
		return
	}
	if links := parseClients(own.text("CLIENT LIST TYPE master")); len(links) > 0 {
		linked, _, _ := net.SplitHostPort(links[0]["addr"])
		if linked != address && !strings.HasPrefix(address, nowhere) {
			own.ask("CLIENT KILL TYPE master")
		}
		return
	}
	if strings.HasPrefix(before, nowhere) {
		return // There is no connection that is still being made.
	}
	// No command ends one; only that time-out does.
	own.set("repl-timeout", 1)
	until(4*time.Second, 200*time.Millisecond, func() bool {
		info := own.info("replication")
		return info["master_sync_in_progress"] == "1" || info["master_link_status"] != "down"
	})
	c.bePatient()
}

// bePatient gives Redis the time-out of every other moment, as soon as it takes it.
func (c *Cluster) bePatient() {
	until(50*time.Second, 500*time.Millisecond, func() bool { return c.own().set("repl-timeout", c.ReplTimeout) })
}

// leaveStrangers has Sentinel reconnect by name if it still gets replies from the former address of one of some hosts. It keeps
// a connection as long as anything replies there, also a node of another application that refuses its login.
func (c *Cluster) leaveStrangers(hosts []string) {
	if len(hosts) == 0 {
		return
	}
	own := c.sentinel(c.Local)
	replies := func(node Info) bool {
		return slices.Contains(hosts, node["ip"]) && node.number("last-ping-reply") < 1500
	}
	// Sentinel closes its connections when the user for them is set.
	if slices.ContainsFunc(append(own.list("SENTINEL MASTERS"), own.list("SENTINEL REPLICAS "+c.MasterName)...), replies) {
		say("names", "another Redis answers at the former address of a peer")
		own.ask(fmt.Sprintf("SENTINEL SET %s auth-user %s", c.MasterName, c.SentinelUser))
	}
	if slices.ContainsFunc(own.list("SENTINEL SENTINELS "+c.MasterName), replies) {
		say("names", "another Sentinel answers at the former address of a peer")
		own.ask("SENTINEL CONFIG SET sentinel-user " + c.PeersUser)
	}
}
