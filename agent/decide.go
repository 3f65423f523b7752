package main

import (
	"slices"
	"time"
)

// Facts are what a start goes by.
type Facts struct {
	Cluster   *Cluster
	Sentinels []Sentinel // of all planned units and of those that leave, as far as they answer
	Data      Data
	MayBegin  bool          // the charm lets this node be primary without data
	IsUnfit   bool          // a replica is to take its place, if one can
	Noticed   time.Duration // for how long some Sentinel has missed this node, one after the other
	Asked     time.Duration // since a Sentinel was asked to fail over; 0: never
}

type Action int

const (
	toWait        Action = iota
	toFollow             // become a replica of Hosts[0]
	toLead               // become primary
	toLeadGuarded        // the same, and take no write yet
	toAskFailover        // have the first of Hosts whose Sentinel can promote a replica
	toRefuse             // tell the charm that this server does not read the data; ask again
)

type Decision struct {
	Action Action
	Hosts  []string
	Reason string
}

// failoverAgain is the time after which another Sentinel may be asked: about that of a failover.
const failoverAgain = 4 * time.Second

// decide returns what a Redis that starts is to become. A node becomes primary only if a majority of the
// planned Sentinels names it and it has its data; else it follows the one that they name.
func decide(f Facts) Decision {
	c := f.Cluster
	isLeaving := func(s Sentinel) bool { return !slices.Contains(c.Peers, s.Host) }
	planned := slices.DeleteFunc(slices.Clone(f.Sentinels), isLeaving)
	primary := c.named(planned)
	majority := slices.DeleteFunc(slices.Clone(planned), func(s Sentinel) bool { return s.Advertised != primary })
	isMissed := isMissed(f.Sentinels, c.Host)
	isReplaceable := slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool {
		return slices.ContainsFunc(s.Replicas, func(r KnownReplica) bool { return r.Priority > 0 && r.isUp() })
	})
	askable := c.knowingLatest(planned)
	mayAsk := len(askable) > 0 && !isMissed && (f.Asked == 0 || f.Asked >= failoverAgain)
	hasData := f.Data == log || f.Data == snapshot

	switch {
	case primary != "" && latestEpoch(f.Sentinels) > latestEpoch(majority):
		// The majority hears of it in a moment. It may have promoted this node.
		return Decision{toWait, nil, "a Sentinel knows of a later failover"}
	case primary != "" && primary != c.Host:
		return Decision{toFollow, []string{primary}, ""}
	case primary == "" && f.MayBegin && f.Data == noData:
		return Decision{toLead, nil, "the first of this application"}
	case primary == "":
		return Decision{toWait, nil, "no majority of the Sentinels names a primary"}
	case slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool { return s.Recorded == c.Host && s.failsOver() }):
		return Decision{toWait, nil, "a failover from this node is under way"}
	case hasData && isMissed && f.Noticed <= c.Limits.Noticed && isReplaceable:
		// A primary that comes back in the middle of a failover that is about to begin would only be turned
		// again. With nobody fit to be promoted none comes, and this node is the one to go on.
		return Decision{toWait, nil, "the Sentinels have noticed the absence of this node"}
	case f.Data == log && f.IsUnfit && isReplaceable && f.Asked == 0 && !isMissed && len(askable) > 0:
		// The Sentinels would notice later that it does not serve, or never: a Redis that loads answers them.
		return Decision{toAskFailover, askable, ""}
	case f.Data == log && f.IsUnfit && f.Asked > 0 && f.Asked < failoverAgain:
		return Decision{toWait, nil, "a replica is about to take the place of this node"}
	case f.Data == log && c.isAlone():
		return Decision{toLead, nil, "named by a majority, with its data"}
	case hasData:
		// A Sentinel may count the silence of the Redis that was here before, and fail over from this one while
		// it serves. One that begins with a snapshot has not kept yet what it would take.
		return Decision{toLeadGuarded, nil, "named by a majority, with its data"}
	case f.Data == noData && f.MayBegin:
		return Decision{toLead, nil, "the first of this application"}
	case f.Data == noData && c.Persistence == "none" && c.isAlone() && len(f.Sentinels) == 1:
		// Nobody else is there who could have the data.
		return Decision{toLead, nil, "alone, and without persistence"}
	case mayAsk:
		return Decision{toAskFailover, askable, ""}
	case f.Data == noData:
		return Decision{toWait, nil, "this node is empty and must not be primary"}
	case f.Data == damaged:
		return Decision{toWait, nil, "the append-only file of this node is damaged"}
	}
	return Decision{toRefuse, nil, ""}
}

// isMissed returns whether a Sentinel gets no answer from that primary, and does not fail over yet.
func isMissed(sentinels []Sentinel, primary string) bool {
	return slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Recorded == primary && s.isMissing() && !s.failsOver()
	})
}

// knowingLatest returns the other hosts whose Sentinels know the latest failover.
func (c *Cluster) knowingLatest(sentinels []Sentinel) []string {
	latest := latestEpoch(sentinels)
	return slices.DeleteFunc(c.others(c.Host), func(host string) bool {
		return !slices.ContainsFunc(sentinels, func(s Sentinel) bool { return s.Host == host && s.Epoch == latest })
	})
}
