package main

import (
	"slices"
	"time"
)

// Facts are the input of decide.
type Facts struct {
	Cluster       *Cluster
	Sentinels     []Sentinel // of planned and leaving units; only those that replied
	Data          Data
	MayStartEmpty bool          // the charm allows this node to be primary without data
	ShouldYield   bool          // a replica should replace this node, if possible
	DownFor       time.Duration // how long, without a break, at least one Sentinel has reported this node down
	SinceRequest  time.Duration // since the last failover request; 0: no request yet
}

type Action int

const (
	toWait             Action = iota
	toFollow                  // become a replica of Hosts[0]
	toBePrimary               // become primary
	toBeGuardedPrimary        // become primary, but refuse writes for now
	toAskFailover             // request a failover from the Sentinels of Hosts, until one accepts
	toRefuse                  // report to the charm that this server cannot read the data, then decide again
)

type Decision struct {
	Action Action
	Hosts  []string
	Reason string
}

// failoverRetry is the time between failover requests: about the duration of a failover.
const failoverRetry = 4 * time.Second

// decide returns the role of a starting Redis. A node becomes primary only if a majority of the planned Sentinels names it and it
// has its data; otherwise it replicates from the node that they name.
func decide(f Facts) Decision {
	c := f.Cluster
	isLeaving := func(s Sentinel) bool { return !slices.Contains(c.Peers, s.Host) }
	planned := slices.DeleteFunc(slices.Clone(f.Sentinels), isLeaving)
	primary := c.majorityPrimary(planned)
	majority := slices.DeleteFunc(slices.Clone(planned), func(s Sentinel) bool { return s.Advertised != primary })
	isDown := anyReportsDown(f.Sentinels, c.Host)
	isReplaceable := slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool {
		return slices.ContainsFunc(s.Replicas, func(r KnownReplica) bool { return r.Priority > 0 && r.isUp() })
	})
	askable := c.hostsWithLatestEpoch(planned)
	mayAsk := len(askable) > 0 && !isDown && (f.SinceRequest == 0 || f.SinceRequest >= failoverRetry)
	hasData := f.Data == aof || f.Data == snapshot

	switch {
	case primary != "" && latestEpoch(f.Sentinels) > latestEpoch(majority):
		// The later failover reaches the majority in a moment, and may have promoted this node.
		return Decision{toWait, nil, "a Sentinel knows of a later failover"}
	case primary != "" && primary != c.Host:
		return Decision{toFollow, []string{primary}, ""}
	case primary == "" && f.MayStartEmpty && f.Data == noData:
		return Decision{toBePrimary, nil, "the first of this application"}
	case primary == "":
		return Decision{toWait, nil, "no majority of the Sentinels names a primary"}
	case slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool { return s.Recorded == c.Host && s.isFailingOver() }):
		return Decision{toWait, nil, "a failover from this node is under way"}
	case hasData && isDown && f.DownFor <= c.Limits.Noticed && isReplaceable:
		// A failover is about to begin, and would demote this node again. Without an eligible replica there is no failover, and
		// this node remains the primary.
		return Decision{toWait, nil, "the Sentinels have noticed the absence of this node"}
	case f.Data == aof && f.ShouldYield && isReplaceable && f.SinceRequest == 0 && !isDown && len(askable) > 0:
		// A loading Redis replies to the Sentinels, so they would detect late, or never, that it does not serve.
		return Decision{toAskFailover, askable, ""}
	case f.Data == aof && f.ShouldYield && f.SinceRequest > 0 && f.SinceRequest < failoverRetry:
		return Decision{toWait, nil, "a replica is about to take the place of this node"}
	case f.Data == aof && c.isAlone():
		return Decision{toBePrimary, nil, "named by a majority, with its data"}
	case hasData:
		// A Sentinel may count the downtime of the previous process, and fail over while the new process serves. A Redis that
		// starts from a snapshot also has no append-only file for new writes yet.
		return Decision{toBeGuardedPrimary, nil, "named by a majority, with its data"}
	case f.Data == noData && f.MayStartEmpty:
		return Decision{toBePrimary, nil, "the first of this application"}
	case f.Data == noData && c.Persistence == "none" && c.isAlone() && len(f.Sentinels) == 1:
		// No other node can have the data.
		return Decision{toBePrimary, nil, "alone, and without persistence"}
	case mayAsk:
		return Decision{toAskFailover, askable, ""}
	case f.Data == noData:
		return Decision{toWait, nil, "this node is empty and must not be primary"}
	case f.Data == damaged:
		return Decision{toWait, nil, "the append-only file of this node is damaged"}
	}
	return Decision{toRefuse, nil, ""}
}

// anyReportsDown returns whether a Sentinel reports the primary as down and has not started a failover yet.
func anyReportsDown(sentinels []Sentinel, primary string) bool {
	return slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Recorded == primary && s.reportsDown() && !s.isFailingOver()
	})
}

// hostsWithLatestEpoch returns the other hosts whose Sentinels have the latest config epoch.
func (c *Cluster) hostsWithLatestEpoch(sentinels []Sentinel) []string {
	latest := latestEpoch(sentinels)
	return slices.DeleteFunc(c.others(c.Host), func(host string) bool {
		return !slices.ContainsFunc(sentinels, func(s Sentinel) bool { return s.Host == host && s.Epoch == latest })
	})
}
