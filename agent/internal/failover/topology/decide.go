package topology

import (
	"slices"
	"time"

	"pod-agent/internal/config"
)

// Data is the kind of data that Redis would load from the volume.
type Data string

const (
	NoData       Data = "none"
	Snapshot     Data = "snapshot" // only dump.rdb, put there by an operator to restore it
	AOF          Data = "log"      // a loadable AOF
	Damaged      Data = "damaged"  // an AOF that Redis cannot load
	Incompatible Data = "foreign"  // data written by another Redis version, in a format that this version cannot read
)

// Facts are the input of Decide.
type Facts struct {
	Cluster       *config.Cluster
	Sentinels     []Sentinel // replies from the Sentinels of planned and departing units
	Data          Data
	MayStartEmpty bool          // the charm allows this node to be primary without data
	ShouldYield   bool          // a replica should replace this node, if possible
	DownFor       time.Duration // how long at least one Sentinel has continuously reported this node down
	SinceRequest  time.Duration // time since the last failover request; 0 if there was none
}

// Action is the next step of a starting Redis.
type Action int

const (
	ToWait             Action = iota
	ToReplicate               // become a replica of Hosts[0]
	ToBePrimary               // become primary
	ToBeFencedPrimary         // become primary, but refuse writes for now
	ToRequestFailover         // request a failover from the Sentinels of Hosts, until one accepts
	ToReportUnreadable        // report to the charm that this server cannot read the data, then decide again
)

// Decision is the result of Decide.
type Decision struct {
	Action Action
	Hosts  []string
	Reason string
}

// FailoverRetry is the time between failover requests: about the duration of a failover.
const FailoverRetry = 4 * time.Second

// Decide chooses the role of a starting Redis. Normally this node becomes primary only if it has its data and a majority of
// Sentinels names it as the primary. If the majority names another node, this node becomes a replica of that node. The Sentinels
// of departing units do not count towards the majority.
func Decide(f Facts) Decision {
	c := f.Cluster
	isLeaving := func(s Sentinel) bool { return !slices.Contains(c.Peers, s.Host) }
	planned := slices.DeleteFunc(slices.Clone(f.Sentinels), isLeaving)
	primary, isNamed := MajorityPrimary(c.Peers, planned)
	majority := slices.DeleteFunc(slices.Clone(planned), func(s Sentinel) bool { return s.Advertised != primary })
	isDown := AnyReportsDown(f.Sentinels, c.Host)
	isReplaceable := slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool {
		return slices.ContainsFunc(s.Replicas, KnownNode.mayBePromoted)
	})
	executors := HostsWithLatestEpoch(c, planned)
	mayRequest := len(executors) > 0 && !isDown && (f.SinceRequest == 0 || f.SinceRequest >= FailoverRetry)
	hasData := f.Data == AOF || f.Data == Snapshot

	switch {
	case isNamed && LatestEpoch(f.Sentinels) > LatestEpoch(majority):
		// A Sentinel outside the majority knows of a newer failover, which may have promoted this node. Wait for the other
		// Sentinels to learn of that failover.
		return Decision{ToWait, nil, "a Sentinel knows of a later failover"}
	case isNamed && primary != c.Host:
		return Decision{ToReplicate, []string{primary}, ""}
	case !isNamed && f.MayStartEmpty && f.Data == NoData:
		return Decision{ToBePrimary, nil, "the first in this application"}
	case !isNamed:
		return Decision{ToWait, nil, "no majority of the Sentinels names a primary"}
	case slices.ContainsFunc(f.Sentinels, func(s Sentinel) bool { return s.Recorded == c.Host && s.IsFailingOver() }):
		return Decision{ToWait, nil, "a failover from this node is under way"}
	case hasData && isDown && f.DownFor <= c.Limits.FailoverWait && isReplaceable:
		// Wait, because Sentinel is about to fail over and would demote this node. If no replica is promotable, Sentinel cannot
		// fail over, and there is no need to wait.
		return Decision{ToWait, nil, "the Sentinels have noticed the absence of this node"}
	case f.Data == AOF && f.ShouldYield && isReplaceable && f.SinceRequest == 0 && !isDown && len(executors) > 0:
		// Request the failover explicitly. A loading Redis still replies to PING, so Sentinel might never fail over by itself.
		return Decision{ToRequestFailover, executors, ""}
	case f.Data == AOF && f.ShouldYield && f.SinceRequest > 0 && f.SinceRequest < FailoverRetry:
		return Decision{ToWait, nil, "a replica is about to replace this node"}
	case f.Data == AOF && c.IsSingleUnit():
		return Decision{ToBePrimary, nil, "named by a majority, with its data"}
	case hasData:
		// Refuse writes at first. Sentinel may have seen Redis down during the restart, and may still fail over. Also, if Redis
		// starts from dump.rdb, it has no AOF yet and cannot persist new writes.
		return Decision{ToBeFencedPrimary, nil, "named by a majority, with its data"}
	case f.Data == NoData && f.MayStartEmpty:
		return Decision{ToBePrimary, nil, "the first in this application"}
	case f.Data == NoData && !c.Persists() && c.IsSingleUnit() && len(f.Sentinels) == 1:
		// No other node can have the data.
		return Decision{ToBePrimary, nil, "alone, and without persistence"}
	case mayRequest:
		return Decision{ToRequestFailover, executors, ""}
	case f.Data == NoData:
		return Decision{ToWait, nil, "this node is empty and must not be primary"}
	case f.Data == Damaged:
		return Decision{ToWait, nil, "the append-only file of this node is damaged"}
	}
	return Decision{ToReportUnreadable, nil, ""}
}

// AnyReportsDown reports whether a Sentinel reports the primary as down and has not started a failover yet.
func AnyReportsDown(sentinels []Sentinel, primary string) bool {
	return slices.ContainsFunc(sentinels, func(s Sentinel) bool {
		return s.Recorded == primary && s.ReportsDown() && !s.IsFailingOver()
	})
}

// HostsWithLatestEpoch returns the other hosts whose Sentinels have the latest config epoch.
func HostsWithLatestEpoch(c *config.Cluster, sentinels []Sentinel) []string {
	latest := LatestEpoch(sentinels)
	return slices.DeleteFunc(c.Others(c.Host), func(host string) bool {
		return !slices.ContainsFunc(sentinels, func(s Sentinel) bool { return s.Host == host && s.Epoch == latest })
	})
}
