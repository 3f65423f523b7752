package main

import (
	"net"
	"slices"
	"strings"
	"time"
)

// An outsider is a Redis that is no unit of this application. It may replicate from the primary, and Sentinel then monitors it
// like any replica. These rules keep it from mattering:
//
//   - Eligible units have the lowest priority number, so Sentinel promotes an outsider only if no unit is eligible.
//   - If Sentinel does promote one, the first eligible unit asks for another failover.
//   - An outsider does not count for the write guard.
//   - No unit follows an outsider by an operator's REPLICAOF.
//   - The agent never logs in to one.

const (
	outsiderTopic = "outside Redis"
	// Read by the charm.
	replicaOfFile = liveDir + "replicaof.json"
)

// UndoneReplicaOf tells the charm that the agent has undone an operator's REPLICAOF on the primary.
type UndoneReplicaOf struct {
	Time    int64  `json:"time"`    // in seconds since 1970
	Address string `json:"address"` // of the Redis that the primary followed
	Copied  bool   `json:"copied"`  // the data of that Redis have replaced those of the application
}

// isUnit returns whether a host is a unit of this application: now, in the past, or so new that the charm has not listed it yet.
func (c *Cluster) isUnit(host string) bool {
	if host == c.Host || slices.Contains(c.Peers, host) || slices.Contains(c.Leaving, host) {
		return true
	}
	return net.ParseIP(host) == nil && unitNumber.ReplaceAllString(host, "-.") == unitNumber.ReplaceAllString(c.Host, "-.")
}

// onlineUnits returns the hosts of the units that a primary lists as online replicas.
func (c *Cluster) onlineUnits(info Info) []string {
	return slices.DeleteFunc(info.onlineReplicas(), func(host string) bool { return !c.isUnit(host) })
}

// outsiders returns the sorted addresses of the outsiders that a primary lists as online replicas.
func (c *Cluster) outsiders(info Info) (addresses []string) {
	for _, replica := range info.replicas() {
		if replica.isOnline() && !c.isUnit(replica["ip"]) {
			addresses = append(addresses, net.JoinHostPort(replica["ip"], replica["port"]))
		}
	}
	slices.Sort(addresses)
	return addresses
}

// reportOutsiders logs which outsiders replicate from the primary and wakes the charm, when that changes.
func (w *Watch) reportOutsiders(info Info) {
	now := w.cluster.outsiders(info)
	if slices.Equal(now, w.outsiders) {
		return
	}
	w.outsiders = now
	if len(now) == 0 {
		logf(outsiderTopic, "only units replicate from this primary")
	} else {
		logf(outsiderTopic, "these replicas are no units: %s", strings.Join(now, ", "))
	}
	wake("soon")
}

// guardIfOutsidersCount guards a primary that accepts writes only because Redis counts outsiders for its write guard.
func (w *Watch) guardIfOutsidersCount(info Info) {
	c, own := w.cluster, w.cluster.own()
	if w.role.guarded || len(c.outsiders(info)) == 0 {
		return
	}
	guard, maxLag := own.guard(), own.setting("min-replicas-max-lag")
	unitsInSync := count(info.replicas(), func(replica Info) bool {
		return c.isUnit(replica["ip"]) && replica.isOnline() && replica.number("lag") <= maxLag
	})
	if maxLag < 0 || unitsInSync >= guard || info.number("min_slaves_good_slaves") < guard {
		return
	}
	logf("write guard", "%d of %d required units are in sync; outside replicas do not count", unitsInSync, guard)
	w.guardAsRestarted()
	// The guard is lifted when enough units are online, and a unit with a stalled link still counts as online.
	own.ask("CLIENT KILL TYPE replica")
}

// leaveOutsider is step for a Redis that replicates from an outsider.
func (w *Watch) leaveOutsider(info Info) {
	c := w.cluster
	sentinels := c.askSentinels(c.Peers)
	if slices.ContainsFunc(sentinels, Sentinel.isFailingOver) {
		return
	}
	address := net.JoinHostPort(info["master_host"], info["master_port"])
	switch named := c.majorityPrimary(sentinels); {
	case named == "":
	case !c.isUnit(named):
		w.replaceOutsider(named, sentinels)
	case c.successor(sentinels) != "":
		logf(outsiderTopic, "this replica followed %s; it follows %s again", address, named)
		c.own().stepDown(named)
	case named == c.Host:
		w.undoReplicaOf(address)
	}
}

// replaceOutsider asks for a failover from an outsider that Sentinel has promoted. Only the first eligible unit asks, because two
// Sentinels would each run a failover. If no unit is eligible, the charm chooses one.
func (w *Watch) replaceOutsider(outsider string, sentinels []Sentinel) {
	c := w.cluster
	isEligible := askAll(c.Peers, func(host string) bool {
		return c.redis(host).info("replication").number("slave_priority") != notEligible
	})
	first := slices.Index(isEligible, true)
	if first < 0 || c.Peers[first] != c.Host || time.Since(w.lastFailoverRequest) < failoverRetry {
		return
	}
	latest := latestEpoch(sentinels)
	executor := sentinels[slices.IndexFunc(sentinels, func(s Sentinel) bool { return s.Epoch == latest })].Host
	answer := c.failOver(executor)
	if answer == "OK" {
		w.lastFailoverRequest = time.Now()
	}
	if answer != w.lastFailoverAnswer || answer == "OK" {
		logf(outsiderTopic, "the Sentinels have promoted %s; %s was asked to fail over to a unit: %s", outsider, executor, answer)
	}
	w.lastFailoverAnswer = answer
}

// undoReplicaOf makes the primary a primary again after an operator's REPLICAOF. Until Redis has received all data of the
// outsider, it still has its own.
func (w *Watch) undoReplicaOf(address string) {
	// Sentinel reports a primary that has become a replica as down, and may be about to replace it.
	w.guardAsRestarted()
	answers, err := w.cluster.own().ask("INFO replication", "REPLICAOF NO ONE")
	if err != nil {
		return // Redis is loading the data of the outsider. The next step tries again.
	}
	before, _ := answers[0].(string)
	// Redis reports -1 for a link that was never up.
	undone := UndoneReplicaOf{time.Now().Unix(), address, parseInfo(before)["master_link_down_since_seconds"] != "-1"}
	w.aofComplete = false
	logf(outsiderTopic, "REPLICAOF %s was run on the primary, and is undone; its data have replaced these: %t", address, undone.Copied)
	writeReport(replicaOfFile, undone)
	wake("now")
}
