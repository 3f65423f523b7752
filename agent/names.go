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

// Sentinel and Redis block while they resolve a name. The resolver also tries an unknown name in the search domains of the
// Kubernetes node, and if no server replies, each lookup takes seconds. Sentinel then enters TILT mode and does not fail over. So
// every peer has a line in /etc/hosts, which depends on the DNS answer:
//
//	an address    the line follows within a second or two;
//	no such name  after some seconds the line gets a blackhole address: connections to a peer send a password, and
//	              the old address may belong to another pod by now;
//	no answer     the last known address stays.

const (
	hostsFile = "/etc/hosts"
	hostsMark = "# redis-k8s"
	// A multicast prefix: the kernel refuses such connections at once, on any network. Each peer gets its own blackhole address,
	// because Sentinel distinguishes peers by address.
	blackhole = "239.255."
	// Consecutive "no such name" answers, about one a second, after which a peer gets a blackhole address.
	maxDenials = 3
	// Extra denials ignored after an address changes: the cluster DNS caches answers for 5 s, and one DNS server may still deny a
	// name that another already resolves.
	graceDenials = 3
)

// HostEntry is the DNS state of a peer.
type HostEntry struct {
	Address    string
	Denials    int    // consecutive; negative while graceDenials apply
	LastAnswer string // an address, denied, or "" before the first answer
}

const denied = "no"

func keepNames(cluster *Cluster, _ []string) error {
	names, ownAddresses := cluster.readHosts()
	// An earlier run may have been killed in the middle of reconnectToPrimary.
	go cluster.resetReplTimeout()
	stopped := make(chan os.Signal, 1)
	signal.Notify(stopped, syscall.SIGTERM, syscall.SIGINT)
	for isStopped := false; !isStopped || cluster.isRedisStopping(); {
		cluster = cluster.reload()
		before := names
		names = cluster.resolveNames(before, ownAddresses)
		if err := writeHosts(names); err != nil {
			logf("names", "%v", err)
		}
		var changed []string
		for host, now := range names {
			if old, known := before[host]; known && old.Address != now.Address {
				changed = append(changed, host)
				// In the background, so that the other names stay up to date.
				go cluster.reconnectToPrimary(host, now.Address, old.Address)
			} else if strings.HasPrefix(now.Address, blackhole) {
				changed = append(changed, host)
			}
		}
		cluster.dropStaleLinks(changed)
		select {
		case <-stopped:
			// Redis may delay its exit in a stopping pod, and still needs the names.
			isStopped = true
		case <-time.After(time.Second):
		}
	}
	return nil
}

// resolveNames looks up all peers, and former peers that Sentinel still monitors.
func (c *Cluster) resolveNames(before map[string]HostEntry, ownAddresses []string) map[string]HostEntry {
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
	return decideNames(c.Host, ownAddresses, hosts, before, answers)
}

// isMonitored returns whether the local Sentinel still lists a host. No reply counts as yes.
func (c *Cluster) isMonitored(host string) bool {
	answers, err := c.sentinel(c.Local).ask("SENTINEL REPLICAS "+c.MasterName, "SENTINEL SENTINELS "+c.MasterName)
	return err != nil || strings.Contains(fmt.Sprint(answers), host)
}

// decideNames returns the new entries. Kubernetes reuses addresses, and for a while the DNS returns the same address for the old
// and the new pod. A shared address goes to this pod, or else to the peer that got it last. A Sentinel that reaches one node
// under two names counts its vote twice, and may count itself as a peer.
func decideNames(ownHost string, ownAddresses, hosts []string, before map[string]HostEntry,
	answers map[string]string) map[string]HostEntry {
	// A DNS server that has just started denies every name.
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
	for _, address := range ownAddresses {
		owner[address] = ownHost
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

// lookUp queries the DNS, bypassing /etc/hosts. It returns an address, denied, or "" if no server replies.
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

// peerAddress returns the address that keep-names has written for a host, or "". An IP address is its own.
func (c *Cluster) peerAddress(host string) string {
	if net.ParseIP(host) != nil {
		return host
	}
	names, _ := c.readHosts()
	return names[host].Address
}

// readHosts returns the entries that writeHosts has written, and the addresses that Kubernetes has written for this
// pod: one, or two in a dual-stack cluster.
func (c *Cluster) readHosts() (names map[string]HostEntry, ownAddresses []string) {
	names = map[string]HostEntry{}
	text, _ := os.ReadFile(hostsFile)
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 {
		} else if strings.Contains(line, hostsMark) {
			names[words[1]] = HostEntry{Address: words[0], LastAnswer: words[0]}
		} else if slices.Contains(words[1:], c.Host) {
			ownAddresses = append(ownAddresses, words[0])
		}
	}
	return names, ownAddresses
}

// writeHosts writes the entries after the other lines of /etc/hosts. Kubernetes mounts the file into all containers of the pod,
// so it cannot be replaced by a rename. It is never truncated, so the other lines are always present, even on a full disk.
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
		// Kubernetes empties and rewrites the file whenever a container starts.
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

// reconnectToPrimary makes the local Redis drop the old address of its primary, when the address has changed or the name is gone.
// Redis would otherwise wait there for the whole repl-timeout.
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
		return // No connection attempt is pending.
	}
	// No command aborts a pending connection attempt; only repl-timeout does.
	own.set("repl-timeout", 1)
	pollUntil(4*time.Second, 200*time.Millisecond, func() bool {
		info := own.info("replication")
		return info["master_sync_in_progress"] == "1" || info["master_link_status"] != "down"
	})
	c.resetReplTimeout()
}

// resetReplTimeout restores the configured repl-timeout, retrying until Redis accepts it.
func (c *Cluster) resetReplTimeout() {
	pollUntil(50*time.Second, 500*time.Millisecond, func() bool { return c.own().set("repl-timeout", c.ReplTimeout) })
}

// dropStaleLinks makes Sentinel reconnect by name if it still gets replies from the former address of one of hosts. Sentinel
// keeps a connection as long as anything replies, even a node of another application that rejects the login.
func (c *Cluster) dropStaleLinks(hosts []string) {
	if len(hosts) == 0 {
		return
	}
	own := c.sentinel(c.Local)
	replies := func(node Info) bool {
		return slices.Contains(hosts, node["ip"]) && node.number("last-ping-reply") < 1500
	}
	// Setting the user makes Sentinel close its connections.
	if slices.ContainsFunc(append(own.list("SENTINEL MASTERS"), own.list("SENTINEL REPLICAS "+c.MasterName)...), replies) {
		logf("names", "another Redis answers at the former address of a peer")
		own.ask(fmt.Sprintf("SENTINEL SET %s auth-user %s", c.MasterName, c.SentinelUser))
	}
	if slices.ContainsFunc(own.list("SENTINEL SENTINELS "+c.MasterName), replies) {
		logf("names", "another Sentinel answers at the former address of a peer")
		own.ask("SENTINEL CONFIG SET sentinel-user " + c.PeersUser)
	}
}
