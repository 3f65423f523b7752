package main

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Sentinel is the state that the Sentinel of one host reports.
type Sentinel struct {
	Host              string
	Advertised        string // the primary that Sentinel returns to clients
	Recorded          string // the primary that the fields below describe; differs from Advertised during a failover
	Flags             []string
	Epoch             int
	PongAgeMS         int // since the last valid PING reply of the recorded primary
	Quorum            int
	DownAfterMS       int
	Replicas          []KnownReplica
	NumOtherSentinels int
	NumReplicas       int
}

type KnownReplica struct {
	Host      string
	Priority  int
	Flags     []string
	InfoAgeMS int
	SilentMS  int
}

// askSentinels queries the Sentinels of hosts concurrently. It omits any that does not reply in full, as during its startup.
func (c *Cluster) askSentinels(hosts []string) []Sentinel {
	answers := askAll(hosts, c.askSentinel)
	return slices.DeleteFunc(answers, func(s Sentinel) bool { return s.Recorded == "" })
}

func (c *Cluster) askSentinel(host string) Sentinel {
	answers, err := c.sentinel(host).ask(
		"SENTINEL GET-MASTER-ADDR-BY-NAME "+c.MasterName,
		"SENTINEL MASTER "+c.MasterName,
		"SENTINEL REPLICAS "+c.MasterName,
	)
	if err != nil {
		return Sentinel{}
	}
	address, _ := answers[0].([]any)
	primary := parsePairs(answers[1])
	if len(address) != 2 {
		return Sentinel{}
	}
	advertised, _ := address[0].(string)
	found := Sentinel{
		Host:              host,
		Advertised:        advertised,
		Recorded:          primary["ip"],
		Flags:             strings.Split(primary["flags"], ","),
		Epoch:             primary.number("config-epoch"),
		PongAgeMS:         primary.number("last-ok-ping-reply"),
		Quorum:            primary.number("quorum"),
		DownAfterMS:       primary.number("down-after-milliseconds"),
		NumOtherSentinels: primary.number("num-other-sentinels"),
		NumReplicas:       primary.number("num-slaves"),
	}
	for _, replica := range parseNodes(answers[2]) {
		found.Replicas = append(found.Replicas, KnownReplica{
			Host:      replica["ip"],
			Priority:  replica.number("slave-priority"),
			Flags:     strings.Split(replica["flags"], ","),
			InfoAgeMS: replica.number("info-refresh"),
			SilentMS:  silentMS(replica),
		})
	}
	return found
}

// silentMS returns for how long a Sentinel has waited for a reply from a node. For a node that is down it counts from the last
// reply, because Sentinel sends no PING to a node that it cannot dial.
func silentMS(node Info) int {
	if strings.Contains(node["flags"], "s_down") {
		return node.number("last-ok-ping-reply")
	}
	return node.number("last-ping-sent")
}

// list returns the nodes in a Sentinel's reply; nil without a reply.
func (n Node) list(command string) []Info {
	answers, err := n.ask(command)
	if err != nil {
		return nil
	}
	return parseNodes(answers[0])
}

func parseNodes(answer any) (nodes []Info) {
	found, _ := answer.([]any)
	for _, each := range found {
		nodes = append(nodes, parsePairs(each))
	}
	return nodes
}

func parsePairs(answer any) Info {
	words, _ := answer.([]any)
	pairs := Info{}
	for i := 0; i+1 < len(words); i += 2 {
		name, _ := words[i].(string)
		pairs[name], _ = words[i+1].(string)
	}
	return pairs
}

func (s Sentinel) has(flag string) bool { return slices.Contains(s.Flags, flag) }

// reportsDown returns whether this Sentinel reports the primary as sdown.
func (s Sentinel) reportsDown() bool { return s.has("s_down") }

func (s Sentinel) isFailingOver() bool { return s.has("failover_in_progress") }

// isSteady returns whether this Sentinel records the given primary with no flag for a fault or a failover.
func (s Sentinel) isSteady(primary string) bool {
	return s.Recorded == primary && slices.Equal(s.Flags, []string{"master"})
}

func (s Sentinel) replica(host string) (KnownReplica, bool) {
	for _, each := range s.Replicas {
		if each.Host == host {
			return each, true
		}
	}
	return KnownReplica{}, false
}

func (r KnownReplica) isUp() bool {
	return !slices.ContainsFunc(r.Flags, func(flag string) bool {
		return strings.HasSuffix(flag, "down") || flag == "disconnected"
	})
}

// latestEpoch returns the highest config epoch, that is, the number of the latest failover. A Sentinel that has lost its state
// counts from 0 until it receives the epoch from the others, which override any failover that it runs meanwhile.
func latestEpoch(sentinels []Sentinel) (latest int) {
	for _, each := range sentinels {
		latest = max(latest, each.Epoch)
	}
	return latest
}

// majorityPrimary returns the primary that a majority of the planned Sentinels advertises; "" if there is none. A Sentinel that
// is failing over advertises the new primary before it records it.
func (c *Cluster) majorityPrimary(sentinels []Sentinel) string {
	return majorityAmong(c.Peers, sentinels)
}

func majorityAmong(hosts []string, sentinels []Sentinel) string {
	votes := map[string]int{}
	for _, each := range sentinels {
		if slices.Contains(hosts, each.Host) {
			votes[each.Advertised]++
		}
		if 2*votes[each.Advertised] > len(hosts) {
			return each.Advertised
		}
	}
	return ""
}

// findPrimary returns the primary as soon as a majority of Sentinels names it, counted with or without the leaving units. It does
// not wait for the remaining Sentinels, which may be gone.
func (c *Cluster) findPrimary() string {
	hosts := append(c.others(c.Leaving...), c.Leaving...)
	answers := make(chan Sentinel, len(hosts))
	for _, host := range hosts {
		go func() { answers <- c.askSentinel(host) }()
	}
	var replies []Sentinel
	for range hosts {
		replies = append(replies, <-answers)
		if named := cmp.Or(c.majorityPrimary(replies), majorityAmong(hosts, replies)); named != "" {
			return named
		}
	}
	return ""
}

// hasQuorum returns whether the local Sentinel can reach a majority.
func (c *Cluster) hasQuorum() bool {
	_, err := c.sentinel(c.Local).ask("SENTINEL CKQUORUM " + c.MasterName)
	return err == nil
}

// failOver sends SENTINEL FAILOVER to the Sentinel of a host and returns the reply; "" if there is none.
func (c *Cluster) failOver(host string) string {
	answers, err := c.sentinel(host).ask("SENTINEL FAILOVER " + c.MasterName)
	if err != nil {
		if isReply(err) {
			return err.Error()
		}
		return ""
	}
	text, _ := answers[0].(string)
	return text
}

func podOrdinal(host string) int {
	name := podOf(host)
	number, _ := strconv.Atoi(name[strings.LastIndex(name, "-")+1:])
	return number
}
