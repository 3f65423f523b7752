package main

import (
	"slices"
	"time"
)

// Facts are what a start goes by.
type Facts struct {
	Cluster       *Cluster
	Sentinels     []Sentinel // of all planned units and of those that leave, as far as they answer
	Data          Data
	MayStartEmpty bool          // the charm lets this node be primary without data
	ShouldYield   bool          // a replica is to take its place, if one can
	DownFor       time.Duration // for how long some Sentinel has missed this node, one after the other
	SinceRequest  time.Duration // since a Sentinel was asked to fail over; 0: never
}

type Action int

const (
	toWait             Action = iota
	toFollow                  // become a replica of Hosts[0]
	toBePrimary               // become primary
	toBeGuardedPrimary        // the same, and take no write yet
	toAskFailover             // have the first of Hosts whose Sentinel can promote a replica
	toRefuse                  // tell the charm that this server does not read the data; ask again
)

type Decision struct {
	Action Action
	Hosts  []string
	Reason string
}

// failoverRetry is the time after which another Sentinel may be asked: about that of a failover.
const failoverRetry = 4 * time.Second

// decide returns what a Redis that starts is to become. A node becomes primary only if a majority of the
// planned Sentinels names it and it has its data; else it follows the one that they name.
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
		// The majority hears of it in a moment. It may have promoted this node.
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
		// A primary that comes back in the middle of a failover that is about to begin would only be turned
		// again. With nobody fit to be promoted none comes, and this node is the one to go on.
		return Decision{toWait, nil, "the Sentinels have noticed the absence of this node"}
	case f.Data == aof && f.ShouldYield && isReplaceable && f.SinceRequest == 0 && !isDown && len(askable) > 0:
		// The Sentinels would notice later that it does not serve, or never: a Redis that loads answers them.
		return Decision{toAskFailover, askable, ""}
	case f.Data == aof && f.ShouldYield && f.SinceRequest > 0 && f.SinceRequest < failoverRetry:
		return Decision{toWait, nil, "a replica is about to take the place of this node"}
	case f.Data == aof && c.isAlone():
		return Decision{toBePrimary, nil, "named by a majority, with its data"}
	case hasData:
		// A Sentinel may count the silence of the Redis that was here before, and fail over from this one while
		// it serves. One that begins with a snapshot has not kept yet what it would take.
		return Decision{toBeGuardedPrimary, nil, "named by a majority, with its data"}
	case f.Data == noData && f.MayStartEmpty:
		return Decision{toBePrimary, nil, "the first of this application"}
	case f.Data == noData && c.Persistence == "none" && c.isAlone() && len(f.Sentinels) == 1:
		// Nobody else is there who could have the data.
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

// anyReportsDown returns whether a Sentinel gets no answer from that primary, and does not fail over yet.
func anyReportsDown(sentinels []Sentinel, primary string) bool {
	return slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Recorded == primary && s.reportsDown() && !s.isFailingOver()
	})
}

// hostsWithLatestEpoch returns the other hosts whose Sentinels know the latest failover.
func (c *Cluster) hostsWithLatestEpoch(sentinels []Sentinel) []string {
	latest := latestEpoch(sentinels)
	return slices.DeleteFunc(c.others(c.Host), func(host string) bool {
		return !slices.ContainsFunc(sentinels, func(s Sentinel) bool { return s.Host == host && s.Epoch == latest })
	})
}
