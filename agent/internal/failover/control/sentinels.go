package control

import (
	"slices"
	"time"

	"pod-agent/internal/config"
	"pod-agent/internal/topology"
)

// Conclusions from the replies of Sentinels.

// acceptance is the Sentinels' view of a primary that has just restarted.
type acceptance int

const (
	unreached    acceptance = iota // fewer than a majority of Sentinels have reached the primary since its restart
	contested                      // a Sentinel is failing over, or names a newer primary
	reportedDown                   // a Sentinel still reports the primary as down
	accepted
)

// acceptanceOf returns the Sentinels' view of the local primary, which has been reachable for upMS milliseconds.
func acceptanceOf(c *config.Cluster, sentinels []topology.Sentinel, upMS int) acceptance {
	reached := count(sentinels, func(s topology.Sentinel) bool {
		return slices.Contains(c.Peers, s.Host) && s.IsSteady(c.Host) && s.PongAgeMS < upMS
	})
	ownEpoch, otherEpoch, isDown := 0, 0, false
	for _, each := range sentinels {
		if each.Recorded == c.Host {
			ownEpoch = max(ownEpoch, each.Epoch)
			isDown = isDown || each.ReportsDown()
		}
		if each.Advertised != c.Host {
			otherEpoch = max(otherEpoch, each.Epoch)
		}
	}
	switch {
	case 2*reached <= len(c.Peers):
		return unreached
	case otherEpoch > ownEpoch || slices.ContainsFunc(sentinels, topology.Sentinel.IsFailingOver):
		return contested
	case isDown:
		return reportedDown
	}
	return accepted
}

// successor returns the host that has definitely replaced this host as primary. A majority of Sentinels must name that host. The
// majority can be out of date just after this host was promoted, so successor also compares config epochs.
func successor(c *config.Cluster, sentinels []topology.Sentinel) (host string, isReplaced bool) {
	latest := topology.LatestEpoch(sentinels)
	isUnsettled := slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		return s.IsFailingOver() || s.Advertised == c.Host && s.Epoch == latest
	})
	if named, isNamed := topology.MajorityPrimary(c.Peers, sentinels); isNamed && !isUnsettled && named != c.Host {
		return named, true
	}
	return "", false
}

// IsUndisputed reports whether the Sentinels agree that this host is the primary. A majority must name this host, and so must at
// least one Sentinel with the highest config epoch. No Sentinel may be running a failover to replace this host.
func IsUndisputed(c *config.Cluster, sentinels []topology.Sentinel) bool {
	named, _ := topology.MajorityPrimary(c.Peers, sentinels)
	return named == c.Host && !mayBeSuperseded(c.Host, sentinels)
}

// mayBeSuperseded reports whether no Sentinel with the highest config epoch names host, or one is replacing it.
func mayBeSuperseded(host string, sentinels []topology.Sentinel) bool {
	latest := topology.LatestEpoch(sentinels)
	isCurrent := func(s topology.Sentinel) bool { return s.Advertised == host && s.Epoch == latest }
	return !slices.ContainsFunc(sentinels, isCurrent) || IsBeingReplaced(host, sentinels)
}

// hasLostReplicas reports whether the primary has lost contact with replicas that could replace it. Two conditions must hold:
// fewer replicas respond than its guard needs, and at least one unresponsive replica is promotable. A replica is unresponsive if the
// local Sentinel, own, has waited limitMS for its PING reply.
func (t *tick) hasLostReplicas(own topology.Sentinel, limitMS int) bool {
	hosts, needed := t.Cluster.Peers, t.Cluster.MinReplicas
	if t.keepsGuard() {
		hosts, needed = t.otherUnits(), 1
	}
	left, promotable := 0, 0
	for _, each := range own.Replicas {
		switch {
		case !slices.Contains(hosts, each.Host):
		case each.SilentMS < limitMS:
			left++
		case each.IsEligible():
			promotable++
		}
	}
	return left < needed && promotable > 0
}

// withoutBusyReplicas counts a replica as responsive while the Sentinel in its pod is, as when it runs a slow write.
func withoutBusyReplicas(own topology.Sentinel, limitMS int) topology.Sentinel {
	own.Replicas = slices.Clone(own.Replicas)
	for i, replica := range own.Replicas {
		if slices.ContainsFunc(own.Others, func(other topology.KnownNode) bool { return other.Host == replica.Host && other.SilentMS < limitMS }) {
			own.Replicas[i].SilentMS = 0
		}
	}
	return own
}

// withObservedPriorities returns a copy of replicas with Sentinel's placeholder priorities corrected. After a failover, Sentinel
// reports priority 100 for each replica until it reaches that replica. In the copy, every priority except config.Eligible is 0.
//
// The correction is valid only while the primary's min-replicas-to-write is 0. Pod agents raise that setting before they make a
// replica promotable. So while the setting is 0, the real priority of an unreached replica is 0.
func withObservedPriorities(replicas []topology.KnownNode) []topology.KnownNode {
	seen := slices.Clone(replicas)
	for i := range seen {
		if seen[i].Priority != config.Eligible {
			seen[i].Priority = config.NotEligible
		}
	}
	return seen
}

// isPartitioned reports whether the other side of a network partition could replace the local primary. That takes a promotable
// replica and enough Sentinels. own is the local Sentinel.
func (t *tick) isPartitioned(own topology.Sentinel, limitMS int) bool {
	lost := count(own.Others, func(each topology.KnownNode) bool { return each.SilentMS >= limitMS })
	return t.hasLostReplicas(own, limitMS) && lost >= own.Quorum && 2*lost > len(own.Others)
}

// FailoverRetry is the time between failover requests: about the duration of a failover.
const FailoverRetry = 4 * time.Second

// Executors returns those of hosts whose Sentinels may be asked to replace primary, best first.
//
// A Sentinel needs the latest config epoch: one that has lost its state restarts at epoch 0, and the others would override its
// failover. A Sentinel in TILT mode comes last, because it accepts the request but delays the failover.
func Executors(primary string, hosts []string, sentinels []topology.Sentinel) []string {
	var ready, tilted []string
	latest := topology.LatestEpoch(sentinels)
	for _, host := range hosts {
		switch i := slices.IndexFunc(sentinels, func(s topology.Sentinel) bool { return s.Host == host }); {
		case i < 0 || sentinels[i].Epoch != latest || sentinels[i].Advertised != primary:
		case sentinels[i].IsInTilt:
			tilted = append(tilted, host)
		default:
			ready = append(ready, host)
		}
	}
	return append(ready, tilted...)
}

// executorsToYield returns the Executors that may replace a restarting primary: those that see an eligible unit. Any
// other could promote a former primary that lacks writes, because Sentinel assumes priority 100 until it sees that as a replica.
func executorsToYield(c *config.Cluster, sentinels []topology.Sentinel) []string {
	isEligible := func(r topology.KnownNode) bool { return r.Priority == config.Eligible && r.IsUp() }
	return slices.DeleteFunc(Executors(c.Host, c.Others(c.Host), sentinels), func(host string) bool {
		return !slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool { return s.Host == host && slices.ContainsFunc(s.Replicas, isEligible) })
	})
}

// mayChooseFormerProcess reports whether a Sentinel could promote a new Redis on host because the former one was eligible. Once
// its INFO is older than a second, Sentinel asks again as soon as it has reconnected.
func mayChooseFormerProcess(host string, sentinels []topology.Sentinel) bool {
	return slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool {
		seen, _ := s.Replica(host)
		chosen, _ := s.Chosen()
		return s.IsFailingOver() && chosen == host || seen.Priority == config.Eligible && seen.InfoAgeMS <= 1000
	})
}

// IsBeingReplaced reports whether a Sentinel is running a failover away from host.
func IsBeingReplaced(host string, sentinels []topology.Sentinel) bool {
	return slices.ContainsFunc(sentinels, func(s topology.Sentinel) bool { return s.Recorded == host && s.IsFailingOver() })
}

func count[T any](all []T, matches func(T) bool) (number int) {
	for _, one := range all {
		if matches(one) {
			number++
		}
	}
	return number
}
